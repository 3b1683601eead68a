import { type ConsumerHandler, createConsumer, defineConsumer } from 'serverless-outbox'
import { orderPlaced } from './order-placed.js'
import { MAX_EVENTS, TOTAL_KEY } from './total.js'

const totals = defineConsumer('Totals', {
  events: [orderPlaced],
  effects: 'transaction',
  batch: { maxEvents: MAX_EVENTS },
})

export const handler: ConsumerHandler = createConsumer(totals, async (events, tx) => {
  const total = await tx.get<{ n: number }>({ Key: TOTAL_KEY })
  tx.put({ Item: { ...TOTAL_KEY, n: (total?.n ?? 0) + events.length } })
})
