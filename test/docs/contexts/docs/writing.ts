import type { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import type { OutboxEvent, PutAction } from 'serverless-outbox'

export { idempotency, outbox, userId, webhook, work } from './order-writer.js'

export declare const orderId: string
export declare const requestKey: string
export declare function loadAndPay(
  orderId: string,
): Promise<{ change: PutAction; pullEvents(): OutboxEvent[] }>
export declare const event: OutboxEvent
export declare const limiter: { readonly add: (task: () => unknown) => Promise<void> }
export declare const documents: DynamoDBDocument
