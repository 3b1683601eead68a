import { defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'

const ofOrder = { version: 1, aggregateType: 'Order' }

export const orderPlaced = defineEvent('OrderPlaced', { ...ofOrder, schema: z.object({ total: z.number() }) })
export const orderCancelled = defineEvent('OrderCancelled', { ...ofOrder, schema: z.object({}) })

export const stock = defineConsumer('Stock', {
  events: [orderPlaced, orderCancelled],
  effects: 'transaction',
})
