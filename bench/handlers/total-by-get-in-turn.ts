import { type ConsumerHandler, createConsumer, defineConsumer } from 'serverless-outbox'
import { orderPlaced } from './order-placed.js'
import { TOTAL_KEY } from './total.js'

const totals = defineConsumer('Totals', { events: [orderPlaced], effects: 'transaction' })

/** Handles one event of its batch at a time. */
export const handler: ConsumerHandler = createConsumer(
  totals,
  {
    OrderPlaced: async (_, tx) => {
      const total = await tx.get<{ n: number }>({ Key: TOTAL_KEY })
      tx.put({ Item: { ...TOTAL_KEY, n: (total?.n ?? 0) + 1 } })
    },
  },
  { concurrency: 1 },
)
