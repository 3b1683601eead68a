import { VAGUE_REASONS } from '../../../../lib/consumer/message/handler-errors.js'
import type { EventFilters } from '../../filter-options.js'
import { shellWord } from '../../text.js'
import { matching } from './choose-letters.js'
import type { Letter } from './letter.js'

const MAX_NAMED = 10

/**
 * Up to version 0.3.0, `--error TypeError` matched every TypeError. Today such a letter can have a more specific reason,
 * and a script with that filter would pass it over.
 */
export function vagueReasonWarnings(
  letters: readonly Letter[],
  { error = [], ...filters }: EventFilters,
): string[] {
  const vague = error.find((reason) => VAGUE_REASONS.includes(reason))
  if (vague === undefined) return []
  const reasons = new Set(matching(letters, [], filters).flatMap(({ shown }) => shown.reason ?? []))
  const others = [...reasons].filter((reason) => ![...error, ...VAGUE_REASONS].includes(reason))
  if (others.length === 0) return []
  const named = [...others.slice(0, MAX_NAMED).map(shellWord), ...(others.length > MAX_NAMED ? ['…'] : [])]
  return [
    `--error ${vague} does not match such an error if it has a more specific reason, like the code of its cause. ` +
      `Other dead letters have these reasons: ${named.join(', ')}`,
  ]
}
