// An event's `aggregateType` is permanent. It is part of each row's key and of an ordered consumer's rule, and a
// consumer rejects an event that has another one. An `upcast` converts only the data, so a new version does not help.

import { FLAT_FIELD } from '../../lib/event/detail.js'
import { isPlainObject } from '../../lib/util/json.js'
import type { Contract } from './contract.js'
import type { ContractWarning } from './earlier-events.js'

export const UNDO_AGGREGATE_TYPE: string =
  'Undo that change, even in a new `version`: earlier events keep the old name, so consumers would reject or miss ' +
  'them, and `outbox erase` would not find them under the new one'

/** Returns `from "A" to "B"`. It is undefined if the names are the same, or if one of the contracts has none. */
export function describeAggregateChange(published: unknown, { schema }: Contract): string | undefined {
  const [before, now] = [readAggregateType(published), readAggregateType(schema)]
  if (before === undefined || now === undefined || before === now) return undefined
  return `from ${JSON.stringify(before)} to ${JSON.stringify(now)}`
}

/** @param earlier the published schema of the version before this contract's */
export function warnOfAggregateChange(earlier: unknown, contract: Contract): ContractWarning[] {
  const change = describeAggregateChange(earlier, contract)
  if (change === undefined) return []
  return [{ path: '', what: `this version changes the \`aggregateType\` ${change}. ${UNDO_AGGREGATE_TYPE}` }]
}

/** A flat event has its metadata in one field, which each alternative repeats. A bare event has none. */
function readAggregateType(schema: unknown): string | undefined {
  if (!isPlainObject(schema)) return undefined
  const metadata = property(property(schema, FLAT_FIELD) ?? schema, 'metadata')
  const field = property(metadata, 'aggregateType')
  if (isPlainObject(field) && typeof field['const'] === 'string') return field['const']
  const alternatives = ['allOf', 'anyOf', 'oneOf'].flatMap((keyword) => schema[keyword] ?? [])
  return alternatives.map(readAggregateType).find((name) => name !== undefined)
}

function property(schema: unknown, name: string): unknown {
  return isPlainObject(schema) && isPlainObject(schema['properties']) ? schema['properties'][name] : undefined
}
