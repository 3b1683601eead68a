import { type ConsumerHandler, createConsumer, defineConsumer, Outbox } from 'serverless-outbox'
import { orderPlaced } from './order-placed.js'
import { callCarrier, shipmentOf } from './shipment.js'

const shipping = defineConsumer('Shipping', { events: [orderPlaced], effects: 'outside' })

export const handler: ConsumerHandler = createConsumer(
  shipping,
  {
    OrderPlaced: async ({ aggregateId, data }, save) => {
      await callCarrier(aggregateId, data)
      save((tx) => tx.put({ Item: shipmentOf(aggregateId, data) }))
    },
  },
  { outbox: Outbox.fromEnvironment() },
)
