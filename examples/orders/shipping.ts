import { createConsumer } from 'serverless-outbox'
import { shipping } from './consumers.js'
import { shippingHandlers } from './shipping-handlers.js'

// The shipping service belongs to another team and has its own table. It learns about orders only from EventBridge,
// through a queue. Its writes commit together with the inbox record, so each event takes effect once.
export const handler = createConsumer(shipping, shippingHandlers)
