// A function that writes an event and consumes one.
import { createConsumer, defineConsumer, Outbox } from 'serverless-outbox'
import { orderPlaced } from './events.mjs'

const outbox = new Outbox({ tableName: 'orders', source: 'trial' })

const trial = defineConsumer('Trial', { events: [orderPlaced], effects: 'repeatable' })

export const handler = createConsumer(trial, {
  OrderPlaced: async ({ data }) => {
    await outbox.transact((tx) => {
      tx.put({ Item: { pk: 'ORDER#o-1', sk: 'ORDER', total: data.total } })
      tx.publish(orderPlaced.create({ aggregateId: 'o-1', data }))
    })
  },
})
