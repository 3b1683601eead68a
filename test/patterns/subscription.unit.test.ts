import { AsyncResource } from 'node:async_hooks'
import * as fc from 'fast-check'
import type { Outbox, Transaction } from 'serverless-outbox'
import { describe, expect, it, vi } from 'vitest'
import { renewalDue } from '../../examples/recipes/payment/definitions.js'
import { ANN, cancel, handlers, setUpSubscription, subscribe } from './set-up-subscription.js'

const START = '2027-01-31T09:30:00.000Z'
const DAY = 86_400_000

const declining =
  (...attempts: number[]) =>
  (attempt: number) =>
    attempts.includes(attempt) ? 'declined' : 'paid'

async function setUpSubscribed(card?: ReturnType<typeof declining>, start = START) {
  const app = setUpSubscription(start, card)
  await subscribe(app.outbox, ANN)
  return {
    ...app,
    next: () => app.waiting()[0] ?? expect.unreachable('no event waits'),
    endings: () => app.published('SubscriptionEnded').map(({ data }) => data),
  }
}

describe('the due times', () => {
  it.each([
    ['2027-01-31', 'T09:30:00.000Z', ['2027-02-28', '2027-03-31', '2027-04-30', '2027-05-31']],
    ['2027-12-31', 'T23:59:59.999Z', ['2028-01-31', '2028-02-29', '2028-03-31']],
    ['2028-01-30', 'T00:00:00.000Z', ['2028-02-29', '2028-03-30']],
    ['2027-02-28', 'T12:00:00.000Z', ['2027-03-28', '2027-04-28']],
    ['2027-11-01', 'T00:00:00.000Z', ['2027-12-01', '2028-01-01']],
    ['2100-01-29', 'T12:00:00.000Z', ['2100-02-28', '2100-03-29']],
  ])('a start on %s%s is renewed on %j, at the same time of day', async (first, time, days) => {
    const app = await setUpSubscribed(undefined, first + time)
    await app.runUntil(days.at(-1) + time)
    expect(app.attempts.map(({ at }) => at)).toEqual([first, ...days].map((day) => day + time))
  })

  it('a start on 29 February returns to that day in the next leap year', async () => {
    const app = await setUpSubscribed(undefined, '2028-02-29')
    await app.runUntil('2032-02-29')
    expect(app.attempts).toHaveLength(49)
    expect(app.listAttempts().filter((attempt) => attempt.includes('-02-'))).toEqual(
      ['2028-02-29', '2029-02-28', '2030-02-28', '2031-02-28', '2032-02-29'].map((day) => `${day} paid`),
    )
  })

  it('after ten weeks without deliveries, each missed month is charged, and the day stays', async () => {
    const app = await setUpSubscribed()
    vi.setSystemTime('2027-04-10')
    await app.runUntil('2027-05-01')
    expect(app.listAttempts()).toEqual([...Array(3).fill('2027-04-10 paid'), '2027-04-30 paid'])
  })

  it('no RenewalDue is scheduled, and each has the customer and the price', async () => {
    const app = await setUpSubscribed(declining(1))
    await app.runUntil('2027-03-04')
    expect(app.published('RenewalDue').map(({ availableAt, data }) => [availableAt, data])).toEqual(
      Array(3).fill([undefined, { customerId: ANN.customerId, cents: 900 }]),
    )
  })
})

describe('a declined card', () => {
  it('is tried three times, three days apart, and then the subscription ends with one event', async () => {
    const app = await setUpSubscribed(declining(1, 2, 3))
    await app.runUntil('2028-01-01')
    await cancel(app.outbox, ANN.id)
    expect(app.listAttempts()).toEqual([
      '2027-01-31 paid',
      '2027-02-28 declined',
      '2027-03-03 declined',
      '2027-03-06 declined',
    ])
    expect(app.endings()).toEqual([{ reason: 'declined' }])
    expect(app.waiting()).toEqual([])
  })

  it('that works again keeps its due day, and has three tries in the next month too', async () => {
    const app = await setUpSubscribed(declining(0, 1, 3, 4))
    await app.runUntil('2027-04-01')
    expect(app.listAttempts()).toEqual([
      '2027-01-31 declined',
      '2027-02-03 declined',
      '2027-02-06 paid',
      '2027-02-28 declined',
      '2027-03-03 declined',
      '2027-03-06 paid',
      '2027-03-31 paid',
    ])
    expect(app.endings()).toEqual([])
  })
})

