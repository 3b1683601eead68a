import { defineConsumer } from 'serverless-outbox'
import { orderPaid } from './consumers.js'

export { shippingFunction } from './consumers.js'
export { topic } from './operations.js'
export const shipping = defineConsumer('Shipping', { events: [orderPaid], effects: 'transaction' })
