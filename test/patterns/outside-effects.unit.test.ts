// Runs the compensation and payment recipes with the recorders. That lets a test do something else at an exact moment:
// after the provider has acted, and before the handler saves its answer.

import type { Outbox, OutboxEvent } from 'serverless-outbox'
import { eventBridgeEvent, recordConsumer, recordOutbox } from 'serverless-outbox/testing'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { cancelOrder } from '../../examples/recipes/compensation/cancel-order.js'
import { orderPacked } from '../../examples/recipes/compensation/definitions.js'
import { renewalDue } from '../../examples/recipes/payment/definitions.js'
import { FakeProvider, PROVIDER_URL } from './fake-provider.js'

const current = vi.hoisted(
  () => ({}) as { outbox: Outbox; items: object; recorders: { events: readonly object[] }[] },
)

// A recipe's `handler` becomes a function that makes a recorded consumer with the recipe's own handlers and options.
vi.mock('serverless-outbox', async (importOriginal) => ({
  ...(await importOriginal<object>()),
  Outbox: {
    fromEnvironment: () => ({
      transact: (...args: Parameters<Outbox['transact']>) => current.outbox.transact(...args),
    }),
  },
  createConsumer:
    (definition, handlers, { onReplay } = {}) =>
    () => {
      const recorder = recordConsumer(definition, () => handlers, { onReplay, items: current.items })
      current.recorders.push(recorder)
      return recorder
    },
}))

const TableName = 'subscriptions'
vi.stubEnv('SUBSCRIPTIONS_TABLE', TableName)
vi.stubEnv('PAYMENT_URL', PROVIDER_URL)
vi.stubEnv('PAYMENT_API_KEY', 'test')
vi.stubEnv('COURIER_URL', PROVIDER_URL)
const { handler: booker } = await import('../../examples/recipes/compensation/book.js')
const { handler: callOff } = await import('../../examples/recipes/compensation/call-off.js')
const { handler: charger } = await import('../../examples/recipes/payment/charger.js')

const DAY = 86_400_000

/** Each delivery meets an empty inbox, so only the recipe's own items remember it. */
function deliver(handler: unknown, event: object): Promise<void> {
  return (handler as () => { deliver(event: object): Promise<void> })().deliver(event)
}

/** Lets so much time pass that the provider has forgotten the key, and an inbox the event. */
const forget = () => vi.setSystemTime(Date.now() + 36 * DAY)

const replay = (handler: unknown, event: OutboxEvent): Promise<void> =>
  deliver(handler, eventBridgeEvent(event, { isReplay: true }))

async function setUp(item: { TableName?: string; Item: Record<string, unknown> }) {
  vi.setSystemTime('2027-03-01')
  onTestFinished(() => {
    vi.useRealTimers()
    vi.unstubAllGlobals()
  })
  const writer = recordOutbox()
  const { outbox, items } = writer
  Object.assign(current, { outbox, items, recorders: [writer] })
  await outbox.transact((tx) => tx.put(item))

  const provider = new FakeProvider(() => Date.now())
  const interruptions: (() => Promise<void>)[] = []
  vi.stubGlobal('fetch', async (url: string, init: RequestInit) => {
    const response = await provider.answer(new Request(url, init))
    await interruptions.shift()?.()
    if (response.type === 'error') throw new TypeError('fetch failed')
    return response
  })

  const Key = { pk: item.Item['pk'], sk: item.Item['sk'] }
  return {
    outbox,
    provider,
    published: (type: string) =>
      current.recorders.flatMap(({ events }) => events).filter(({ eventType }) => eventType === type),
    readItem: () => items.get({ TableName: item.TableName, Key }),
    /** Runs `work` after the provider has served its next request, and before the response arrives. */
    duringNextCall: (work: () => Promise<void>) => interruptions.push(work),
  }
}

describe('the compensation recipe', () => {
  const BOOKED = { outcome: 'booked', bookings: 1, CourierBooked: 1, OrderCancelled: 0 }
  const CANCELLED = { outcome: 'cancelled', bookings: 0, CourierBooked: 0, OrderCancelled: 1 }

  async function setUpOrder() {
    const app = await setUp({ Item: { pk: 'ORDER#1', sk: 'ORDER', version: 1 } })
    return {
      ...app,
      packed: orderPacked.create({ aggregateId: '1', aggregateVersion: 1, data: {} }),
      cancel: () => cancelOrder(app.outbox, '1'),
      async finish() {
        for (const event of app.published('CallOffDue')) await deliver(callOff, event)
        return {
          outcome: app.readItem()?.['outcome'],
          bookings: app.provider.effects('bookings').length,
          CourierBooked: app.published('CourierBooked').length,
          OrderCancelled: app.published('OrderCancelled').length,
        }
      },
    }
  }

  it('books no courier for an order that the customer has cancelled twice, and refunds it once', async () => {
    const order = await setUpOrder()
    await order.cancel()
    await order.cancel()
    await deliver(booker, order.packed)
    expect(order.provider.effects('bookings')).toEqual([])
    expect(await order.finish()).toEqual(CANCELLED)
  })

  it('deletes a booking whose response was lost, if the customer cancels before the retry', async () => {
    const order = await setUpOrder()
    const lost = order.provider.fail('bookings', { takesEffect: true })
    await expect(deliver(booker, order.packed)).rejects.toThrow('fetch failed')
    lost.end()
    await order.cancel()
    await deliver(booker, order.packed)
    expect(order.provider.effects('bookings')).toHaveLength(1)
    expect(await order.finish()).toEqual(CANCELLED)
  })

  it('keeps an order cancelled if the customer cancels while the courier is booking', async () => {
    const order = await setUpOrder()
    order.duringNextCall(order.cancel)
    await deliver(booker, order.packed)
    expect(await order.finish()).toEqual(CANCELLED)
  })

  it("refuses a customer's cancellation of a booked order", async () => {
    const order = await setUpOrder()
    await deliver(booker, order.packed)
    await expect(order.cancel()).rejects.toThrow('its courier is booked')
    expect(await order.finish()).toEqual(BOOKED)
  })

  it('saves one outcome if a second try overtakes a slow one', async () => {
    const order = await setUpOrder()
    order.duringNextCall(() => deliver(booker, order.packed))
    await deliver(booker, order.packed)
    expect(await order.finish()).toEqual(BOOKED)
  })

  it.each([0, 10])('leaves an order alone if its event is replayed after %i hours', async (hours) => {
    const order = await setUpOrder()
    vi.setSystemTime(Date.now() + hours * 3_600_000)
    await replay(booker, order.packed)
    expect(await order.finish()).toEqual({ bookings: 0, CourierBooked: 0, OrderCancelled: 0 })
  })
})

