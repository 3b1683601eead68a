import { type ConsumerHandler, createConsumer, defineConsumer } from 'serverless-outbox'
import { orderPlaced } from './order-placed.js'
import { shipmentOf } from './shipment.js'

const shipping = defineConsumer('Shipping', {
  events: [orderPlaced],
  effects: 'transaction',
  order: 'fromFirst',
})

export const handler: ConsumerHandler = createConsumer(shipping, {
  OrderPlaced: ({ aggregateId, data }, tx) => tx.put({ Item: shipmentOf(aggregateId, data) }),
})
