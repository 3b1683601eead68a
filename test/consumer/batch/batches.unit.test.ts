import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it, vi } from 'vitest'
import { Retries } from '../../../lib/consumer/settle/retries.js'
import { deliveryOf, OutboxError, PermanentError, RetryLaterError } from '../../../lib/index.js'
import { eventBridgeEvent, recordConsumer, sqsEvent } from '../../../lib/testing/index.js'
import { payment } from '../../support/events.js'
import { FakeClock } from '../../support/fake-clock.js'
import { canceled } from '../../support/mocked-outbox.js'
import { failures } from '../set-up.js'
import { add, batchOf, defineTotals, type Handler, payments, setUp } from './set-up.js'

const failFor =
  (id: string, error: unknown): Handler =>
  (events) => {
    if (events.some(({ aggregateId }) => aggregateId === id)) throw error
  }

describe('a batch', () => {
  it('commits consecutive runs of up to `maxEvents`, each with one write', async () => {
    const { deliver, runs, writes } = setUp(undefined, 3)
    await deliver(...payments('abcdefg'))
    expect(runs).toEqual(['abc', 'def', 'g'])
    expect(writes).toMatchObject([3, 3, 1].map((count) => ({ Update: add(count) })))
  })

  it('leaves out events that are handled already, and copies within the batch', async () => {
    const { deliver, runs } = setUp()
    const events = payments('abc')
    await deliver(...events.slice(1, 2))
    await deliver(...events, ...events)
    await deliver(...events)
    expect(runs).toEqual(['b', 'ac'])
  })

  it("has an aggregate's events by version, and otherwise as they arrived, even if the first joins last", async () => {
    const seen: string[] = []
    const events = [payment('a', 2), payment('b'), payment('a', 1), payment('b'), payment('b')]
    const { Records } = batchOf(events)
    // A redelivered message reads its retry state before it joins.
    Object.assign(Records[1]?.attributes ?? {}, { ApproximateReceiveCount: '2' })
    await setUp((run) => seen.push(...run.map(({ eventId }) => eventId)), 20).handler({ Records })
    expect(seen).toEqual([2, 0, 1, 3, 4].map((index) => events[index]?.eventId))
  })

  it('goes on without a message that is not an event', async () => {
    const { handler, runs, deadLetters } = setUp()
    const bodies = payments('ab').map((event) => eventBridgeEvent(event))
    await handler(sqsEvent(['no JSON', ...bodies]))
    expect([runs, deadLetters.length]).toEqual([['ab'], 1])
  })

  it('does not wait while SQS is slow to take the dead letter of such a message', async () => {
    const { handler, runs } = setUp()
    vi.spyOn(Retries.prototype, 'fail').mockImplementationOnce(async () => {
      await vi.waitUntil(() => runs.length > 0)
      return 'dead'
    })
    const bodies = payments('ab').map((event) => eventBridgeEvent(event))
    expect(await handler(sqsEvent(['no JSON', ...bodies]))).toEqual(failures())
  })

  it('gives each event its own delivery, and gives each run the events as they were published', async () => {
    const seen: unknown[] = []
    const { handler } = setUp((events) => {
      for (const event of events) seen.push([event.data.currency, deliveryOf(event).attempt])
      for (const event of events) event.data.currency = 'changed'
      if (events.splice(0).length > 1) throw new Error('Split')
    })
    await handler(batchOf(payments('ab'), 2))
    expect(seen).toEqual(Array(4).fill(['EUR', 2]))
  })

  it('has one event if EventBridge invokes the function', async () => {
    const { handler, runs } = setUp()
    await handler(eventBridgeEvent(payment('a')))
    expect(runs).toEqual(['a'])
  })

  it('is refused from a FIFO queue', async () => {
    const batch = sqsEvent([eventBridgeEvent(payment('a'))], {
      queueName: 'queue.fifo',
      messageGroupIds: ['a'],
    })
    await expect(setUp().handler(batch)).rejects.toThrow(/`batch`.*standard queue/)
  })
})

