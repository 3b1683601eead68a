import { defineConsumer } from 'serverless-outbox'
import { orderCancelled, orderPaid } from './events.js'

// The stack and the functions both import these. Each consumer retries a failing event for about a day, and keeps its
// dead letters. None needs an `order`, because each does the right thing in whatever order its events arrive.

/** It only writes to DynamoDB, so its writes commit together with the inbox record. */
export const shipping = defineConsumer('shipping', {
  events: [orderPaid, orderCancelled],
  effects: 'transaction',
})

/** An email cannot be part of a transaction. */
export const notifications = defineConsumer('notifications', { events: [orderPaid], effects: 'outside' })

/** A duplicate updates the same item, so it needs no inbox. */
export const audit = defineConsumer('audit', { allEventsOf: 'Order', effects: 'repeatable' })
