import { type ConsumerHandler, createConsumer, defineConsumer } from 'serverless-outbox'
import { orderPlaced } from './order-placed.js'
import { MAX_EVENTS, TOTAL_KEY } from './total.js'

const totals = defineConsumer('Totals', {
  events: [orderPlaced],
  effects: 'transaction',
  batch: { maxEvents: MAX_EVENTS },
})

export const handler: ConsumerHandler = createConsumer(totals, (events, tx) =>
  tx.update({
    Key: TOTAL_KEY,
    UpdateExpression: 'ADD n :n',
    ExpressionAttributeValues: { ':n': events.length },
  }),
)
