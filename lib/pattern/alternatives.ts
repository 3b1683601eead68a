// Reads an event pattern as alternatives, each of which is a list of conditions that must all hold.

import { isPlainObject } from '../util/json.js'

/** The list that a pattern has for one field. */
export interface Condition {
  readonly path: readonly string[]
  readonly entries: unknown
}

/** Multiplies out each `$or`. EventBridge treats the name `a.b` like `b` inside `a`, in patterns and in events. */
export function expandAlternatives(pattern: unknown, path: readonly string[]): Condition[][] {
  if (!isPlainObject(pattern)) return [[{ path, entries: pattern }]]
  let alternatives: Condition[][] = [[]]
  for (const [name, subpattern] of Object.entries(pattern)) {
    const choices =
      name === '$or' && Array.isArray(subpattern)
        ? subpattern.flatMap((branch) => expandAlternatives(branch, path))
        : expandAlternatives(subpattern, [...path, ...name.split('.')])
    alternatives = alternatives.flatMap((earlier) => choices.map((choice) => [...earlier, ...choice]))
  }
  return alternatives
}

export function allowsAbsence(entries: unknown): boolean {
  return Array.isArray(entries) && entries.some((entry) => isPlainObject(entry) && entry['exists'] === false)
}