describe('a cancellation', () => {
  it.each([
    ['a millisecond before a period', '2027-02-28T09:29:59.999Z', declining(), ['paid']],
    ['just after a charge', '2027-02-28T09:30:00.000Z', declining(), ['paid', 'paid']],
    ['between two tries of a card', '2027-03-01', declining(1), ['paid', 'declined']],
  ])('%s ends all charges, with one event although it is repeated', async (_, time, card, outcomes) => {
    const app = await setUpSubscribed(card)
    await app.runUntil(time)
    await cancel(app.outbox, ANN.id)
    await cancel(app.outbox, ANN.id)
    await app.runUntil('2028-01-01')
    expect(app.attempts.map(({ outcome }) => outcome)).toEqual(outcomes)
    expect(app.endings()).toEqual([{ reason: 'cancelled' }])
  })

  it.each(['paid', 'declined'] as const)(
    'does not stop a charge that was requested, but nothing follows when it is %s',
    async (outcome) => {
      const app = await setUpSubscribed(() => outcome)
      await cancel(app.outbox, ANN.id)
      await app.runUntil('2028-01-01')
      expect(app.listAttempts()).toEqual([`2027-01-31 ${outcome}`])
      expect(app.published('RenewalTimerFired')).toEqual([])
    },
  )

  // Each attempt has three events: its `RenewalDue`, its `RenewalSettled`, and the timer of the next attempt.
  const RACES = [
    ['a payment', declining(), 1],
    ["the next month's timer", declining(), 2],
    ['a decline', declining(0), 1],
    ["a retry's timer", declining(0), 2],
    ['the last decline', declining(0, 1, 2), 7],
  ] as const

  async function setUpRace(card: ReturnType<typeof declining>, deliveries: number) {
    const app = await setUpSubscribed(card)
    for (let count = 0; count < deliveries; count++) await app.deliver(app.next())
    return app
  }

  /** Runs `other` once, after the first run of `work` and before its commit. */
  function interrupt<Args extends unknown[]>(work: (...args: Args) => unknown, other: () => Promise<void>) {
    const runOutsideTransaction = AsyncResource.bind(other)
    let done: Promise<void> | undefined
    return async (...args: Args) => {
      await work(...args)
      done ??= runOutsideTransaction()
      await done
    }
  }

  it.each(RACES)('wins if it commits while the consumer handles %s', async (_, card, deliveries) => {
    const app = await setUpRace(card, deliveries)
    const before = app.listAttempts()
    const cancelNow = () => cancel(app.outbox, ANN.id)
    await app.deliver(app.next(), {
      RenewalTimerFired: interrupt(handlers.RenewalTimerFired, cancelNow),
      RenewalSettled: interrupt(handlers.RenewalSettled, cancelNow),
    })
    await app.runUntil('2028-01-01')
    expect(app.listAttempts()).toEqual(before)
    expect(app.endings()).toEqual([{ reason: 'cancelled' }])
  })

  it.each(RACES)('is not lost if the consumer commits %s first', async (_, card, deliveries) => {
    const app = await setUpRace(card, deliveries)
    const event = app.next()
    const allowed = app.attempts.length + (event.eventType === 'RenewalTimerFired' ? 1 : 0)
    const transact = (work: (tx: Transaction) => unknown, options: object) =>
      app.outbox.transact(
        interrupt(work, () => app.deliver(event)),
        options,
      )
    await cancel({ transact } as Outbox, ANN.id)
    await app.runUntil('2028-01-01')
    expect(app.attempts).toHaveLength(allowed)
    expect(app.endings()).toHaveLength(1)
  })

  it('of an unknown ID fails', async () => {
    await expect(cancel(setUpSubscription(START).outbox, 'bo')).rejects.toThrow('check its ID')
  })
})

