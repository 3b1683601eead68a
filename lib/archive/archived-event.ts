import { uuidv7 } from 'uuidv7'
import { ATTRIBUTE, archivePrefix } from '../store/layout.js'
import type { StoredRow } from '../store/outbox-store.js'
import type { RowIdentity } from '../store/row.js'

/**
 * How long a row that is due for the archive waits for others to join it, so that there are few, large objects.
 * Milliseconds.
 */
export const MAX_ARCHIVE_WAIT: number = 60 * 60_000

/**
 * One published event, stored as one line of an archive object. It is flat, so that Athena can read it as a row. The
 * event's content is in `detail`, which has the exact bytes that EventBridge received.
 */
export interface ArchivedEvent {
  /**
   * A UUIDv7. An event may be archived twice, for example after a crash between writing the object and deleting the
   * row.
   */
  readonly eventId: string
  /** EventBridge's `detail-type`. */
  readonly eventType: string
  /** EventBridge's `source`. */
  readonly source: string
  readonly aggregateType: string
  readonly aggregateId: string
  /** ISO 8601, UTC, milliseconds. */
  readonly occurredAt: string
  /** When EventBridge accepted the event. ISO 8601, UTC, milliseconds. */
  readonly publishedAt: string
  /** The text of a JSON object: `{ "metadata": …, "data": … }`. */
  readonly detail: string
  /** X-Ray header of the writer. */
  readonly traceHeader?: string
  /** How many times the event became a dead letter before it was delivered. */
  readonly deaths?: number
  /** When it was last redriven. ISO 8601, UTC. */
  readonly redrivenAt?: string
  /** Who asked for the redrive, according to its request. */
  readonly redrivenBy?: string
}

/** Permanent storage for published events. */
export interface Archive {
  /**
   * The lines are stored once this resolves.
   *
   * @param hour the hour in which the events occurred: an ISO 8601 time in UTC, at least up to the hour
   * @param lines NDJSON, UTF-8
   * @throws the client's error. The object may or may not have been stored.
   */
  readonly write: (hour: string, lines: Buffer) => Promise<void>
}

/** Converts values that JSON does not support, which a manual edit may have added. */
function asJson(_: string, value: unknown): unknown {
  if (value instanceof Set) return [...value]
  return typeof value === 'bigint' ? String(value) : value
}

/**
 * Turns a published row into a line of the archive. An edited row is kept as it is, without validation, because the row
 * is deleted afterwards.
 */
export function archivedLine(row: StoredRow, { eventId, aggregateType, aggregateId }: RowIdentity): string {
  const event: { readonly [Name in keyof ArchivedEvent]: unknown } = {
    eventId,
    eventType: row[ATTRIBUTE.type],
    source: row[ATTRIBUTE.source],
    aggregateType,
    aggregateId,
    occurredAt: row[ATTRIBUTE.time],
    publishedAt: row[ATTRIBUTE.publishedAt],
    detail: row[ATTRIBUTE.detail],
    traceHeader: row[ATTRIBUTE.trace],
    deaths: row[ATTRIBUTE.deaths],
    redrivenAt: row[ATTRIBUTE.redrivenAt],
    redrivenBy: row[ATTRIBUTE.redrivenBy],
  }
  return `${JSON.stringify(event, asJson)}\n`
}

const EXTENSION = '.ndjson.gz'

/**
 * Returns the key prefix for events that occurred in the given hour: `<outbox>/date=2026-11-30/hour=09/`, in UTC.
 * Events are grouped by when they occurred, not by when they were archived, so that a query for a time range reads few
 * objects.
 */
export function hourPrefix(outboxName: string, occurredAt: string): string {
  return `${archivePrefix(outboxName)}date=${occurredAt.slice(0, 10)}/hour=${occurredAt.slice(11, 13)}/`
}

/** Returns a new object key for that hour. Within an hour, keys sort by when they were written. */
export function objectKey(outboxName: string, occurredAt: string): string {
  return `${hourPrefix(outboxName, occurredAt)}${uuidv7()}${EXTENSION}`
}

/** The hour of an ISO 8601 time, such as `2026-11-30T09`. Undefined for any other value. */
export function hourOf(time: unknown): string | undefined {
  return typeof time === 'string' ? /^\d{4}-\d\d-\d\dT\d\d/.exec(time)?.[0] : undefined
}

const HOUR_FOLDER = /^date=(\d{4}-\d\d-\d\d)\/hour=(\d\d)\/(.*)$/s

/**
 * The hour of the folder that a key is in, and whether its name is one that `objectKey` makes. Undefined for a key
 * outside those folders.
 */
export function parseKey(
  outboxName: string,
  key: string,
): { readonly hour: string; readonly hasArchiveName: boolean } | undefined {
  const [, date, hour, name = ''] = HOUR_FOLDER.exec(key.slice(archivePrefix(outboxName).length)) ?? []
  if (date === undefined) return undefined
  return { hour: `${date}T${hour}`, hasArchiveName: name.endsWith(EXTENSION) && !name.includes('/') }
}
