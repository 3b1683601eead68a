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

type Decision =
  | typeof orderConfirmed
  | typeof orderCancelled
  | typeof releaseRequested
  | typeof refundRequested
  | typeof stockOverdue

/** The events that these facts call for. `seen` has the facts in the order in which they were stored. */
export function decide(seen: readonly Fact[]): Decision[] {
  const before = (...facts: Fact[]): readonly Fact[] => {
    const first = seen.findIndex((fact) => facts.includes(fact))
    return first === -1 ? seen : seen.slice(0, first)
  }
  // The first deadline is the customer's. Once they have paid, our own services get a longer one.
  const deadline = before('DeadlinePassed').includes('PaidInTime') ? 'StockOverdue' : 'DeadlinePassed'
  const inTime = before(deadline, 'PaidLate', 'OutOfStock')
  const hasFailed = inTime.length < seen.length

  if (inTime.includes('StockReserved') && inTime.includes('PaymentReceived')) return [orderConfirmed]
  if (!hasFailed) return seen.includes('DeadlinePassed') ? [stockOverdue] : []
  // Undo every step that succeeded, even if it succeeded after the order was cancelled.
  return [
    orderCancelled,
    ...(seen.includes('StockReserved') ? [releaseRequested] : []),
    ...(seen.includes('PaymentReceived') ? [refundRequested] : []),
  ]
}
