import type { ConsumerHandler, ConsumerHandlers, Outbox } from 'serverless-outbox'
import { orderPaid, shipping } from './serverless-outbox.js'

export { eventBridgeEvent, recordConsumer, recordOutbox, sqsEvent } from 'serverless-outbox/testing'
export { expect } from 'vitest'
export { orderPaid, shipping }

export declare const paid: ReturnType<typeof orderPaid.create>
export declare const handler: ConsumerHandler
export declare const handlers: ConsumerHandlers<typeof shipping>
export declare function payOrder(outbox: Outbox, orderId: string): Promise<void>
