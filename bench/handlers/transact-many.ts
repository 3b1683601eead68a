import { defineEvent, Outbox } from 'serverless-outbox'
import * as z from 'zod'
import { TRANSACTION_MAX_ACTIONS } from '../../lib/limits.js'
import type { NewOrder } from './transact.js'

const outbox = Outbox.fromEnvironment()

const orderPlaced = defineEvent('OrderPlaced', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ customerId: z.string(), totalCents: z.int(), note: z.string() }),
})

/** Fills a transaction: it writes half as many orders as it can have actions, each with its event. */
export const handler = ({ orderId: prefix, ...data }: NewOrder): Promise<void> =>
  outbox.transact((tx) => {
    for (let index = 0; index < TRANSACTION_MAX_ACTIONS / 2; index += 1) {
      const orderId = `${prefix}-${index}`
      tx.put({
        Item: { pk: `ORDER#${orderId}`, sk: 'ORDER', ...data },
        ConditionExpression: 'attribute_not_exists(pk)',
      })
      tx.publish(orderPlaced.create({ aggregateId: orderId, aggregateVersion: 1, data }))
    }
  })
