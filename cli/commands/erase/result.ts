// What the command knows about an aggregate, and the verdicts that decide the exit code.

import type { AggregateName } from '../arguments.js'
import { type Finding, type Gap, isReached, type OtherCopy } from './finding.js'

export interface Result {
  readonly aggregate: AggregateName
  /** What the search found. */
  readonly found: readonly Finding[]
  /** What was erased, and what is left. Absent until the plan is applied. */
  readonly erased?: readonly Finding[]
  /** Every gap that the run has met, for the report's `not checked` and `NOT SEARCHED`. */
  readonly gaps: readonly Gap[]
  readonly copies: readonly OtherCopy[]
  /** If the name has no events: the aggregates that the user may mean. */
  readonly similar: readonly AggregateName[]
}

export function isMistyped({ similar }: Result): boolean {
  return similar.length > 0
}

export function hasUndelivered({ found }: Result): boolean {
  return found.some(({ undelivered }) => undelivered.length > 0)
}

export function listLatest({ found, erased }: Result): readonly Finding[] {
  return erased ?? found
}

export function isComplete(result: Result): boolean {
  return !isMistyped(result) && listLatest(result).every(isReached)
}
