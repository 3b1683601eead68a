import type { AttributeValue } from '@aws-sdk/client-dynamodb'
import type { RecordedRow, RecordedTable } from '../../../scripts/record-release/recorded-rows.js'

const MINUTE = 60_000
const TIME = /\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z/

/** Attributes that this release does not know. */
export const LATER_RELEASE_ATTRIBUTES: Readonly<Record<string, AttributeValue>> = {
  obLater: { S: 'of a later release' },
  obLaterMore: { M: { deep: { L: [{ N: '0.1' }, { BOOL: true }] } } },
}

/** How long a row has been due. The archiver waits an hour before it takes a small number of rows. Milliseconds. */
const DUE_SINCE: Readonly<Partial<Record<RecordedRow['state'], number>>> = {
  scheduled: MINUTE,
  handedOver: MINUTE,
  claimed: MINUTE,
  backingOff: MINUTE,
  redriven: MINUTE,
  // The sweeper waits a minute, because the worker that marked the row DEAD may still send the notice.
  noticeOwed: 2 * MINUTE,
  archivable: 120 * MINUTE,
}

/** Shifts the times in a row, its notices and its archive line, so that the row is due now. */
export function makeDueNow(
  row: RecordedRow,
  { tableName: recordedTable, ttlAttribute }: RecordedTable,
  { now, tableName }: { readonly now: number; readonly tableName: string },
): RecordedRow {
  const due = Date.parse(TIME.exec(text(row.item, 'obDue'))?.[0] ?? '')
  const delta = now - (DUE_SINCE[row.state] ?? 0) - due
  const later = (value: string): string =>
    value.replace(TIME, (time) => new Date(Date.parse(time) + delta).toISOString())

  const item = Object.fromEntries(
    Object.entries(row.item).map(([name, value]): [string, AttributeValue] => {
      if (name === ttlAttribute) return [name, { N: String(Number(value.N) + Math.ceil(delta / 1000)) }]
      // The event's bytes must not change, and IDs and errors contain no time.
      return [name, value.S === undefined || name === 'obDetail' ? value : { S: later(value.S) }]
    }),
  )
  const diedAt = /"diedAt": ?"[^"]+"/
  return {
    ...row,
    item,
    notices: row.notices.map((body) =>
      body.replace(diedAt, later).replace(`"${recordedTable}"`, `"${tableName}"`),
    ),
    archivedLine: row.archivedLine?.replace(/"(publishedAt|occurredAt)":"[^"]+"/g, later),
  }
}

/** Returns a copy with another event ID and with unknown attributes. */
export function rowOfLaterRelease(row: RecordedRow): RecordedRow {
  const eventId = `${row.eventId.slice(0, -4)}ffff`
  const renamed: RecordedRow = JSON.parse(JSON.stringify(row).replaceAll(row.eventId, eventId))
  return { ...renamed, item: { ...renamed.item, ...LATER_RELEASE_ATTRIBUTES } }
}

export function text(item: RecordedRow['item'], name: string): string {
  return item[name]?.S ?? ''
}
