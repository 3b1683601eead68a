import { defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'

/** Its data is the whole order, as the transaction has left it. */
export const orderChanged = defineEvent('OrderChanged', {
  version: 1,
  aggregateType: 'Order',
  schema: z.looseObject({ status: z.string() }),
})

export const search = defineConsumer('Search', { events: [orderChanged], effects: 'repeatable' })
