import { type ConsumedEvent, defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'

export const orderPlaced = defineEvent('OrderPlaced', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ customerId: z.string(), total: z.number() }),
})

export type OrderPlaced = ConsumedEvent<'OrderPlaced', z.infer<typeof orderPlaced.schema>>

/** Both the stack and the function import this. */
export const loyalty = defineConsumer('Loyalty', { events: [orderPlaced], effects: 'transaction' })