describe('a failed run', () => {
  it('is split in halves until the error belongs to one event', async () => {
    const error = new Error('Poison')
    const { handler, runs, errors } = setUp(failFor('c', error))
    expect(await handler(batchOf(payments('abcdefgh')))).toEqual(failures(2))
    expect(runs).toEqual(['abcdefgh', 'abcd', 'ab', 'cd', 'c', 'd', 'efgh'])
    expect(errors).toEqual({ c: error })
  })

  it.each([
    [new PermanentError('Bad', { cause: canceled('ThrottlingError') }), { deadLetters: 1, retries: 0 }],
    [new RetryLaterError('Throttled', { seconds: 600 }), { deadLetters: 0, retries: 1 }],
  ])('lets a %s count only for its own event', async (error, expected) => {
    const { handler, deadLetters, retries, errors } = setUp(failFor('b', error))
    await handler(batchOf(payments('abcd')))
    expect({ deadLetters: deadLetters.length, retries: retries.length }).toEqual(expected)
    expect(errors).toEqual({ b: error })
  })

  it.each([
    ['has a name like throttling', { name: 'TenantThrottledError' }],
    ["is a service's answer to the SDK's second try", { $metadata: { httpStatusCode: 404, attempts: 2 } }],
  ])("is split if one event's error only %s", async (_, members) => {
    const { handler } = setUp(failFor('b', Object.assign(new Error('Own'), members)))
    expect(await handler(batchOf(payments('abcd')))).toEqual(failures(1))
  })

  it('makes no dead letter of an event that has waited too long, until that event has run alone', async () => {
    const lastTries = new Set<unknown>()
    const { handler, runs, deadLetters } = setUp((events, tx) => {
      for (const event of events) lastTries.add(deliveryOf(event).isLastTry)
      failFor('b', canceled('ThrottlingError'))(events, tx)
    })
    const bodies = payments('abc').map((event) => eventBridgeEvent(event))
    const sentAt = new Date(Date.now() - 8 * 86_400_000)
    expect(await handler(sqsEvent(bodies, { sentAt }))).toEqual(failures(0, 1, 2))
    expect([runs, deadLetters, [...lastTries]]).toEqual([['abc'], [], [false]])
    await handler(sqsEvent(bodies, { sentAt, attempt: 2 }))
    expect([runs.slice(1), deadLetters.length]).toEqual([['a', 'b', 'c'], 1])
  })

  it('is not split again if its other events were duplicates', async () => {
    const { deliver, runs } = setUp(failFor('b', new Error('Poison')))
    const events = payments('ab')
    await deliver(...events.slice(0, 1))
    await expect(deliver(...events)).rejects.toThrow('Poison')
    expect(runs).toEqual(['a', 'b'])
  })

  it('is split after a failed condition, which does not indicate a bug', async () => {
    const { deliver, failNext, runs } = setUp()
    failNext(canceled('None', 'None', 'ConditionalCheckFailed'))
    await deliver(...payments('ab'))
    expect(runs).toEqual(['ab', 'a', 'b'])
  })

  const named = (name: string, more = {}) => Object.assign(new Error(name), { name, ...more })

  it.each([
    ['throttling', named('ThrottlingException', { $metadata: { httpStatusCode: 400 } })],
    ["another service's throttling", named('ThrottledException')],
    ['too many requests', named('TooManyRequestsException', { $metadata: { httpStatusCode: 429 } })],
    ['a server error', named('InternalServerError', { $metadata: { httpStatusCode: 500 } })],
    ['a lost connection', named('Error', { $metadata: { attempts: 3 } })],
    ['a throttled read', canceled('ThrottlingError')],
    ['a conflict', new OutboxError('CONFLICT', 'Busy')],
  ])('comes again as a whole after %s', async (_, error) => {
    const { handler, runs } = setUp(failFor('a', error))
    expect(await handler(batchOf(payments('abc')))).toEqual(failures(0, 1, 2))
    expect(runs).toEqual(['abc'])
  })

  it('runs again as a whole after a conflict on an item that it has read, as often as `attempts` allows', async () => {
    const sizes: number[] = []
    const { handler, failNext } = recordConsumer(
      defineTotals(8),
      async (events, tx) => {
        sizes.push(events.length)
        await tx.get({ Key: add(0).Key })
        tx.update(add(events.length))
      },
      { attempts: 3, clock: new FakeClock() },
    )
    for (let run = 0; run < 3; run++)
      failNext(canceled('None', 'None', { Code: 'ConditionalCheckFailed', Item: {} }))
    expect(await handler(batchOf(payments('ab')))).toEqual(failures(0, 1))
    expect(sizes).toEqual([2, 2, 2])
  })

  it('makes no dead letter if its handler answers the end of the time with a `PermanentError`', async () => {
    const { handler, deadLetters } = setUp(async ([first]) => {
      if (first) await once(deliveryOf(first).signal, 'abort')
      throw new PermanentError('Aborted')
    })
    const response = await handler(batchOf(payments('abcd')), { getRemainingTimeInMillis: () => 600 })
    expect([response, deadLetters]).toEqual([failures(0, 1, 2, 3), []])
  })

  it('makes a dead letter at once of an old event that throws a `PermanentError` alone', async () => {
    const { handler, deadLetters } = setUp(failFor('b', new PermanentError('Bad')))
    const bodies = payments('abc').map((event) => eventBridgeEvent(event))
    await handler(sqsEvent(bodies, { sentAt: new Date(Date.now() - 8 * 86_400_000) }))
    expect(deadLetters).toHaveLength(1)
  })

  it('starts no further run once the time is up', async () => {
    const { handler, runs, writes } = setUp(async ([first]) => {
      if (first) await sleep(60_000, undefined, deliveryOf(first))
    }, 2)
    expect(await handler(batchOf(payments('abcd')), { getRemainingTimeInMillis: () => 600 })).toEqual(
      failures(0, 1, 2, 3),
    )
    await sleep(20)
    expect([runs, writes]).toEqual([['ab'], []])
  })
})

