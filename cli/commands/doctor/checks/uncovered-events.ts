// Says what an old rule takes that its consumer does not. Those events stop when the rule's target is removed.

import { isPlainObject } from '../../../../lib/util/json.js'
import { matchPatterns } from '../../shared/aws/pattern-match.js'

const FIELDS = [
  ['source', 'source'],
  ['detail-type', 'type'],
] as const

/**
 * Compares only sources and types. Returns a phrase for each that differs, such as `the source billing`.
 *
 * @param covering the consumer's patterns
 */
export function describeUncovered(pattern: unknown, covering: readonly unknown[]): string[] {
  return FIELDS.flatMap(([field, noun]) => {
    const lists = covering.map((one) => listEntries(one, field))
    if (lists.includes(undefined)) return []
    const entries = listEntries(pattern, field)
    if (entries === undefined) return `any other ${noun}`
    const covered = lists.flat().map((entry) => JSON.stringify(entry))
    const extra = entries.flatMap((entry) => {
      if (typeof entry === 'string') return matchPatterns(covering, { [noun]: entry }) === 'no' ? entry : []
      return covered.includes(JSON.stringify(entry)) ? [] : JSON.stringify(entry)
    })
    return extra.length === 0 ? [] : `the ${noun}${extra.length === 1 ? '' : 's'} ${extra.join(', ')}`
  })
}

/** Undefined if the pattern takes every value of the field. */
function listEntries(pattern: unknown, field: string): unknown[] | undefined {
  if (!isPlainObject(pattern)) return undefined
  const { [field]: entries, $or: branches } = pattern
  if (Array.isArray(entries)) return entries
  if (!Array.isArray(branches)) return undefined
  const lists = branches.map((branch) => listEntries(branch, field))
  return lists.includes(undefined) ? undefined : [...new Set(lists.flat())]
}
