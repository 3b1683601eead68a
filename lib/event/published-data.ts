/**
 * An event's data on the bus is what its schema returned in `create`, and a handler with the same schema gets exactly
 * that. A Standard Schema cannot validate without also transforming, so the reader has to undo the second transform.
 * The reasons are in docs/decisions/0018-published-data.md.
 */
import type { StandardSchemaV1 } from '@standard-schema/spec'
import { isOutboxError, OutboxError } from '../errors.js'
import { isPlainObject } from '../util/json.js'
import { validateData } from './check-data.js'

export interface ReadData {
  readonly data: unknown
  /** The schema has a transform that changes a value on every run, such as euros to cents. It was not applied. */
  readonly skippedTransform: boolean
}

/**
 * Validates published data for a handler. If the writer used a different schema, this schema's defaults and conversions
 * still apply.
 *
 * @throws OutboxError INVALID_EVENT when the data does not fit, or would be only half transformed
 */
export function readPublishedData(eventType: string, schema: StandardSchemaV1, published: unknown): ReadData {
  // Validate a copy, because a transform may change its input in place.
  const run = (data: unknown): unknown =>
    validateData(
      eventType,
      schema,
      mapLeaves(data, (leaf) => leaf),
    )
  const once = run(published)
  const asValidated = { data: once, skippedTransform: false }
  // A writer cannot use a schema that returns a non-JSON value such as a Date, so it has not run on this data before.
  if (isSame(published, once) || !isJson(once)) return asValidated
  let twice: unknown
  try {
    twice = run(once)
  } catch {
    // A writer cannot use a schema that rejects its own output either. The exception is a transform that changed a
    // number, because running it again may only have pushed that number out of range.
    if (!changesNumber(published, once)) return asValidated
    twice = mapLeaves(once, (leaf) => (typeof leaf === 'number' ? Number.NaN : leaf))
  }
  if (isSame(once, twice)) return asValidated
  return { data: undoTransform(eventType, published, once, twice), skippedTransform: true }
}

/**
 * Reads a new event as a consumer will, so that a schema that would fail there fails before anything is written.
 *
 * @throws OutboxError INVALID_EVENT with the path of the first value that a handler would not get
 */
export function assertReadable(eventType: string, schema: StandardSchemaV1, published: unknown): void {
  let path: string | undefined
  try {
    path = firstDifference(published, readPublishedData(eventType, schema, published).data)
  } catch (error) {
    path =
      (isOutboxError(error) && error.details.path !== 'schema' ? error.details.path : undefined) ?? 'data'
  }
  if (path === undefined) return
  throw new OutboxError(
    'INVALID_EVENT',
    `The schema of event \`${eventType}\` cannot read the value that it returns for \`${path}\`, so consumers would reject or change it. Convert the value before you call \`create\`, or use a schema that accepts both forms, such as \`z.coerce.number()\` or \`z.coerce.date()\``,
    { path, eventType },
  )
}

/**
 * Returns the published values, with the schema's defaults added and unknown properties removed. If the schema makes
 * any other change that a second run does not repeat, the data really needs that conversion. This throws in that case,
 * because applying only part of a schema could corrupt the data.
 */
function undoTransform(
  eventType: string,
  published: unknown,
  once: unknown,
  twice: unknown,
  path = 'data',
): unknown {
  if (isSame(published, once)) return once
  const undoMember = (key: string | number, below: string): unknown =>
    undoTransform(eventType, memberOf(published, key), memberOf(once, key), memberOf(twice, key), below)
  if (Array.isArray(published) && Array.isArray(once) && published.length === once.length)
    return once.map((_, index) => undoMember(index, `${path}[${index}]`))
  if (isPlainObject(published) && isPlainObject(once) && isSame(Object.keys(once), Object.keys(twice ?? {})))
    return Object.fromEntries(Object.keys(once).map((key) => [key, undoMember(key, `${path}.${key}`)]))
  const isStable = isSame(once, twice)
  if (isStable && published === undefined) return once
  if (!isStable && kindOf(published) === kindOf(once)) return published
  throw new OutboxError(
    'INVALID_EVENT',
    `The schema of event \`${eventType}\` has to convert \`${path}\`, but it also has a transform that must not run on published data. Move that transform out of the schema`,
    { path, eventType },
  )
}

function isSame(one: unknown, other: unknown): boolean {
  return firstDifference(one, other) === undefined
}

/** The path of the first value that differs. A property that is `undefined` counts as absent. */
function firstDifference(one: unknown, other: unknown, path = 'data'): string | undefined {
  if (one === other) return undefined
  const kind = kindOf(one)
  if (kind !== kindOf(other) || (kind !== 'array' && kind !== 'record')) return path
  for (const key of new Set([...Object.keys(one as object), ...Object.keys(other as object)])) {
    const below = kind === 'array' ? `${path}[${key}]` : `${path}.${key}`
    const found = firstDifference(memberOf(one, key), memberOf(other, key), below)
    if (found !== undefined) return found
  }
  return undefined
}

function kindOf(value: unknown): string {
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'array'
  return isPlainObject(value) ? 'record' : typeof value
}

function memberOf(value: unknown, key: string | number): unknown {
  return typeof value === 'object' && value !== null && Object.hasOwn(value, key)
    ? Reflect.get(value, key)
    : undefined
}

function isJson(value: unknown): boolean {
  if (Array.isArray(value) || isPlainObject(value)) return Object.values(value).every(isJson)
  return ['null', 'undefined', 'string', 'number', 'boolean'].includes(kindOf(value))
}

function changesNumber(before: unknown, after: unknown): boolean {
  if (Array.isArray(before) || isPlainObject(before))
    return Object.entries(before).some(([key, child]) => changesNumber(child, memberOf(after, key)))
  return typeof before === 'number' && typeof after === 'number' && before !== after
}

function mapLeaves(value: unknown, map: (leaf: unknown) => unknown): unknown {
  if (Array.isArray(value)) return value.map((child) => mapLeaves(child, map))
  if (!isPlainObject(value)) return map(value)
  return Object.fromEntries(Object.entries(value).map(([key, child]) => [key, mapLeaves(child, map)]))
}
