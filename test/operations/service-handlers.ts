import { createConsumer, Outbox, type Transaction } from 'serverless-outbox'
import {
  type Bug,
  manager,
  releaseRequested,
  reservations,
  STOCK_KEY,
  stockReleased,
  stockReserved,
} from './service-definitions.js'

const bug = process.env['BUG'] as Bug
const outbox = Outbox.fromEnvironment()

function addStock(tx: Transaction, units: number): void {
  tx.update({
    Key: STOCK_KEY,
    UpdateExpression: 'ADD available :units',
    ExpressionAttributeValues: { ':units': units },
  })
}

const createReservations = () =>
  createConsumer(
    reservations,
    {
      OrderPlaced: ({ aggregateId }, tx) => {
        addStock(tx, -1)
        tx.publish(stockReserved.create({ aggregateId, data: {} }))
      },
      ReleaseRequested: ({ aggregateId }, tx) => {
        addStock(tx, 1)
        tx.publish(stockReleased.create({ aggregateId, data: {} }))
      },
    },
    { outbox },
  )

const createManager = () =>
  createConsumer(
    manager,
    {
      StockReserved: ({ aggregateId }, tx) => {
        if (bug === 'crashes') process.exit(1)
        if (bug === 'throws') throw new Error('The order has no address')
        tx.put({ Item: { pk: `ORDER#${aggregateId}`, sk: 'CONFIRMED' } })
      },
      StockReleased: ({ aggregateId }, tx) => {
        if (bug === 'loops') tx.publish(releaseRequested.create({ aggregateId, data: {} }))
        else console.log('Loop stopped', aggregateId)
      },
    },
    { outbox },
  )

export const handler =
  process.env['OUTBOX_CONSUMER_NAME'] === 'Manager' ? createManager() : createReservations()
