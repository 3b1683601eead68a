// A consumer that appends each event's source to its order's item, so that a second effect shows.

import {
  type ConsumedEvent,
  type ConsumerHandler,
  createConsumer,
  defineConsumer,
  deliveryOf,
  type Transaction,
} from 'serverless-outbox'
import { billed, placed, shipped } from './events.js'

export const timeline = defineConsumer('Timeline', {
  events: [placed, billed, shipped],
  effects: 'transaction',
})

function append(event: ConsumedEvent, tx: Transaction): void {
  tx.update({
    Key: { pk: event.aggregateId, sk: 'TIMELINE' },
    UpdateExpression: 'SET seen = list_append(if_not_exists(seen, :none), :one)',
    ExpressionAttributeValues: { ':none': [], ':one': [deliveryOf(event).source] },
  })
}

/** Absent in the test's own process, which only imports the definition. */
export const handler: ConsumerHandler | undefined =
  process.env['OUTBOX_CONSUMER_NAME'] === undefined
    ? undefined
    : createConsumer(timeline, { Placed: append, Billed: append, Shipped: append })
