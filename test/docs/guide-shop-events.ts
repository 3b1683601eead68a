// What the guide's handlers take for granted. Their bundles import this, so it must not import the CDK.
import { defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'

export const orderPlaced = defineEvent('OrderPlaced', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ total: z.number() }),
})
export const orderPaid = defineEvent('OrderPaid', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ total: z.number().optional() }),
})

const withoutData = { version: 1, aggregateType: 'Order', schema: z.object({}) } as const
export const orderCancelled = defineEvent('OrderCancelled', withoutData)
export const reminderDue = defineEvent('ReminderDue', withoutData)
export const invoiceIssued = defineEvent('InvoiceIssued', { ...withoutData, aggregateType: 'Invoice' })

export const books = defineConsumer('Books', { events: [orderPaid], effects: 'transaction' })
export const gifts = defineConsumer('Gifts', { events: [orderPlaced], effects: 'transaction' })
export const mail = defineConsumer('Mail', { events: [orderPlaced], effects: 'outside' })
export const shipping = defineConsumer('Shipping', { events: [orderPlaced], effects: 'transaction' })
