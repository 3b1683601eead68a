import { DynamoDBDocumentClient, type TransactWriteCommandInput } from '@aws-sdk/lib-dynamodb'
import { PARTITION_PREFIX } from '../../../lib/store/layout.js'
import type { OutboxStore } from '../../../lib/store/outbox-store.js'
import type { OwnerIndex } from '../../../lib/store/owner-index.js'
import type { RowKey } from '../../../lib/store/row.js'
import { awsError } from '../../support/delivery/event-bridge.js'
import { canceled, rawClient } from '../../support/mocked-outbox.js'
import type { EventRecord, Item } from '../checks/event-record.js'
import type { Observer } from '../checks/observer.js'
import type { CallGate } from './calls.js'

/** The outbox table. Each call to it waits until the simulation releases it. */
export interface Table {
  readonly tableName: string
  readonly store: (gate: CallGate) => OutboxStore
  readonly index: (gate: CallGate) => OwnerIndex
  /** Sends a writer's transaction. */
  readonly transact: (gate: CallGate, input: TransactWriteCommandInput) => Promise<object>
  /** Deletes the row, as TTL would. */
  readonly remove: (event: EventRecord) => Promise<void>
  /** Applies one delayed write to the index. */
  readonly catchUp: (number: number) => void
  /** Brings the index up to date, and keeps it so. */
  readonly stopLagging: () => void
  /** Returns the version in the aggregate's item, or 0 if it has no item. */
  readonly versionOf: (aggregate: string) => Promise<number>
}

export interface TableOptions {
  readonly observer: Observer
  readonly committed: (rows: readonly Item[]) => void
}

/** The share of writes that reach the index late. */
export const LAG_RATE = 0.3

/** The base for stubbed clients. It never sends a request. */
export const DOCUMENTS: DynamoDBDocumentClient = DynamoDBDocumentClient.from(rawClient())

export function transactionFailure(failureBits: number): Error {
  return failureBits % 3 === 0 ? canceled('TransactionConflict') : tableFailure(failureBits)
}

export function tableFailure(failureBits: number): Error {
  return failureBits % 2 === 0
    ? awsError('ProvisionedThroughputExceededException', 400, 'Slow down')
    : Object.assign(new Error('socket hang up'), { name: 'TimeoutError' })
}

/** Whether the bit mask makes the entry at this index fail. */
export function failsAt(failureBits: number, index: number): boolean {
  return ((failureBits >> (index % 24)) & 1) === 1
}

/** The partition key of the aggregate's item. */
export function aggregatePartition(aggregate: string): string {
  return `THING#${aggregate}`
}

/** Whether the item is an outbox row, and not an aggregate's item. */
export function isRow(item: Item): boolean {
  return String(item['pk']).startsWith(PARTITION_PREFIX)
}

/** Returns the events' short names, for the history. */
export function namesOf(observer: Observer, keys: readonly RowKey[]): string {
  return keys.map((key) => observer.findByKey(key)?.name ?? '?').join(' ')
}
