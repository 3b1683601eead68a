import { eventBridgeEvent, sqsEvent } from 'serverless-outbox/testing'
import { orderPlaced } from '../handlers/order-placed.js'

/** The default batch size of a consumer. */
export const BATCH_MESSAGES = 10

/** Builds an SQS batch. By default, each event is of another order. */
export function orderBatch(messages: number = BATCH_MESSAGES, orders: number = messages): unknown {
  const events = Array.from({ length: messages }, (_, index) =>
    orderPlaced.create({
      aggregateId: `order-${index % orders}`,
      aggregateVersion: Math.floor(index / orders) + 1,
      data: { customerId: `customer-${index}`, totalCents: 1_000 + index, note: 'x'.repeat(120) },
    }),
  )
  return sqsEvent(events.map((event) => eventBridgeEvent(event)))
}
