import type { Transaction } from 'serverless-outbox'
import { callOffDue, courierBooked, orderCancelled } from './definitions.js'

export type Outcome = 'booked' | 'cancelled'

interface Order {
  readonly version: number
  readonly outcome?: Outcome
}

/** Longer than the courier can take to complete a booking, and to show it in a search. */
const CALL_OFF_DELAY = 10 * 60_000

export async function readOrder(tx: Transaction, orderId: string): Promise<Order> {
  const order = await tx.get<Order>({ Key: { pk: `ORDER#${orderId}`, sk: 'ORDER' } })
  if (!order) throw new Error(`Order ${orderId} is not in the outbox's table`)
  return order
}

export async function saveOutcome(tx: Transaction, orderId: string, outcome: Outcome): Promise<void> {
  const order = await readOrder(tx, orderId)
  if (order.outcome) return
  const version = order.version + 1
  tx.put({ Item: { ...order, outcome, version } })

  const event = { aggregateId: orderId, data: {} }
  if (outcome === 'booked') {
    tx.publish(courierBooked.create({ ...event, aggregateVersion: version }))
  } else {
    tx.publish(orderCancelled.create({ ...event, aggregateVersion: version }))
    tx.publish(callOffDue.create({ ...event, availableAt: new Date(Date.now() + CALL_OFF_DELAY) }))
  }
}
