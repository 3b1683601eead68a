// Counts what the consumer `Payments` has done for each order: at the provider, in its table, and on the bus.

import { describeProblem } from '../outbox/checks.js'

/** An order is known by the ID of its event. */
export interface PaymentObservations {
  /** The provider's charges. */
  readonly charges: readonly { readonly order: string; readonly chargeId: string }[]
  /** The order of each saved payment. */
  readonly saved: readonly string[]
  /** The events `Paid` that have reached the bus, each ID once. */
  readonly events: readonly { readonly order: string; readonly chargeId: string }[]
}

export interface PaymentsReport {
  readonly result: Readonly<Record<keyof PaymentObservations, number>>
  readonly problems: readonly string[]
}

/**
 * An order that stays a dead letter may have a charge, but no event. `checkHandlers` decides whether an order may stay
 * dead, and finds a payment that is missing or was saved twice.
 */
export function checkPayments({ charges, saved, events }: PaymentObservations): PaymentsReport {
  const chargesOf = Map.groupBy(charges, ({ order }) => order)
  const eventsOf = Map.groupBy(events, ({ order }) => order)
  const paid = new Set(saved)
  const repeatedIn = (groups: typeof chargesOf): string[] =>
    [...groups].flatMap(([order, { length }]) => (length > 1 ? [order] : []))
  const ordersByProblem = {
    'had a second charge': repeatedIn(chargesOf),
    'had a second event': repeatedIn(eventsOf),
    'had a payment without a charge': [...paid].filter((order) => !chargesOf.has(order)),
    'had a payment without an event': [...paid].filter((order) => !eventsOf.has(order)),
    'had an event without a payment': [...eventsOf.keys()].filter((order) => !paid.has(order)),
    "had an event with another order's charge": events
      .filter(({ order, chargeId }) => chargesOf.get(order)?.every((charge) => charge.chargeId !== chargeId))
      .map(({ order }) => order),
  }
  return {
    result: { charges: charges.length, saved: saved.length, events: events.length },
    problems: Object.entries(ordersByProblem).flatMap(([what, orders]) => describeProblem(what, orders)),
  }
}
