import { expect, it } from 'vitest'
import { checkPayments, type PaymentObservations } from './payments.js'

const charge = { order: 'a', chargeId: 'c1' }
const second = { order: 'a', chargeId: 'c2' }
const ONCE: PaymentObservations = { charges: [charge], saved: ['a'], events: [charge] }

it('accepts one charge, one payment and one event', () => {
  expect(checkPayments(ONCE)).toEqual({ result: { charges: 1, saved: 1, events: 1 }, problems: [] })
})

it('accepts the charge of an order that was never saved', () => {
  expect(checkPayments({ ...ONCE, saved: [], events: [] }).problems).toEqual([])
})

it.each<[string, Partial<PaymentObservations>]>([
  ['a second charge', { charges: [charge, second] }],
  ['a second event', { events: [charge, charge] }],
  ['a payment without a charge', { charges: [] }],
  ['a payment without an event', { events: [] }],
  ['an event without a payment', { saved: [] }],
  ["an event with another order's charge", { events: [second] }],
])('reports %s', (problem, observed) => {
  expect(checkPayments({ ...ONCE, ...observed }).problems).toEqual([`1 event had ${problem}: a`])
})
