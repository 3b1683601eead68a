import { type ConsumerHandler, createConsumer, defineConsumer } from 'serverless-outbox'
import { orderPlaced } from './order-placed.js'
import { ADD_ONE } from './total.js'

const totals = defineConsumer('Totals', { events: [orderPlaced], effects: 'transaction' })

export const handler: ConsumerHandler = createConsumer(totals, { OrderPlaced: (_, tx) => tx.update(ADD_ONE) })
