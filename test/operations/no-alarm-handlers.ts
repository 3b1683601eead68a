import { createConsumer, PermanentError } from 'serverless-outbox'
import { audit, orderList, shipping } from './no-alarm-definitions.js'

/** The order's ID says what goes wrong. No call has a `TableName`, and only `OrderList` has an `inbox.table`. */
const createShipping = () =>
  createConsumer(shipping, {
    OrderPlaced: ({ aggregateId }, tx) => {
      if (aggregateId === 'rejected') throw new PermanentError('AddressRejected')
      if (aggregateId === 'denied') tx.put({ Item: { pk: 'SHIPMENT#denied' } })
    },
  })

const createOrderList = () =>
  createConsumer(orderList, {
    OrderPlaced: async ({ aggregateId }, tx) => {
      const order = await tx.get({ Key: { pk: `ORDER#${aggregateId}`, sk: 'ORDER' } })
      console.log(order ? 'Found' : 'Did not find', aggregateId)
    },
  })

function createHandler() {
  const name = process.env['OUTBOX_CONSUMER_NAME']
  if (name === 'Shipping') return createShipping()
  return name === 'OrderList' ? createOrderList() : createConsumer(audit, { OrderPlaced: () => undefined })
}

export const handler = createHandler()
