import { defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'

export const parcelSent = defineEvent('ParcelSent', {
  version: 1,
  aggregateType: 'Parcel',
  schema: z.object({ price: z.number(), postage: z.number() }),
})

export const invoiceCorrected = defineEvent('InvoiceCorrected', {
  version: 1,
  aggregateType: 'Invoice',
  schema: z.object({ amount: z.number() }),
})

export const repair = defineConsumer('Repair', { events: [parcelSent], effects: 'transaction' })
