// Up to version 0.10.0, this recipe stored an order's facts without its decisions. Such code can also add facts to a
// newer checkout, during a deployment or after a rollback. A new app does not need this file.
import { orderCancelled, orderConfirmed, refundRequested, releaseRequested, stockOverdue } from './events.js'
import type { Decision, Fact } from './rules.js'

/** The types of the events that the older code published when it added the facts after the first `covered`. */
export function recalculateDecisions(seen: readonly Fact[], covered: number): string[] {
  const earlier = decide(seen.slice(0, covered))
  return decide(seen)
    .filter((decision) => !earlier.includes(decision))
    .map(({ type }) => type)
}

/** The older code's rules. Don't change them with `rules.ts`, or an order that they confirmed can be refunded. */
function decide(seen: readonly Fact[]): Decision[] {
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
