import { type ConsumerHandler, createConsumer, defineEvent, on } from 'serverless-outbox'
import { z } from 'zod'

const counted = defineEvent('Counted', { version: 1, aggregateType: 'Counter', schema: z.object({}) })

/** Its handler does nothing, so that only the cost of `hold` and the inbox is measured. */
export const handler: ConsumerHandler = createConsumer({
  allEventsOf: 'Counter',
  inbox: { effects: 'transaction' },
  hold: { start: 'first' },
  events: [on(counted, () => undefined)],
})
