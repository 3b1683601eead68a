import { describe, expect, it } from 'vitest'
import { defineConsumer, deliveryOf, PermanentError, RetryLaterError } from '../../lib/index.js'
import { eventBridgeEvent, recordConsumer, sqsEvent } from '../../lib/testing/index.js'
import { orderPaid, payment } from '../support/events.js'
import { FakeClock } from '../support/fake-clock.js'
import { emittedWarnings } from '../support/output.js'

// The handlers suit both inboxes, so they take no `tx`, which gets a warning.
emittedWarnings()

describe.each(['transaction', 'outside'] as const)("a recorded consumer with the inbox '%s'", (effects) => {
  const event = payment('a')
  const { eventId } = event
  const payments = defineConsumer('Payments', { events: [orderPaid], effects })
  const giveUpHours = effects === 'outside' ? 23 : 24
  const throwing = (error: Error) => recordConsumer(payments, { OrderPaid: () => Promise.reject(error) })

  it('lists a dead letter with its reason', async () => {
    const { deliver, deadLetters, retries } = throwing(new PermanentError('AddressRejected'))
    await expect(deliver(event)).rejects.toThrow(PermanentError)
    expect([deadLetters, retries]).toEqual([[{ eventId, reason: 'AddressRejected' }], []])
  })

  it(`lists a retry, and a dead letter after ${giveUpHours} hours`, async () => {
    const { handler, deadLetters, retries } = throwing(new RetryLaterError('RateLimited', { seconds: 120 }))
    for (const hours of [giveUpHours - 1, giveUpHours])
      await handler(sqsEvent([eventBridgeEvent(event)], { sentAt: new Date(Date.now() - hours * 3_600_000) }))
    expect(retries).toEqual([{ eventId, seconds: 120 }])
    expect(deadLetters).toEqual([{ eventId, reason: 'RateLimited' }])
  })

  it('tells the handler of its last try', async () => {
    const told: unknown[] = []
    for (const hours of [giveUpHours - 1, giveUpHours]) {
      const { handler } = recordConsumer(payments, {
        OrderPaid: (one) => Promise.reject(told.push(deliveryOf(one).isLastTry)),
      })
      await handler(sqsEvent([eventBridgeEvent(event)], { sentAt: new Date(Date.now() - hours * 3_600_000) }))
    }
    expect(told).toEqual([false, true])
  })

  it('runs a first try after two days, and a late retry only without outside effects', async () => {
    const clock = new FakeClock(Date.now())
    const OrderPaid = () => Promise.reject(new RangeError())
    const { handler, deadLetters } = recordConsumer(payments, { OrderPaid }, { clock })
    const late = { attempt: 2, sentAt: new Date(Date.now() - 48 * 3_600_000) }
    await handler(sqsEvent([eventBridgeEvent(event)], late))
    clock.advance(24 * 3_600_000)
    await handler(sqsEvent([eventBridgeEvent(event)], late))
    expect(deadLetters.map(({ reason }) => reason)).toEqual([
      'RangeError',
      effects === 'outside' ? 'RetryTooLate' : 'RangeError',
    ])
  })
})

it("with 'fromHere', a failed first event holds the next one back, and uses up only one `failNext`", async () => {
  const ledger = defineConsumer('Ledger', { events: [orderPaid], effects: 'transaction', order: 'fromHere' })
  const { deliver, failNext, held } = recordConsumer(ledger, { OrderPaid: () => undefined })
  const first = payment('a', 7)
  for (const error of [new RangeError(), new TypeError()]) failNext(error)
  await expect(deliver(first)).rejects.toThrow(RangeError)
  await deliver(payment('a', 8))
  expect(held).toMatchObject([{ missing: ['version 7'] }])
  await expect(deliver(first)).rejects.toThrow(TypeError)
})
