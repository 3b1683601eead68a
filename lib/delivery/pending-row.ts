import type { OutgoingEvent } from '../destination/event-destination.js'
import { entryBytes } from '../event/detail.js'
import { wellFormedTraceHeader } from '../event/trace.js'
import {
  DETAIL_TYPE_MAX_CHARACTERS,
  PUT_EVENTS_MAX_BYTES,
  RESERVED_SOURCE,
  SOURCE_MAX_CHARACTERS,
} from '../limits.js'
import { ATTRIBUTE } from '../store/layout.js'
import { aggregateKey, type RowIdentity, type RowKey, rowIdentity } from '../store/row.js'
import { sortWithinGroups } from '../util/collections.js'
import { isPlainObject, parseJson } from '../util/json.js'

/** A row to deliver, with the fence that it had when the worker read it. */
export interface PendingRow {
  readonly key: RowKey
  readonly identity: RowIdentity
  /** `obShard` when the row was read. */
  readonly shard: string
  /** `obDue` when the row was read. A failure is only saved if this fence is unchanged. */
  readonly due: string
  /** Undefined if the row was edited so that it cannot be sent. `validationError` then says why. */
  readonly event?: OutgoingEvent
  readonly validationError?: RowValidationError
  /** `obSeq`. Only set if the event has an `aggregateVersion`. */
  readonly sequence?: string
  /** How many failed attempts have been counted against this row. */
  readonly attempts: number
  readonly deaths: number
  /** How many claims ended without an outcome, because the worker crashed or could not write. */
  readonly claims: number
  readonly failedAt?: string
  /** The row as it was read, for the dead letter. */
  readonly raw: Readonly<Record<string, unknown>>
}

/** What makes a row undeliverable. The message holds no payload. */
export interface RowValidationError {
  readonly code: string
  readonly message: string
}

export function aggregateOfRow(row: PendingRow): string {
  return aggregateKey(row.identity)
}

/** Counters are capped, so that one that was edited to a huge value can still be incremented. */
const MAX_COUNT = 1_000_000

/** The format is checked first, because Date.parse also accepts other formats and reads them in the local time zone. */
const ISO_TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z$/

/**
 * Parses a stored row, which may have been edited by hand. Returns undefined for an item that has our prefix but is not
 * an outbox row. A row whose event cannot be sent gets a `validationError`.
 */
export function readRow(item: Readonly<Record<string, unknown>>, key: RowKey): PendingRow | undefined {
  const identity = rowIdentity(key)
  const shard = text(item[ATTRIBUTE.shard])
  const due = text(item[ATTRIBUTE.due])
  if (identity === undefined || shard === undefined || due === undefined) return undefined
  const event = outgoingEvent(item, identity)
  return {
    key,
    identity,
    shard,
    due,
    ...(isValidationError(event) ? { validationError: event } : { event }),
    sequence: text(item[ATTRIBUTE.sequence]),
    attempts: count(item[ATTRIBUTE.attempts]),
    deaths: count(item[ATTRIBUTE.deaths]),
    claims: count(item[ATTRIBUTE.claims]),
    failedAt: time(item[ATTRIBUTE.failedAt]),
    raw: item,
  }
}

function outgoingEvent(
  item: Readonly<Record<string, unknown>>,
  identity: RowIdentity,
): OutgoingEvent | RowValidationError {
  const source = text(item[ATTRIBUTE.source])
  const type = text(item[ATTRIBUTE.type])
  const detail = text(item[ATTRIBUTE.detail])
  const occurredAt = time(item[ATTRIBUTE.time])
  if (source === undefined || source.length > SOURCE_MAX_CHARACTERS)
    return invalidRow(ATTRIBUTE.source, `be a string of 1 to ${SOURCE_MAX_CHARACTERS} characters`)
  if (RESERVED_SOURCE.test(source)) return invalidRow(ATTRIBUTE.source, 'not begin with `aws.`')
  if (type === undefined || type.length > DETAIL_TYPE_MAX_CHARACTERS)
    return invalidRow(ATTRIBUTE.type, `be a string of 1 to ${DETAIL_TYPE_MAX_CHARACTERS} characters`)
  if (occurredAt === undefined) return invalidRow(ATTRIBUTE.time, 'be an ISO 8601 time in UTC')
  if (detail === undefined || !isPlainObject(parseJson(detail)))
    return invalidRow(ATTRIBUTE.detail, 'be the text of a JSON object')
  const event = {
    id: identity.eventId,
    aggregate: aggregateKey(identity),
    source,
    type,
    detail,
    time: occurredAt,
    traceHeader: wellFormedTraceHeader(item[ATTRIBUTE.trace]),
  }
  if (entryBytes(event) >= PUT_EVENTS_MAX_BYTES)
    return invalidRow(ATTRIBUTE.detail, `make an entry of less than ${PUT_EVENTS_MAX_BYTES} bytes`)
  return event
}

function invalidRow(attribute: string, rule: string): RowValidationError {
  return { code: 'InvalidRow', message: `Expected the row's \`${attribute}\` to ${rule}` }
}

function isValidationError(value: OutgoingEvent | RowValidationError): value is RowValidationError {
  return 'code' in value
}

function text(value: unknown): string | undefined {
  return typeof value === 'string' && value.length > 0 ? value : undefined
}

/** Ignores a time that was edited into something invalid. */
function time(value: unknown): string | undefined {
  return typeof value === 'string' && ISO_TIME.test(value) && !Number.isNaN(Date.parse(value))
    ? value
    : undefined
}

function count(value: unknown): number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value > 0
    ? Math.min(value, MAX_COUNT)
    : 0
}

/**
 * Sorts the rows of each aggregate by version, because the stream promises no order among the items of one transaction.
 * Rows without a version stay where they are. Versions that restart look the same as a shuffled stream, and are sorted too.
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/transaction-apis.html
 */
export function orderRows(rows: readonly PendingRow[]): PendingRow[] {
  return sortWithinGroups(
    rows,
    (row) => (row.sequence === undefined ? undefined : aggregateOfRow(row)),
    ({ sequence: a = '' }, { sequence: b = '' }) => (a < b ? -1 : a > b ? 1 : 0),
  )
}
