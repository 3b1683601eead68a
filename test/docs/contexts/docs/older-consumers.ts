import type { ConsumedEvent } from 'serverless-outbox'

export { createConsumer, defineConsumer, on } from 'serverless-outbox'
export { orderPaid, outbox, shippingFunction, shippingTable } from './consumers.js'
export declare function shipmentOf(event: ConsumedEvent): Record<string, unknown>
