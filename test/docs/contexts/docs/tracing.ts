import { defineConsumer } from 'serverless-outbox'
import { orderPaid } from './consumers.js'

export { orderPaid }
export const mail = defineConsumer('Mail', { events: [orderPaid], effects: 'outside' })
export declare function sendReceipt(orderId: string, options: { idempotencyKey: string }): Promise<void>
