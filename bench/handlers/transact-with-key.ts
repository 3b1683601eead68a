import { type NewOrder, place } from './transact.js'

/** Writes an order, its event and the record of its idempotency key in one transaction. */
export const handler = (order: NewOrder): Promise<string> =>
  place(order, { idempotency: { key: [order.customerId, order.orderId], input: order } })