describe('a bug that splitting would hide', () => {
  it('makes `deliver` reject with the error of the smallest run that failed', async () => {
    const { deliver } = setUp((events, tx) => {
      for (const _ of events.slice(1)) tx.update(add(1))
    })
    await expect(deliver(...payments('abcd'))).rejects.toThrow(
      /A run of 2 events failed.*write each item once.*same item/,
    )
  })

  it('names `maxEvents` if the transaction was too large', async () => {
    const { deliver } = setUp((events, tx) => {
      for (const { eventId } of events) tx.put({ Item: { pk: eventId, sk: '-' } })
    }, 60)
    await expect(deliver(...payments('x'.repeat(60)))).rejects.toThrow('lower `batch.maxEvents`')
  })
})

describe('a redelivery', () => {
  it.each([
    [1, [8, 8]],
    [2, [4, 8, 4]],
    [3, [2, 4, 8, 2]],
    [30, [1, 2, 4, 8, 1]],
  ])('at receive %i starts with a smaller run, and doubles it after each commit', async (attempt, sizes) => {
    const { handler, runs } = setUp()
    await handler(batchOf(payments('abcdefghijklmnop'), attempt))
    expect(runs.map(({ length }) => length)).toEqual(sizes)
  })

  it('keeps its runs small while none commits', async () => {
    const { handler, runs } = setUp(vi.fn().mockRejectedValue(canceled('ThrottlingError')))
    await handler(batchOf(payments('abcde'), 3))
    expect(runs).toEqual(['ab', 'cd', 'e'])
  })

  it('limits only the run that the redelivered event joins', async () => {
    const { handler, runs } = setUp(vi.fn().mockRejectedValue(canceled('ThrottlingError')))
    const { Records } = batchOf(payments('abcdefg'))
    Object.assign(Records[3]?.attributes ?? {}, { ApproximateReceiveCount: '4' })
    await handler({ Records })
    expect(runs).toEqual(['abc', 'd', 'efg'])
  })

  it('runs alone after `giveUpAfter`, so that no other event becomes a dead letter with it', async () => {
    const { handler, runs, deadLetters } = setUp(failFor('b', canceled('ThrottlingError')))
    const bodies = payments('abc').map((event) => eventBridgeEvent(event))
    await handler(sqsEvent(bodies, { attempt: 2, sentAt: new Date(Date.now() - 2 * 86_400_000) }))
    expect([runs, deadLetters.length]).toEqual([['a', 'b', 'c'], 1])
  })
})
