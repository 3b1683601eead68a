import { type ConsumerHandler, createConsumer, defineConsumer } from 'serverless-outbox'
import { orderPlaced } from './order-placed.js'
import { TOTAL_KEY } from './total.js'

const totals = defineConsumer('Totals', { events: [orderPlaced], effects: 'transaction' })

/** How many events of a batch are handled at a time. If it is not set, the consumer's default applies. */
const concurrency = Number(process.env['HANDLER_CONCURRENCY']) || undefined

export const handler: ConsumerHandler = createConsumer(
  totals,
  {
    OrderPlaced: async (_, tx) => {
      const total = await tx.get<{ n: number }>({ Key: TOTAL_KEY })
      tx.put({ Item: { ...TOTAL_KEY, n: (total?.n ?? 0) + 1 } })
    },
  },
  { concurrency },
)
