import type { EventFilters } from '../../filter-options.js'
import type { Explanation } from '../../operation.js'
import { inlineCommand } from '../../printed-command.js'
import { plural, shellWord } from '../../text.js'
import { matching } from '../consumers/choose-letters.js'
import type { Survey } from '../consumers/dead-letters.js'
import type { Letter } from '../consumers/letter.js'
import { type Compared, filterHints, unmatchedHints } from './no-match.js'

/** Explains what IDs and filters selected among a consumer's dead letters, as `explainRows` does for the outbox's. */
export function explainLetters(
  consumer: string,
  { letters, passedOver, unread }: Pick<Survey, 'letters' | 'passedOver' | 'unread'>,
  ids: readonly string[],
  filters: EventFilters,
): Explanation {
  const found = matching(letters, ids, filters)
  // An unread letter may have the value that none of the others has.
  if (found.length > 0 && unread.inQueue + unread.inBucket > 0) return { hints: [] }
  if (found.length > 0) return { hints: unmatchedHints(filters, found.map(compared)) }
  const hints = filterHints(filters, letters.map(compared))
  const list = inlineCommand(`list --consumer ${shellWord(consumer)} --status retrying`)
  const retrying = `For the events that it still retries, run ${list}`
  // The report names each ID that is missing.
  if (ids.length > 0) return { hints: [...hints, retrying] }
  const all = letters.length + passedOver
  const nothing =
    all > 0
      ? `The filters match none of ${plural(all, 'dead letter')} of ${consumer}`
      : `Found no dead letters of ${consumer}. ${retrying}`
  return { nothing, hints }
}

function compared({ shown: { type, reason, aggregateType, aggregateId }, context }: Letter): Compared {
  const identity = aggregateType === null || aggregateId === null ? undefined : { aggregateType, aggregateId }
  return { type: type ?? undefined, errorCode: reason ?? undefined, identity, context }
}
