import { type ConsumerHandler, createConsumerWithoutInbox, defineEvent, on } from 'serverless-outbox'
import * as z from 'zod'

const orderPlaced = defineEvent('OrderPlaced', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ customerId: z.string(), totalCents: z.int(), note: z.string() }),
})

export const handler: ConsumerHandler = createConsumerWithoutInbox({
  events: [on(orderPlaced, () => undefined)],
})
