import { orderCancelled, orderConfirmed, refundRequested, releaseRequested, stockOverdue } from './events.js'

/** What is known about an order. The payment's webhook stores the first three, and the others are events. */
export type Fact =
  | 'PaymentReceived'
  | 'PaidInTime'
  | 'PaidLate'
  | 'StockReserved'
  | 'OutOfStock'
  | 'DeadlinePassed'
  | 'StockOverdue'

export type Decision =
  | typeof orderConfirmed
  | typeof orderCancelled
  | typeof releaseRequested
  | typeof refundRequested
  | typeof stockOverdue

/** The events that these facts call for. `decided` has the types of those that were already published. */
export function decide(seen: readonly Fact[], decided: readonly string[]): Decision[] {
  if (decided.includes(orderConfirmed.type)) return []
  const has = (fact: Fact): boolean => seen.includes(fact)
  // The first deadline is the customer's. Once they have paid, our own services get a longer one.
  const deadline = has('PaidInTime') ? 'StockOverdue' : 'DeadlinePassed'
  const hasFailed = has(deadline) || has('PaidLate') || has('OutOfStock')

  // Undo every step that succeeded, even if it succeeded after the order was cancelled.
  if (hasFailed || decided.includes(orderCancelled.type))
    return [
      orderCancelled,
      ...(has('StockReserved') ? [releaseRequested] : []),
      ...(has('PaymentReceived') ? [refundRequested] : []),
    ]
  if (has('StockReserved') && has('PaymentReceived')) return [orderConfirmed]
  return has('DeadlinePassed') ? [stockOverdue] : []
}
