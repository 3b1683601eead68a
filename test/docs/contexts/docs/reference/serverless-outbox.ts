import type { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import type { DynamoDBRecord } from 'aws-lambda'
import { defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'

export {
  type ConsumerHandlers,
  createConsumer,
  deliveryOf,
  isOutboxKey,
  Outbox,
  OutboxUnitOfWork,
  PermanentError,
  RetryLaterError,
  withoutOutboxItems,
  withTurns,
} from 'serverless-outbox'
export { defineConsumer, defineEvent, z }

export const orderPaid = defineEvent('OrderPaid', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ total: z.number() }),
})
export const shipping = defineConsumer('Shipping', { events: [orderPaid], effects: 'transaction' })
export const mail = defineConsumer('Mail', { events: [orderPaid], effects: 'outside' })
export declare const records: readonly DynamoDBRecord[]
export declare const documents: DynamoDBDocument
export declare const error: unknown
export declare const url: string
export declare function shipmentOf(event: {
  readonly data: { readonly total: number }
}): Record<string, unknown>
export { sendReceipt } from '../guide/03-consume.js'
