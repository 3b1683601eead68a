import { defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'

const orderPlaced = defineEvent('OrderPlaced', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ total: z.number() }),
})

export const orderPaid = defineEvent('OrderPaid', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({}),
})

export const orderBackfilled = defineEvent('OrderBackfilled', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ total: z.number(), paid: z.boolean() }),
})

export const orderList = defineConsumer('OrderList', {
  events: [orderPlaced, orderPaid, orderBackfilled],
  effects: 'transaction',
  order: 'fromHere',
})
