import { defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'

const ofOrder = { version: 1, aggregateType: 'Order' }

const line = z.object({ sku: z.string().min(1).max(100), quantity: z.int().positive() })
// A transaction holds 100 actions: one for each product, one for the new event, and one for the inbox.
const lines = z.array(line).min(1).max(98)

export const itemsOrdered = defineEvent('ItemsOrdered', { ...ofOrder, schema: z.object({ lines }) })
export const itemsReserved = defineEvent('ItemsReserved', { ...ofOrder, schema: z.object({}) })
export const itemsRefused = defineEvent('ItemsRefused', {
  ...ofOrder,
  schema: z.object({ missing: z.array(z.string()) }),
})

export const warehouse = defineConsumer('Warehouse', { events: [itemsOrdered], effects: 'transaction' })
