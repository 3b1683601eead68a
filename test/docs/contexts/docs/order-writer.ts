import { defineEvent, type Idempotency, type Outbox, type Transaction } from 'serverless-outbox'
import { z } from 'zod'

export declare const outbox: Outbox
export declare function work(tx: Transaction): void
export declare const idempotency: Idempotency
export declare const userId: string
export declare const idempotencyKey: string
export declare const body: { readonly total: number }
export const orderPlaced = defineEvent('OrderPlaced', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ total: z.number() }),
})
export const paymentReceived = defineEvent('PaymentReceived', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ cents: z.number() }),
})
export const productReserved = defineEvent('ProductReserved', {
  version: 1,
  aggregateType: 'Product',
  schema: z.object({}),
})
