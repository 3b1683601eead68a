import type { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { TransactionCanceledException } from '@aws-sdk/client-dynamodb'
import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import type { Outbox, OutboxEvent } from 'serverless-outbox'
import { defineEvent, type EventDefinition } from 'serverless-outbox'
import { z } from 'zod'

/** What each writer gets from the test. */
export interface WriterTools {
  readonly client: DynamoDBClient
  readonly documents: DynamoDBDocumentClient
  readonly tableName: string
  readonly outbox: Outbox
}

/** One way to write an order that must not exist yet, and its events, in one transaction. */
export interface Writer {
  /** Returns a function that sends the same request each time it is called. */
  readonly request: (order: Order, events: readonly OutboxEvent[], token?: string) => Promise<Send>
  /** Reads the cancellation codes from this library's error. The order's code comes first. */
  readonly reasons: (error: unknown) => readonly (string | undefined)[]
}

export type Send = () => Promise<unknown>

export interface Order {
  readonly orderId: string
  readonly total: number
}

/** Returns the SDK's cancellation codes, one for each action of the transaction. */
export function cancellationReasons(error: unknown): readonly (string | undefined)[] {
  if (!(error instanceof TransactionCanceledException)) return []
  return (error.CancellationReasons ?? []).map(({ Code }) => Code)
}

const schema = z.object({ total: z.number() })

export const orderPlaced: EventDefinition<'OrderPlaced', typeof schema> = defineEvent('OrderPlaced', {
  version: 1,
  aggregateType: 'Order',
  schema,
})
