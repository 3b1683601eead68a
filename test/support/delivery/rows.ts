import type { BatchGetItemOutput } from '@aws-sdk/client-dynamodb'
import { marshall } from '@aws-sdk/util-dynamodb'
import type { DynamoDBRecord } from 'aws-lambda'
import { type PendingRow, readRow } from '../../../lib/delivery/pending-row.js'
import type { OutgoingEvent } from '../../../lib/destination/event-destination.js'
import { OWNER } from '../../../lib/store/layout.js'
import { shardKey, shardOf } from '../../../lib/store/row.js'

export interface RowParts {
  readonly aggregateId?: string
  /** The event ID. It must be unique within a test. */
  readonly id: string
  readonly item?: Readonly<Record<string, unknown>>
}

/** An outbox row as the relay reads it. */
export function makeRow({ aggregateId = 'a', id, item = {} }: RowParts): PendingRow {
  const key = { partition: `OUTBOX#thing#${aggregateId}`, sort: id }
  const row = readRow({ ...outboxItem(aggregateId, id), ...item }, key)
  if (row === undefined) throw new TypeError('The item is not an outbox row')
  return row
}

export function outboxItem(aggregateId: string, id: string): Record<string, string> {
  return {
    obSource: 'shop',
    obType: 'ThingHappened',
    obDetail: JSON.stringify({ metadata: { eventId: id }, data: { of: aggregateId } }),
    obTime: '2026-03-01T11:59:59.000Z',
    obStatus: 'PENDING',
    obShard: shardKey(OWNER.relay, 'eu-west-1', shardOf('thing', aggregateId)),
    obDue: `2026-03-01T11:59:59.000Z#birth-${id}`,
  }
}

/** The key of a row named `<aggregate><number>`. */
export function keyOf(id: string): { readonly partition: string; readonly sort: string } {
  return { partition: `OUTBOX#thing#${id.slice(0, 1)}`, sort: id }
}

/** An item's status and the name of its owner, such as `PENDING/retry`. Without an owner, only the status. */
export function stateOf({ obStatus, obShard }: Readonly<Record<string, unknown>>): string {
  if (obShard === undefined) return String(obStatus)
  const owner = Object.entries(OWNER).find(([, letter]) => String(obShard).startsWith(letter))
  return `${obStatus}/${owner?.[0] ?? obShard}`
}

/** One row for each letter, named `<aggregate><number>`: `makeRows('aab')` returns a1, a2 and b1. */
export function makeRows(aggregates: Iterable<string>, item?: RowParts['item']): PendingRow[] {
  const counts = new Map<string, number>()
  return [...aggregates].map((aggregateId) => {
    const number = (counts.get(aggregateId) ?? 0) + 1
    counts.set(aggregateId, number)
    return makeRow({ aggregateId, id: `${aggregateId}${number}`, item })
  })
}

/** Reads the event ID that `makeRow` writes into the detail. */
export function idOf(event: OutgoingEvent): string {
  return (JSON.parse(event.detail) as { metadata: { eventId: string } }).metadata.eventId
}

export type Image = NonNullable<NonNullable<DynamoDBRecord['dynamodb']>['NewImage']>

/** A stream record as Lambda passes it to the relay. */
export function streamRecord(
  item: Readonly<Record<string, unknown>>,
  sequenceNumber: string,
  eventName: 'INSERT' | 'MODIFY' | 'REMOVE' = 'INSERT',
): DynamoDBRecord {
  const image = marshall(item, { removeUndefinedValues: true }) as Image
  const Keys: Image = {}
  for (const name of ['pk', 'sk']) if (image[name] !== undefined) Keys[name] = image[name]
  return {
    eventID: sequenceNumber,
    eventName,
    eventSource: 'aws:dynamodb',
    dynamodb: {
      Keys,
      SequenceNumber: sequenceNumber,
      StreamViewType: 'NEW_IMAGE',
      ...(eventName === 'REMOVE' ? {} : { NewImage: image }),
    },
  }
}

/** The response to a BatchGetItem that finds these items. */
export function found(tableName: string, items: readonly object[]): BatchGetItemOutput {
  return {
    Responses: { [tableName]: items.map((item) => marshall({ ...item }, { removeUndefinedValues: true })) },
  }
}
