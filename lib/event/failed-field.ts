// Names the field that has failed its schema, for a log that must have no event data. A key of a record is data, such as
// a user's name, and can look just like a field's name. A Standard Schema cannot be asked which fields it declares. So
// this renames the key, and runs the schema again: a record then has its issue under the new name, and a field does not.

import type { StandardSchemaV1 } from '@standard-schema/spec'
import { isOutboxError, type OutboxErrorDetails } from '../errors.js'
import { shownKey } from '../util/field-name.js'
import { isPlainObject } from '../util/json.js'
import { memberOf, valueAt } from './changes.js'
import { keysOf, resultOf } from './text-fields.js'

/** Data that a schema has rejected, and the way to its first issue. */
interface Rejection {
  readonly schema: StandardSchemaV1
  readonly data: unknown
  readonly keys: readonly PropertyKey[]
}

/** It is keyed by the details, because an error that explains another one shares them. */
const rejections = new WeakMap<OutboxErrorDetails, Rejection>()

/** It is added to the end of a key, so that the key still fits a record's pattern, such as a prefix. */
const RENAMED = 'renamed'

/** Most rejections are never logged, so the schema runs again only in `failedFieldOf`. */
export function noteRejection(details: OutboxErrorDetails, rejection: Rejection): void {
  rejections.set(details, rejection)
}

/**
 * Returns a path such as `data.prices.*.cents`, with `*` for each key that could be data. It is undefined unless the
 * error says that data has failed its schema.
 */
export function failedFieldOf(error: unknown): string | undefined {
  const rejection = isOutboxError(error) ? rejections.get(error.details) : undefined
  if (rejection === undefined) return undefined
  const parts = rejection.keys.map((key, depth) => {
    if (typeof key === 'number') return `[${key}]`
    return `.${typeof key === 'string' && isDeclared(rejection, depth, key) ? shownKey(key) : '*'}`
  })
  return `data${parts.join('')}`
}

function isDeclared({ schema, data, keys }: Rejection, depth: number, key: string): boolean {
  const way = keys.slice(0, depth)
  let renamed: unknown
  try {
    const parent = valueAt(data, way)
    // The schema has made this part itself, for example from JSON text, so its keys cannot be renamed.
    if (!isPlainObject(parent)) return false
    // An absent key is a missing field, or the schema has made it from another key, for example in lower case.
    const isRenamed = (name: string): boolean => name === key || !Object.hasOwn(parent, key)
    const entries = Object.entries(parent).map(([name, value]) => [
      isRenamed(name) ? name + RENAMED : name,
      value,
    ])
    renamed = withValueAt(data, way, Object.fromEntries(entries))
  } catch {
    // A getter in a writer's data has thrown.
    return false
  }
  const result = resultOf(schema, renamed)
  if (result === undefined) return false
  const failedKeys = Array.from(result.issues ?? [], keysOf)
    .filter((path) => way.every((step, index) => step === path[index]))
    .map((path) => String(path[depth]))
  return failedKeys.includes(key) || !failedKeys.some((name) => name.toLowerCase().endsWith(RENAMED))
}

/** It copies only the containers on the way, because data that a schema has rejected can contain itself. */
function withValueAt(data: unknown, [key, ...rest]: readonly PropertyKey[], value: unknown): unknown {
  if (key === undefined) return value
  const member = withValueAt(memberOf(data, key), rest, value)
  return Array.isArray(data) ? data.with(Number(key), member) : { ...(data as object), [key]: member }
}
