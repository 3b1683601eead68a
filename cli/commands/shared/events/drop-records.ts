import { randomUUID } from 'node:crypto'
import type { PutCommandInput } from '@aws-sdk/lib-dynamodb'
import type { Place, Position } from '../../../../lib/consumer/order/order.js'
import { DROP_PREFIX } from '../../../../lib/store/layout.js'
import { keyAttributes } from '../../../../lib/store/row.js'
import { isPlainObject } from '../../../../lib/util/json.js'
import { CliError } from '../../errors.js'
import type { AwsClients } from '../aws/clients.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { readPartition } from '../aws/read-partition.js'

/** The `reason` of an event that was taken back with `--scheduled`. */
export const WHILE_SCHEDULED = 'Scheduled'

/** The `reason` of a record that gives up all timers of a type that its consumer no longer takes. It names no event. */
export const ALL_TIMERS = 'AllTimers'

/** Who dropped which event. It has no payload, and never expires. Unknown values are null. */
export interface DropRecord {
  readonly droppedAt: string
  readonly droppedBy: string
  /** Null for a row of the outbox. So is `messageId`. */
  readonly consumer: string | null
  readonly messageId: string | null
  readonly eventId: string | null
  readonly eventType: string | null
  readonly aggregateType: string | null
  readonly aggregateId: string | null
  /** Why it was dead, or `WHILE_SCHEDULED` or `ALL_TIMERS`. */
  readonly reason: string | null
}

/** An event can be dropped again after it was sent again, and a scan returns the records in no order. */
export function findLastDrop(drops: readonly DropRecord[] = []): DropRecord | undefined {
  return drops.toSorted((a, b) => Date.parse(a.droppedAt) - Date.parse(b.droppedAt)).at(-1)
}

/** A dead letter's reason can be any word, but it always has a message ID. */
export function isTimerDrop({ reason, messageId }: DropRecord): boolean {
  return reason === ALL_TIMERS && messageId === null
}

/** The drop of a type gives up the timers that were written before it, whenever they are sent. */
export function coversTimer(
  { eventType, droppedAt }: DropRecord,
  { type, writtenAt }: { readonly type?: string; readonly writtenAt: number },
): boolean {
  return type === eventType && writtenAt <= Date.parse(droppedAt)
}

/** Who moved an aggregate with `outbox skip`. Like a drop's record, it has no payload, and never expires. */
export interface SkipRecord {
  readonly skippedAt: string
  readonly skippedBy: string
  readonly consumer: string
  readonly aggregateType: string
  readonly aggregateId: string
  /** The aggregate's position before the move. */
  readonly from: Position | null
  /** The event that it continues with. */
  readonly to: Place
  readonly isBack: boolean
}

export interface Records {
  readonly drops: readonly DropRecord[]
  readonly skips: readonly SkipRecord[]
}

/** The whole record is in one attribute, so that it cannot end up in one of the user's indexes. */
const ATTRIBUTE = { drop: 'outboxDrop', skip: 'outboxSkip' } as const

type Table = Pick<OutboxResources, 'name' | 'tableName' | 'keys'>
type Put = Pick<PutCommandInput, 'TableName' | 'Item'>

export function putDropRecord(outbox: Table, record: DropRecord): Put {
  return putRecord(outbox, record.droppedAt, { [ATTRIBUTE.drop]: record })
}

/** `outboxItem` lets a user's scan leave the item out. */
export function putSkipRecord(outbox: Table, record: SkipRecord): Put {
  return putRecord(outbox, record.skippedAt, { outboxItem: 'skip', [ATTRIBUTE.skip]: record })
}

/** Both kinds share a partition, so one grant and one query cover them. The sort key begins with the time. */
function putRecord({ name, tableName, keys }: Table, time: string, attributes: object): Put {
  const partition = `${DROP_PREFIX}${name}`
  const sort = `${time}#${randomUUID()}`
  const key = keys.sortKey === undefined ? { partition: `${partition}#${sort}` } : { partition, sort }
  return { TableName: tableName, Item: { ...keyAttributes(key, keys), ...attributes } }
}

/** All records, newest first. @throws CliError, the SDK's error */
export async function readRecords(
  { documents }: Pick<AwsClients, 'documents'>,
  { name, tableName, keys }: Table,
): Promise<Records> {
  if (keys.sortKey === undefined)
    throw new CliError(
      `Table ${tableName} has no sort key, so its drops cannot be listed. Scan it for keys that begin with ${DROP_PREFIX}${name}#`,
    )
  return readOrScanRecords({ documents }, { name, tableName, keys })
}

/**
 * Also works without a sort key, by scanning the table's keys. The records are then in no order.
 *
 * @throws the SDK's error
 */
export async function readOrScanRecords(
  clients: Pick<AwsClients, 'documents'>,
  table: Table,
): Promise<Records> {
  const items = await readPartition(clients, table, `${DROP_PREFIX}${table.name}`)
  const all = (name: string): unknown[] => items.map((item) => item[name]).filter(isPlainObject)
  return { drops: all(ATTRIBUTE.drop) as DropRecord[], skips: all(ATTRIBUTE.skip) as SkipRecord[] }
}
