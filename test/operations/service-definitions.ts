import { defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'

const schema = z.object({})
const ofShop = { version: 1, aggregateType: 'Order', source: 'shop', schema } as const
const ofStock = { version: 1, aggregateType: 'Reservation', source: 'stock', schema } as const

export const orderPlaced = defineEvent('OrderPlaced', ofShop)
export const releaseRequested = defineEvent('ReleaseRequested', ofShop)
export const stockReserved = defineEvent('StockReserved', ofStock)
export const stockReleased = defineEvent('StockReleased', ofStock)

export const reservations = defineConsumer('Reservations', {
  events: [orderPlaced, releaseRequested],
  effects: 'transaction',
})
export const manager = defineConsumer('Manager', {
  events: [stockReserved, stockReleased],
  effects: 'transaction',
})

export const STOCK_KEY = { pk: 'SKU#teapot', sk: 'STOCK' }

/** What is wrong with the deployed code of `Manager`. */
export type Bug = 'none' | 'throws' | 'crashes' | 'loops'
