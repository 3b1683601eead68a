import { eventTime } from '../../../../lib/event/event-time.js'
import { ATTRIBUTE } from '../../../../lib/store/layout.js'
import type { StoredRow } from '../../../../lib/store/outbox-store.js'
import {
  fenceTime,
  isExpiring,
  type RowIdentity,
  type RowKey,
  rowIdentity,
} from '../../../../lib/store/row.js'
import { ageText, isoTime, textTable } from '../../text.js'

/** A row as lists show it, without its detail. Rows can be edited, so a value of the wrong type is left out. */
export interface SelectedRow {
  readonly key: RowKey
  readonly identity: RowIdentity
  readonly status: string
  readonly shard?: string
  readonly due?: string
  readonly type?: string
  /** When the event was created. Milliseconds since the epoch. */
  readonly writtenAt?: number
  readonly diedAt?: string
  readonly publishedAt?: string
  readonly attempts: number
  readonly errorCode?: string
}

/** Undefined when the key does not belong to an outbox row. */
export function selectedRow(key: RowKey, item: StoredRow): SelectedRow | undefined {
  const identity = rowIdentity(key)
  if (identity === undefined) return undefined
  const attempts = item[ATTRIBUTE.attempts]
  const error = text(item[ATTRIBUTE.error])
  return {
    key,
    identity,
    status: text(item[ATTRIBUTE.status]) ?? '',
    shard: text(item[ATTRIBUTE.shard]),
    due: text(item[ATTRIBUTE.due]),
    type: text(item[ATTRIBUTE.type]),
    writtenAt: time(text(item[ATTRIBUTE.time])) ?? eventTime(identity.eventId),
    diedAt: text(item[ATTRIBUTE.diedAt]),
    publishedAt: text(item[ATTRIBUTE.publishedAt]),
    attempts: typeof attempts === 'number' ? attempts : 0,
    errorCode: error === undefined ? undefined : errorCodeOf(error),
  }
}

function text(value: unknown): string | undefined {
  return typeof value === 'string' && value !== '' ? value : undefined
}

function time(iso: string | undefined): number | undefined {
  const at = Date.parse(iso ?? '')
  return Number.isNaN(at) ? undefined : at
}

/** The code in a row's error, which is `<code>: <message>`. */
export function errorCodeOf(error: string): string {
  const end = error.indexOf(': ')
  return end < 0 ? error : error.slice(0, end)
}

/** A row in the `--json` output. Times are ISO 8601 in UTC. Missing values are null. */
export interface ShownRow {
  readonly eventId: string
  readonly type: string | null
  readonly aggregateType: string
  readonly aggregateId: string
  readonly status: string
  readonly writtenAt: string | null
  /** When the next action on the row is due. Null if there is none. */
  readonly dueAt: string | null
  readonly diedAt: string | null
  readonly publishedAt: string | null
  readonly attempts: number
  readonly errorCode: string | null
}

export function shownRow(row: SelectedRow): ShownRow {
  const { eventId, aggregateType, aggregateId } = row.identity
  return {
    eventId,
    type: row.type ?? null,
    aggregateType,
    aggregateId,
    status: row.status,
    writtenAt: row.writtenAt === undefined ? null : isoTime(row.writtenAt),
    dueAt:
      row.shard === undefined || row.due === undefined || isExpiring(row.due)
        ? null
        : isoTime(fenceTime(row.due)),
    diedAt: row.diedAt === undefined ? null : isoTime(fenceTime(row.diedAt)),
    publishedAt: row.publishedAt ?? null,
    attempts: row.attempts,
    errorCode: row.errorCode ?? null,
  }
}

const HEADER = ['EVENT', 'TYPE', 'AGGREGATE', 'AGE', 'DUE', 'ATTEMPTS', 'ERROR']

/** Formats rows as a text table. */
export function rowLines(rows: readonly SelectedRow[], now: number): string[] {
  return textTable(
    HEADER,
    rows.map((row) => {
      const { eventId, type, aggregateType, aggregateId, dueAt, attempts, errorCode } = shownRow(row)
      return [
        eventId,
        type ?? '-',
        `${aggregateType}/${aggregateId}`,
        row.writtenAt === undefined ? '-' : ageText(seconds(now - row.writtenAt)),
        dueText(dueAt, now),
        String(attempts),
        errorCode ?? '-',
      ]
    }),
  )
}

/** How far away the due time is. For a dead row, this shows how long it has waited for an operator. */
function dueText(dueAt: string | null, now: number): string {
  if (dueAt === null) return '-'
  const away = Date.parse(dueAt) - now
  return away > 0 ? `in ${ageText(seconds(away))}` : `${ageText(seconds(-away))} ago`
}

function seconds(milliseconds: number): number {
  return Math.max(0, Math.round(milliseconds / 1_000))
}
