// Compares a pattern with an outbox's sources.

import { isPlainObject } from '../../../../lib/util/json.js'
import { matchPatterns } from '../aws/pattern-match.js'

/** False only if the pattern rules out all of these sources. An empty list means that they are not known. */
export function mayTakeSources(pattern: unknown, sources: readonly string[]): boolean {
  return sources.length === 0 || sources.some((source) => matchPatterns([pattern], { source }) !== 'no')
}

/** True only if the pattern rules out every other source. */
export function takesOnlySources(pattern: unknown, sources: readonly string[]): boolean {
  const taken = isPlainObject(pattern) ? pattern['source'] : undefined
  return Array.isArray(taken) && taken.every((source) => sources.includes(source))
}
