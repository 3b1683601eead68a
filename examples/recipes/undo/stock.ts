import { createConsumer } from 'serverless-outbox'
import { stock } from './definitions.js'

const reservationOf = (id: string) => ({ pk: `RESERVATION#${id}`, sk: 'RESERVATION' })
const addToReserved = (count: number) => ({
  Key: { pk: 'STOCK#teapot', sk: 'STOCK' },
  UpdateExpression: 'ADD reservedCount :count',
  ExpressionAttributeValues: { ':count': count },
})

export const handler = createConsumer(stock, {
  OrderPlaced: async ({ aggregateId }, tx) => {
    const Key = reservationOf(aggregateId)
    if (await tx.get({ Key })) return // the cancellation came first
    tx.put({ Item: { ...Key, status: 'reserved' } })
    tx.update(addToReserved(1))
  },
  OrderCancelled: async ({ aggregateId }, tx) => {
    const Key = reservationOf(aggregateId)
    const reservation = await tx.get<{ status: string }>({ Key })
    tx.put({ Item: { ...reservation, ...Key, status: 'cancelled' } })
    if (reservation?.status === 'reserved') tx.update(addToReserved(-1))
  },
})