describe('each period is charged once', () => {
  it('although every earlier event comes again after each step', async () => {
    const app = await setUpSubscribed(declining(1, 3, 4, 5))
    await app.runUntil('2028-01-01', async () => {
      for (const event of [...app.delivered]) await app.deliver(event)
    })
    expect(app.listAttempts()).toEqual([
      '2027-01-31 paid',
      '2027-02-28 declined',
      '2027-03-03 paid',
      '2027-03-31 declined',
      '2027-04-03 declined',
      '2027-04-06 declined',
    ])
    expect(app.endings()).toEqual([{ reason: 'declined' }])
  })

  it('although two copies of each event are handled at once', async () => {
    const app = await setUpSubscribed()
    while (app.attempts.length < 3) {
      const event = app.next()
      const copies = event.eventType === 'RenewalDue' ? [event] : [event, event]
      await Promise.all(copies.map((copy) => app.deliver(copy)))
      expect(app.waiting()).toHaveLength(1)
    }
    expect(app.listAttempts()).toEqual(['2027-01-31 paid', '2027-02-28 paid', '2027-03-31 paid'])
  })

  it('whatever is delayed or repeated, and whenever the customer cancels', async () => {
    const step = fc.record({ lateDays: fc.constantFrom(0, 0, 0, 3, 40), repeats: fc.nat() })
    const steps = fc.array(step, { minLength: 40, maxLength: 40 })
    const declines = fc.array(fc.nat(12), { maxLength: 5 })
    const property = fc.property(steps, declines, fc.nat(60), async (history, declined, cancelAt) => {
      const app = await setUpSubscribed(declining(...declined), '2027-01-15')
      const countBegun = () => {
        const now = new Date()
        return (now.getUTCFullYear() - 2027) * 12 + now.getUTCMonth() + (now.getUTCDate() < 15 ? 0 : 1)
      }
      const countPaid = () => app.attempts.filter(({ outcome }) => outcome === 'paid').length
      let begunAtCancellation = Number.POSITIVE_INFINITY
      for (const [index, { lateDays, repeats }] of history.entries()) {
        if (index === cancelAt) {
          await cancel(app.outbox, ANN.id)
          begunAtCancellation = countBegun()
        }
        vi.setSystemTime(Date.now() + lateDays * DAY)
        if (app.waiting().length > 0) await app.deliver(app.next())
        await app.deliver([...app.delivered][repeats % app.delivered.size] ?? expect.unreachable())
        expect(countPaid()).toBeLessThanOrEqual(Math.min(countBegun(), begunAtCancellation))
      }
      // Ending on the 14th leaves time for the tries of each period that has begun.
      const end = new Date(Date.now() + 90 * DAY)
      end.setUTCDate(14)
      await app.runUntil(end.toISOString())
      const hasRunOut = app.attempts
        .map(({ outcome }) => outcome[0])
        .join('')
        .includes('ddd')
      expect(app.endings()).toHaveLength(hasRunOut || cancelAt < history.length ? 1 : 0)
      if (app.endings().length === 0) expect(countPaid()).toBe(countBegun())
    })
    await fc.assert(property, { numRuns: 20 })
  })
})

describe('subscribe', () => {
  it('charges once if the request is repeated, at once or weeks later', async () => {
    const app = setUpSubscription(START)
    await Promise.all([subscribe(app.outbox, ANN), subscribe(app.outbox, ANN)])
    await app.runUntil('2027-02-20')
    await subscribe(app.outbox, ANN)
    await app.runUntil('2027-03-21')
    expect(app.listAttempts()).toEqual(['2027-01-31 paid', '2027-02-28 paid'])
  })

  it('refuses an ID that has another customer or price, or has ended', async () => {
    const app = await setUpSubscribed()
    for (const change of [{ cents: 500 }, { customerId: 'customer-2' }])
      await expect(subscribe(app.outbox, { ...ANN, ...change })).rejects.toThrow('another customer or price')
    await cancel(app.outbox, ANN.id)
    await expect(subscribe(app.outbox, ANN)).rejects.toThrow('has ended')
    expect(app.published('RenewalDue')).toHaveLength(1)
  })

  it.each([0, 9.99])('refuses %d cents, and saves nothing', async (cents) => {
    const app = setUpSubscription(START)
    await expect(subscribe(app.outbox, { ...ANN, cents })).rejects.toThrow('cents')
    expect(app.readItem('PLAN')).toBeUndefined()
  })

  it('takes over a subscription that `renew` has charged so far, and keeps its item', async () => {
    const app = setUpSubscription('2026-12-31')
    await app.putItem('SUBSCRIPTION', { paidMonths: 7, name: 'Ann' })
    const data = { customerId: ANN.customerId, cents: ANN.cents }
    await app.outbox.transact((tx) => tx.publish(renewalDue.create({ aggregateId: ANN.id, data })))
    await app.runUntil(START)
    await subscribe(app.outbox, ANN)
    await app.runUntil('2027-03-01')
    expect(app.listAttempts()).toEqual(['2026-12-31 paid', '2027-01-31 paid', '2027-02-28 paid'])
    expect(app.readItem('SUBSCRIPTION')).toMatchObject({ paidMonths: 7, name: 'Ann' })
  })
})
