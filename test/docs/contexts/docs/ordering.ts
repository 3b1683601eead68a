export { defineConsumer } from 'serverless-outbox'
export { orderPaid } from './consumers.js'
export { orderPlaced } from './order-writer.js'
