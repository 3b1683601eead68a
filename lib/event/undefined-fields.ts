/**
 * JSON leaves out a property that is `undefined`. A schema can allow that value and still require the key, as
 * `z.union([z.string(), z.undefined()])` does. A consumer with that schema would refuse the event.
 */
import type { StandardSchemaV1 } from '@standard-schema/spec'
import { isObject } from '../util/guards.js'
import { copyOf } from './changes.js'
import { pathOf } from './check-data.js'
import { expected } from './check-input.js'
import { keysOf, resultOf } from './text-fields.js'

/**
 * @param data has passed `checkJsonValue`
 * @throws OutboxError INVALID_EVENT naming an `undefined` property that the schema misses in the published data
 */
export function assertNoRequiredUndefined(eventType: string, schema: StandardSchemaV1, data: unknown): void {
  const paths = [...undefinedPaths(data)]
  if (paths.length === 0) return
  const rejected = Array.from(resultOf(schema, JSON.parse(JSON.stringify(data)))?.issues ?? [], keysOf)
  const isWithin = (keys: readonly PropertyKey[], at: readonly PropertyKey[]): boolean =>
    at.every((key, depth) => key === keys[depth])
  // If the schema accepts the data with these properties, one of them is the cause. A union or a check may blame another field.
  const missed = accepts(schema, copyOf(data))
    ? (paths.find((keys) => rejected.some((at) => isWithin(keys, at))) ?? paths[0])
    : paths.find((keys) => rejected.some((at) => at.length === keys.length && isWithin(keys, at)))
  if (missed !== undefined) throw expected(pathOf(missed), 'be a JSON value', undefined, eventType, FOUND)
}

const FOUND =
  '`undefined`; JSON leaves it out, but the schema requires the key. Make the field optional, or allow and pass `null`'

function accepts(schema: StandardSchemaV1, data: unknown): boolean {
  const result = resultOf(schema, data)
  return result !== undefined && result.issues === undefined
}

function* undefinedPaths(
  value: unknown,
  keys: readonly PropertyKey[] = [],
): Generator<readonly PropertyKey[]> {
  if (value === undefined) yield keys
  if (!isObject(value)) return
  for (const [key, member] of Array.isArray(value) ? value.entries() : Object.entries(value))
    yield* undefinedPaths(member, [...keys, key])
}
