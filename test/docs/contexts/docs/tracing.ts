import { defineConsumer } from 'serverless-outbox'
import { orderPaid } from './consumers.js'

export { sendReceipt } from './consumers.js'
export { orderPaid }
export const mail = defineConsumer('Mail', { events: [orderPaid], effects: 'outside' })
