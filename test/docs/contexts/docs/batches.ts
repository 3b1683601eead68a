import { defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'

export { Outbox } from 'serverless-outbox'

const ofOrder = { version: 1, aggregateType: 'Order' }

export const orderPaid = defineEvent('OrderPaid', { ...ofOrder, schema: z.object({ cents: z.int() }) })
export const orderChanged = defineEvent('OrderChanged', {
  ...ofOrder,
  schema: z.looseObject({ status: z.string() }),
})
export const orderPlaced = defineEvent('OrderPlaced', { ...ofOrder, schema: z.object({}) })
export const stockReserved = defineEvent('StockReserved', { ...ofOrder, schema: z.object({}) })
export const stockRefused = defineEvent('StockRefused', { ...ofOrder, schema: z.object({}) })

export const reservations = defineConsumer('Reservations', {
  events: [orderPlaced],
  effects: 'transaction',
  batch: { maxEvents: 49 },
})

export const REVENUE = { pk: 'REVENUE', sk: 'REVENUE' }
export const STOCK = { pk: 'STOCK', sk: 'STOCK' }
export const BULK_URL = 'https://search.test/orders/_bulk'
export const TableName = process.env['TABLE_NAME']
