import { type ConsumerHandler, createConsumer, defineConsumer } from 'serverless-outbox'
import { orderPlaced } from './order-placed.js'
import { callCarrier } from './shipment.js'

const shipping = defineConsumer('Shipping', { events: [orderPlaced], effects: 'outside' })

export const handler: ConsumerHandler = createConsumer(shipping, {
  OrderPlaced: ({ aggregateId, data }) => callCarrier(aggregateId, data),
})
