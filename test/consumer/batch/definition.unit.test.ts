import { describe, expect, it } from 'vitest'
import { type ConsumerHandlers, createConsumer, defineConsumer } from '../../../lib/index.js'
import { recordConsumer } from '../../../lib/testing/index.js'
import { orderCancelled, orderPaid, payment } from '../../support/events.js'
import { defineTotals } from './set-up.js'

const single = defineConsumer('Single', { events: [orderPaid], effects: 'transaction' })

it.each([
  [{ batch: true }, /`batch` to have only `maxEvents`/],
  [{ batch: { maxEvents: 5, window: 1 } }, /`batch` to have only `maxEvents`/],
  [{ batch: {} }, /`batch.maxEvents`.*2 to 99/],
  [{ batch: { maxEvents: 1 } }, /`batch.maxEvents`.*2 to 99/],
  [{ batch: { maxEvents: 100 } }, /`batch.maxEvents`.*2 to 99/],
  [{ batch: { maxEvents: 2.5 } }, /`batch.maxEvents`.*2 to 99/],
  [{ effects: 'outside' }, /`batch`.*repeat.*call-a-bulk-api/],
  [{ effects: 'repeatable' }, /`batch`.*call-a-bulk-api/],
  [{ order: 'report' }, /`order` to be absent with `batch`/],
])('a definition with %j is refused', (changes, message) => {
  const options = { events: [orderPaid], effects: 'transaction', batch: { maxEvents: 99 }, ...changes }
  expect(() => defineConsumer('Totals', options as never)).toThrow(message)
})

describe('a wrong form does not start:', () => {
  it('a handler for each type, with `batch`', () => {
    const handlers = { OrderPaid: () => undefined }
    expect(() => createConsumer(defineTotals(2), handlers as never)).toThrow(
      /one function of `events` and `tx`/,
    )
  })

  it('one function, without `batch`', () => {
    expect(() => createConsumer(single, (() => undefined) as never)).toThrow(
      /needs `batch` in the definition/,
    )
  })
})

it.each([
  ['throws', (events: unknown[]) => void events.map(String)],
  ['rejects', async (events: unknown[]) => void events.map(String)],
  ['does nothing', () => undefined],
])('`recordConsumer` names the fix for a batch handler without `tx` that %s', (_, handler) => {
  expect(() => recordConsumer(defineTotals(2), handler)).toThrow('write `(events, _tx)`')
})

it('`concurrency` is refused', () => {
  expect(() => createConsumer(defineTotals(2), () => undefined, { concurrency: 5 })).toThrow(
    /`concurrency`.*`maxConcurrency`/,
  )
})

it('a batch can have events of several types', async () => {
  const events = [orderPaid, orderCancelled]
  const both = defineConsumer('Both', { events, effects: 'transaction', batch: { maxEvents: 2 } })
  const seen: unknown[] = []
  const handle: ConsumerHandlers<typeof both> = (run, _tx) => {
    for (const event of run)
      seen.push(event.eventType === 'OrderPaid' ? event.data.currency : event.data.reason)
  }
  const cancelled = orderCancelled.create({ aggregateId: 'b', data: { reason: 'late' } })
  await recordConsumer(both, () => handle).deliver(payment('a'), cancelled)
  expect(seen).toEqual(['EUR', 'late'])
})

it('a definition without `batch` has no such member', () => {
  expect(single).not.toHaveProperty('batch')
})
