// Compares patterns with an outbox's sources, and tells a renamed source from one that was added or removed.

import { isPlainObject } from '../../../../lib/util/json.js'
import { matchPatterns } from '../aws/pattern-match.js'

/** False only if the pattern rules out all of these sources. An empty list means that they are not known. */
export function mayTakeSources(pattern: unknown, sources: readonly string[]): boolean {
  return sources.length === 0 || sources.some((source) => matchPatterns([pattern], { source }) !== 'no')
}

/**
 * Today's default source and its former names. A source was renamed if it was the default when the outbox last listed
 * it. So adding a source, removing an additional one and swapping the two kinds rename nothing.
 *
 * @param deployed each deployment's sources with the default first, newest deployment first
 */
export function listDefaultNames(deployed: readonly (readonly string[])[]): string[] {
  const defaults = new Set(deployed.flatMap((sources) => sources.slice(0, 1)))
  return [...defaults].filter((name) => deployed.find((sources) => sources.includes(name))?.[0] === name)
}

/** True only if the pattern rules out every other source. */
export function takesOnlySources(pattern: unknown, sources: readonly string[]): boolean {
  return listPatternSources([pattern])?.every((source) => sources.includes(source)) ?? false
}

/** The sources that these patterns take. Undefined unless each pattern lists exact values. */
export function listPatternSources(patterns: readonly unknown[]): string[] | undefined {
  const taken = patterns.flatMap((pattern): unknown[] =>
    isPlainObject(pattern) && Array.isArray(pattern['source']) ? pattern['source'] : [undefined],
  )
  return taken.every((source) => typeof source === 'string') ? [...new Set(taken)] : undefined
}
