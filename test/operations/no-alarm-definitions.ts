import { defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'

const ofOrder = { version: 1, aggregateType: 'Order', schema: z.object({}) } as const

export const orderPlaced = defineEvent('OrderPlaced', ofOrder)
export const orderPaid = defineEvent('OrderPaid', ofOrder)
const misspelt = defineEvent('orderPlaced', ofOrder)
const ofAnotherSource = defineEvent('OrderPlaced', { ...ofOrder, source: 'shops' })

export const shipping = defineConsumer('Shipping', { events: [orderPlaced], effects: 'transaction' })
export const orderList = defineConsumer('OrderList', {
  events: [orderPlaced],
  effects: 'transaction',
  order: 'fromFirst',
})
export const audit = defineConsumer('Audit', { events: [orderPlaced], effects: 'repeatable' })
export const wrongType = defineConsumer('WrongType', { events: [misspelt], effects: 'outside' })
export const wrongSource = defineConsumer('WrongSource', { events: [ofAnotherSource], effects: 'outside' })