describe('the payment recipe', () => {
  const PAID_ONCE = { charges: 1, paidMonths: 1, RenewalSettled: 1 }

  async function setUpRenewal() {
    const Item = { pk: 'SUBSCRIPTION#ann', sk: 'SUBSCRIPTION', paidMonths: 0 }
    const app = await setUp({ TableName, Item })
    return {
      ...app,
      due: renewalDue.create({ aggregateId: 'ann', data: { customerId: 'ann', cents: 500 } }),
      count: () => ({
        charges: app.provider.effects('charges').length,
        paidMonths: app.readItem()?.['paidMonths'],
        RenewalSettled: app.published('RenewalSettled').length,
      }),
    }
  }

  it.each([
    ['answers with 503', { status: 503 }],
    ['answers with 404', { status: 404 }],
    ['gets no response', { takesEffect: true }],
  ])('does not charge again while the search for an old charge %s', async (_, failure) => {
    const renewal = await setUpRenewal()
    const lost = renewal.provider.fail('charges', { takesEffect: true })
    await expect(deliver(charger, renewal.due)).rejects.toThrow('fetch failed')
    lost.end()

    forget()
    const search = renewal.provider.fail('charges', { only: 'GET', ...failure })
    await expect(deliver(charger, renewal.due)).rejects.toThrow(/Searching for a charge|fetch failed/)
    search.end()
    await deliver(charger, renewal.due)
    expect(renewal.count()).toEqual(PAID_ONCE)
  })

  it.each(['failed', 'canceled', 'requires_payment_method'])(
    'saves a charge with the status %s as declined',
    async (status) => {
      const renewal = await setUpRenewal()
      renewal.provider.chargeStatus = status
      await deliver(charger, renewal.due)
      expect(renewal.published('RenewalSettled')).toMatchObject([{ data: { outcome: 'declined' } }])
      expect(renewal.count().paidMonths).toBe(0)
    },
  )

  it.each([
    ['pending', 'succeeded', 'paid'],
    ['processing', 'failed', 'declined'],
  ])('saves nothing while a charge is %s, and saves it after it has %s', async (first, last, outcome) => {
    const renewal = await setUpRenewal()
    renewal.provider.chargeStatus = first
    await expect(deliver(charger, renewal.due)).rejects.toThrow(first)
    forget()
    await expect(deliver(charger, renewal.due)).rejects.toThrow(first)
    expect(renewal.count()).toEqual({ charges: 1, paidMonths: 0, RenewalSettled: 0 })

    for (const charge of renewal.provider.effects('charges')) renewal.provider.settle(charge, last)
    await deliver(charger, renewal.due)
    expect(renewal.published('RenewalSettled')).toMatchObject([{ data: { outcome } }])
    expect(renewal.count()).toMatchObject({ charges: 1, paidMonths: outcome === 'paid' ? 1 : 0 })
  })

  it('does not charge for a renewal that it has saved as declined, once the inbox has forgotten it', async () => {
    const renewal = await setUpRenewal()
    const declined = renewal.provider.fail('charges', { status: 402 })
    await deliver(charger, renewal.due)
    declined.end()
    forget()
    await deliver(charger, renewal.due)
    expect(renewal.count()).toEqual({ charges: 0, paidMonths: 0, RenewalSettled: 1 })
  })

  it('finds the successful charge among declined ones', async () => {
    const renewal = await setUpRenewal()
    const body = JSON.stringify({ reference: renewal.due.eventId })
    for (const status of ['failed', 'succeeded', 'canceled']) {
      renewal.provider.chargeStatus = status
      await renewal.provider.answer(new Request(`${PROVIDER_URL}/charges`, { method: 'POST', body }))
    }
    forget()
    await deliver(charger, renewal.due)
    expect(renewal.count()).toEqual({ ...PAID_ONCE, charges: 3 })
  })

  it('counts one paid month if a second try overtakes a slow one', async () => {
    const renewal = await setUpRenewal()
    renewal.duringNextCall(() => deliver(charger, renewal.due))
    await deliver(charger, renewal.due)
    expect(renewal.count()).toEqual(PAID_ONCE)
  })

  it('does not charge for a replayed renewal, which other code may have charged', async () => {
    const renewal = await setUpRenewal()
    await replay(charger, renewal.due)
    expect(renewal.count()).toEqual({ charges: 0, paidMonths: 0, RenewalSettled: 0 })
  })
})
