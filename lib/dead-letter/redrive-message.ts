import type { KeyNames } from '../environment.js'
import { PARTITION_KEY_MAX_BYTES, SORT_KEY_MAX_BYTES } from '../limits.js'
import { type RowKey, rowIdentity } from '../store/row.js'
import { isPlainObject, parseJson } from '../util/json.js'
import { NOTICE_KIND, NOTICE_VERSION } from './notice.js'

/** A request to redrive one dead letter. */
export interface RedriveRequest {
  readonly key: RowKey
  /** The row's `obDiedAt` as the sender saw it. If the row has died again since, the request does not apply. */
  readonly diedAt: string
  readonly requestedBy?: string
}

export type RedriveMessage =
  | { readonly kind: 'request'; readonly request: RedriveRequest }
  /** A failure record from the relay's mapping. Its rows are not dead, and the sweeper delivers them. */
  | { readonly kind: 'notDead' }
  /** `fault` names what is wrong and never quotes the message, which may hold an event. */
  | { readonly kind: 'unreadable'; readonly fault: string }

interface RedriveTable {
  readonly tableName: string
  readonly keys: KeyNames
}

type Content = Readonly<Record<string, unknown>>

/** The only fields that a message from a person or a program may have. A notice may have others too. */
const HAND_WRITTEN: readonly string[] = ['row', 'diedAt', 'requestedBy']

/** The format of `obDiedAt`: a time and a random suffix. Without the suffix, it would never match a row. */
const DEATH = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z#\S{1,64}$/

/** Matches a valid table name, which is safe to log. */
const TABLE_NAME = /^[\w.-]{1,255}$/

/**
 * Parses a message from the redrive queue. It is either a dead-letter notice, with or without its detail, or
 * `{ "row": { "partitionKey", "sortKey" }, "diedAt" }` with an optional `requestedBy`.
 */
export function readRedriveMessage(body: string, table: RedriveTable): RedriveMessage {
  const content = parsed(body)
  if (content === undefined) return unreadable('the message', 'be a JSON object')
  if (isPlainObject(content['DDBStreamBatchInfo'])) return { kind: 'notDead' }
  const fault = formFault(content)
  if (fault !== undefined) return fault

  const { row, diedAt, requestedBy } = content
  if (!isPlainObject(row)) return unreadable('`row`', 'be an object', row)
  const foreign = tableFault(row['table'], table.tableName)
  if (foreign !== undefined) return foreign
  const key = rowsKey(row, table.keys)
  if ('kind' in key) return key
  if (typeof diedAt !== 'string' || !DEATH.test(diedAt))
    return unreadable(
      '`diedAt`',
      "be the row's whole `obDiedAt`, such as `2026-11-30T12:00:00.000Z#0badcafe`",
      diedAt,
    )
  if (requestedBy !== undefined && (typeof requestedBy !== 'string' || requestedBy.trim() === ''))
    return unreadable('`requestedBy`', 'be a non-empty string', requestedBy)
  return { kind: 'request', request: { key, diedAt, requestedBy } }
}

function formFault(content: Content): RedriveMessage | undefined {
  const { notice, version } = content
  if (notice === undefined) {
    // A misspelled field must not be ignored.
    const others = Object.keys(content).filter((field) => !HAND_WRITTEN.includes(field)).length
    if (others === 0) return undefined
    return unreadable('a message without `notice`', 'have `row`, `diedAt` and `requestedBy` only', content)
  }
  if (notice !== NOTICE_KIND) return unreadable('`notice`', `be \`${NOTICE_KIND}\``, notice)
  if (version !== NOTICE_VERSION) return unreadable('`version`', `be ${NOTICE_VERSION}`, version)
  return undefined
}

function tableFault(named: unknown, tableName: string): RedriveMessage | undefined {
  if (named === undefined || named === tableName) return undefined
  const rule = `be \`${tableName}\`, the table of this queue`
  if (typeof named !== 'string' || !TABLE_NAME.test(named)) return unreadable('`row.table`', rule, named)
  return { kind: 'unreadable', fault: `Expected \`row.table\` to ${rule}, got \`${named}\`` }
}

function rowsKey(row: Content, keys: KeyNames): RowKey | RedriveMessage {
  const { partitionKey: partition, sortKey: sort } = row
  if (!isKeyText(partition, PARTITION_KEY_MAX_BYTES))
    return unreadable('`row.partitionKey`', `be a string of 1 to ${PARTITION_KEY_MAX_BYTES} bytes`, partition)
  if (keys.sortKey === undefined) {
    if (sort !== undefined) return unreadable('`row.sortKey`', 'be absent: the table has no sort key', sort)
  } else if (!isKeyText(sort, SORT_KEY_MAX_BYTES))
    return unreadable('`row.sortKey`', `be a string of 1 to ${SORT_KEY_MAX_BYTES} bytes`, sort)
  const key: RowKey = typeof sort === 'string' ? { partition, sort } : { partition }
  if (rowIdentity(key) === undefined)
    return unreadable('`row.partitionKey`', 'be the key of an outbox row, `OUTBOX#<type>#<id>`', partition)
  return key
}

function isKeyText(value: unknown, maxBytes: number): value is string {
  return typeof value === 'string' && value !== '' && Buffer.byteLength(value) <= maxBytes
}

function parsed(body: string): Content | undefined {
  const content = parseJson(body)
  return isPlainObject(content) ? content : undefined
}

function unreadable(what: string, rule: string, value?: unknown): RedriveMessage {
  return {
    kind: 'unreadable',
    fault: `Expected ${what} to ${rule}${value === undefined ? '' : `, got ${kindOf(value)}`}`,
  }
}

/** Describes a value's type and size, but never its content. */
function kindOf(value: unknown): string {
  if (value === null) return 'null'
  if (typeof value === 'string') return `a string of ${value.length} characters`
  if (Array.isArray(value)) return 'an array'
  if (isPlainObject(value)) return `an object of ${Object.keys(value).length} fields`
  return `a ${typeof value}`
}
