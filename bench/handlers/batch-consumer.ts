import { type ConsumerHandler, createConsumer, defineConsumer } from 'serverless-outbox'
import { orderPlaced } from './order-placed.js'
import { shipmentOf } from './shipment.js'

const shipping = defineConsumer('Shipping', {
  events: [orderPlaced],
  effects: 'transaction',
  batch: { maxEvents: 10 },
})

export const handler: ConsumerHandler = createConsumer(shipping, (events, tx) => {
  for (const { aggregateId, data } of events) tx.put({ Item: shipmentOf(aggregateId, data) })
})
