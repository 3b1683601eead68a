import { describe, expect, it, vi } from 'vitest'
import { z } from 'zod'
import {
  type ConsumerHandlerOptions,
  createConsumer,
  defineConsumer,
  defineEvent,
  type EventWithoutOrder,
} from '../../lib/index.js'
import { eventBridgeEvent, recordConsumer, sqsEvent } from '../../lib/testing/index.js'
import { orderCancelled, orderPaid, payment } from '../support/events.js'
import { capturedOutput, emittedWarnings } from '../support/output.js'
import { failures, mail } from './set-up.js'

const output = capturedOutput()
emittedWarnings()

const notes = defineConsumer('notes', { events: [orderPaid, orderCancelled], effects: 'repeatable' })

/** Creates a consumer without an inbox that records its events. It throws for those that `fails` selects. */
function setUp(options: ConsumerHandlerOptions<'repeatable'> = {}, fails = (_: EventWithoutOrder) => false) {
  const handled: EventWithoutOrder[] = []
  const record = async (event: EventWithoutOrder) => {
    await Promise.resolve()
    if (fails(event)) throw new Error('the effect failed')
    handled.push(event)
  }
  const handler = createConsumer(notes, { OrderPaid: record, OrderCancelled: record }, options)
  return { handled, handler }
}

describe('reading a message', () => {
  it("accepts EventBridge's envelope, or only its detail", async () => {
    const { handled, handler } = setUp()
    const event = payment('o-1', 7)
    const envelope = eventBridgeEvent(event, { correlationId: 'chain', isReplay: true })
    expect(await handler(sqsEvent([envelope, envelope.detail]))).toEqual(failures())
    const facts = {
      eventId: event.eventId,
      eventType: 'OrderPaid',
      schemaVersion: 3,
      aggregateType: 'Order',
      aggregateId: 'o-1',
      aggregateVersion: 7,
      eventIndex: 0,
      eventCount: 1,
      occurredAt: event.occurredAt,
      correlationId: 'chain',
      context: {},
      data: event.data,
    }
    expect(handled).toEqual([
      { ...facts, isReplay: true },
      { ...facts, isReplay: false },
    ])
  })

  it('ignores `order` and `isReplay` in the metadata, because the consumer sets them', async () => {
    // With `order: 'report'`, the handler may read `order`. Only a version gives it a value.
    const search = defineConsumer('Search', { events: [orderPaid], effects: 'transaction', order: 'report' })
    const OrderPaid = vi.fn()
    await recordConsumer(search, { OrderPaid }).handler(
      sqsEvent([detailWith({ order: 'next', isReplay: true })]),
    )
    const [event] = OrderPaid.mock.calls[0] ?? []
    expect([event.order, event.isReplay]).toEqual([undefined, false])
  })

  it("calls the handler for the event's type", async () => {
    const [paid, cancelled] = [vi.fn(), vi.fn()]
    const handler = createConsumer(notes, { OrderPaid: paid, OrderCancelled: cancelled })
    const event = orderCancelled.create({ aggregateId: 'o-1', data: { reason: 'late' } })
    await handler(sqsEvent([eventBridgeEvent(event)]))
    expect([paid, cancelled].map(({ mock }) => mock.calls.length)).toEqual([0, 1])
  })

  it.each<[string, unknown]>([
    ['a body that is not JSON', '{'],
    ['a body that is not an object', '[]'],
    ['another service’s event', { 'detail-type': 'Object Created', detail: { bucket: 'b' } }],
    ['a detail without metadata', { data: {} }],
    ['metadata without an event ID', without('eventId')],
    ['a `schemaVersion` that is not a number', detailWith({ schemaVersion: '1' })],
    ['a negative `eventIndex`', detailWith({ eventIndex: -1 })],
    ['an `eventIndex` beyond `eventCount`', detailWith({ eventIndex: 1 })],
    ['an event ID that is too long for a key', detailWith({ eventId: 'x'.repeat(513) })],
    ['a context value that is not a string', detailWith({ context: { tenant: 1 } })],
    ["an aggregate type that differs from the definition's", detailWith({ aggregateType: 'Invoice' })],
    ['data that does not fit the schema', { ...detail(), data: { cents: 'SECRET' } }],
  ])('fails %s, without logging its data', async (_, body) => {
    const { handled, handler } = setUp()
    expect(await handler(sqsEvent([body, eventBridgeEvent(payment('o-2'))]))).toEqual(failures(0))
    expect(handled).toHaveLength(1)
    expect(output()).toContain('INVALID_EVENT')
    expect(output()).not.toContain('SECRET')
  })

  it('explains the fix if the event came through SNS or Pipes', async () => {
    const { handler } = setUp()
    const envelope = eventBridgeEvent(payment('a'))
    const notification = { Type: 'Notification', TopicArn: 'topic', Message: JSON.stringify(envelope) }
    expect(await handler(sqsEvent([notification]))).toEqual(failures(0))
    expect(output()).toContain('turn on raw message delivery')
    await expect(handler(sqsEvent([envelope]).Records)).rejects.toThrow('EventBridge Pipes')
  })

  it("fails an unknown type by default, ignores it with `onUnknown`, and handles it with '*'", async () => {
    const body = detailWith({ eventType: 'OrderShipped' })
    const strict = setUp()
    expect(await strict.handler(sqsEvent([body]))).toEqual(failures(0))
    expect(output()).toContain('UNKNOWN_EVENT')
    const ignoring = setUp({ onUnknown: 'ignore' })
    expect(await ignoring.handler(sqsEvent([body]))).toEqual(failures())
    expect(ignoring.handled).toEqual([])
    const seen: EventWithoutOrder[] = []
    const withHandler = createConsumer(defineConsumer('Audit', { allEvents: true, effects: 'repeatable' }), {
      '*': (event) => void seen.push(event),
    })
    expect(await withHandler(sqsEvent([body]))).toEqual(failures())
    expect(seen).toMatchObject([{ eventType: 'OrderShipped', data: body.data, context: {} }])
  })

  it("skips replays with `onReplay: 'ignore'`", async () => {
    const replayed = eventBridgeEvent(payment('o-1'), { isReplay: true })
    const native = { ...eventBridgeEvent(payment('o-1')), 'replay-name': 'again' }
    const { handled, handler } = setUp({ onReplay: 'ignore' })
    expect(await handler(sqsEvent([replayed, native]))).toEqual(failures())
    expect(handled).toEqual([])
  })
})

describe('a consumer handles the event', () => {
  const batch = () => sqsEvent([eventBridgeEvent(payment('o-1'))])
  const parsed = { Records: batch().Records.map((record) => ({ ...record, body: JSON.parse(record.body) })) }

  it.each([
    ['when a middleware has parsed the body', parsed, undefined],
    ['with `{}` as the context', batch(), {}],
  ])('%s', async (_, event, context) => {
    const handle = vi.fn()
    const handler = createConsumer(mail, { OrderPaid: handle })
    expect(await handler(event, context as never)).toEqual({ batchItemFailures: [] })
    expect(handle).toHaveBeenCalledOnce()
  })
})

describe('schema versions', () => {
  it('upgrades old data one version at a time', async () => {
    const { handled, handler } = setUp()
    const v1 = { ...detail(), data: { amount: 12 } }
    v1.metadata['schemaVersion'] = 1
    const v2 = { ...detail(), data: { cents: 5 } }
    v2.metadata['schemaVersion'] = 2
    expect(await handler(sqsEvent([v1, v2]))).toEqual(failures())
    expect(handled.map(({ schemaVersion, data }) => [schemaVersion, data])).toEqual([
      [1, { cents: 1200, currency: 'EUR' }],
      [2, { cents: 5, currency: 'EUR' }],
    ])
  })

  it('refuses a newer version, and an older one without `upcast`', async () => {
    const { handler } = setUp()
    const newer = detail()
    newer.metadata['schemaVersion'] = 4
    const older = {
      ...eventBridgeEvent(orderCancelled.create({ aggregateId: 'o', data: { reason: 'r' } })).detail,
    }
    const laterCancelled = createConsumer(
      defineConsumer('Later', { events: [{ ...orderCancelled, version: 2 }], effects: 'repeatable' }),
      { OrderCancelled: () => undefined },
    )
    expect(await handler(sqsEvent([newer]))).toEqual(failures(0))
    expect(await laterCancelled(sqsEvent([older]))).toEqual(failures(0))
    expect(output().match(/UNSUPPORTED_VERSION/g)).toHaveLength(2)
  })
})

describe('handling a batch', () => {
  const events = ['a', 'b', 'c', 'd'].map((id) => payment(id))
  const failsAtB = ({ aggregateId }: EventWithoutOrder) => aggregateId === 'b'

  it('reports only the message that failed', async () => {
    const { handled, handler } = setUp({}, failsAtB)
    expect(await handler(sqsEvent(events.map((event) => eventBridgeEvent(event))))).toEqual(failures(1))
    expect(new Set(handled.map(({ aggregateId }) => aggregateId))).toEqual(new Set(['a', 'c', 'd']))
  })

  it('stops a FIFO group at its first failure, and returns the rest to the queue', async () => {
    const { handled, handler } = setUp({}, failsAtB)
    const batch = sqsEvent(
      events.map((event) => eventBridgeEvent(event).detail),
      { queueName: 'orders.fifo' },
    )
    expect(await handler(batch)).toEqual(failures(1, 2, 3))
    expect(handled.map(({ aggregateId }) => aggregateId)).toEqual(['a'])
  })

  it('continues with the other FIFO groups after a failure', async () => {
    const { handled, handler } = setUp({}, failsAtB)
    const more = [...events, payment('b', 2)]
    const batch = sqsEvent(
      more.map((event) => eventBridgeEvent(event).detail),
      { queueName: 'orders.fifo', messageGroupIds: more.map(({ aggregateId }) => aggregateId) },
    )
    expect(await handler(batch)).toEqual(failures(1, 4))
    expect(new Set(handled.map(({ aggregateId }) => aggregateId))).toEqual(new Set(['a', 'c', 'd']))
  })

  it('responds before the timeout if a handler hangs, and does not fail the finished messages', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    const handler = createConsumer(mail, {
      OrderPaid: ({ aggregateId }) => (aggregateId === 'b' ? new Promise(() => undefined) : undefined),
    })
    const response = handler(sqsEvent([...events, payment('b')].map((event) => eventBridgeEvent(event))), {
      getRemainingTimeInMillis: () => 10_000,
    })
    await vi.advanceTimersByTimeAsync(9_000)
    // The second event of aggregate `b` waits behind the one that hangs.
    await vi.advanceTimersByTimeAsync(9_000)
    expect(await response).toEqual(failures(1, 4))
    vi.useRealTimers()
  })

  it('returns the messages to the queue if no time is left', async () => {
    const { handled, handler } = setUp()
    const context = { getRemainingTimeInMillis: () => 0 }
    expect(await handler(sqsEvent([eventBridgeEvent(payment('a'))]), context)).toEqual(failures(0))
    expect(handled).toEqual([])
    expect(output()).toContain('OutOfTime')
  })

  it("handles each aggregate's events one at a time, sorted by version", async () => {
    const history = [3, 1, 2].map((version) => payment('a', version))
    const others = [2, 1].map((version) => payment('b', version))
    const running = new Map<string, number>()
    const handled: string[] = []
    const handler = createConsumer(mail, {
      OrderPaid: async ({ aggregateId, aggregateVersion }) => {
        running.set(aggregateId, (running.get(aggregateId) ?? 0) + 1)
        expect(running.get(aggregateId)).toBe(1)
        await new Promise(setImmediate)
        running.set(aggregateId, 0)
        handled.push(`${aggregateId}${aggregateVersion}`)
      },
    })
    const bodies = [...history, ...others].map((event) => eventBridgeEvent(event))
    expect(await handler(sqsEvent(bodies))).toEqual(failures())
    expect(handled.filter((name) => name.startsWith('a'))).toEqual(['a1', 'a2', 'a3'])
    expect(handled.filter((name) => name.startsWith('b'))).toEqual(['b1', 'b2'])
  })
})

describe('failures', () => {
  it('throws if EventBridge invoked the function directly, so that Lambda retries', async () => {
    const { handler } = setUp({}, () => true)
    const thrown = await handler(eventBridgeEvent(payment('a'))).catch((error: unknown) => error)
    // Lambda logs the thrown error, and a handler's message could contain event data.
    expect(thrown).toMatchObject({ name: 'Error', cause: { message: 'the effect failed' } })
    expect(String(thrown)).not.toContain('the effect failed')
    await expect(handler({ hello: 'SECRET' })).rejects.toMatchObject({ code: 'INVALID_EVENT' })
  })

  it('throws if the records come from another service than SQS', async () => {
    const { handler } = setUp()
    const stream = { Records: [{ eventID: '1', eventSource: 'aws:dynamodb', dynamodb: {} }] }
    await expect(handler(stream)).rejects.toMatchObject({
      code: 'INVALID_EVENT',
      details: { path: 'Records' },
    })
  })

  it("logs no key of invalid data, because a record's keys are data too", async () => {
    const shares = defineEvent('Shared', {
      version: 1,
      aggregateType: 'Order',
      schema: z.object({ shares: z.record(z.string(), z.number()) }),
    })
    const made = shares.create({ aggregateId: 'a', data: { shares: { 'SECRET@example.com': 1 } } })
    const { metadata } = eventBridgeEvent(made).detail
    const handler = createConsumer(defineConsumer('Shares', { events: [shares], effects: 'repeatable' }), {
      Shared: () => undefined,
    })
    const body = { metadata, data: { shares: { 'SECRET@example.com': 'x' } } }
    expect(await handler(sqsEvent([body]))).toEqual(failures(0))
    expect(output()).toContain('INVALID_EVENT')
    expect(output()).not.toContain('SECRET')
  })

  it('logs a rejected `onError` without its message, and still responds', async () => {
    const { handler } = setUp({ onError: () => Promise.reject(new Error('SECRET')) }, () => true)
    expect(await handler(sqsEvent([eventBridgeEvent(payment('a'))]))).toEqual(failures(0))
    await Promise.resolve()
    expect(output()).toContain("The consumer's `onError` threw an error")
    expect(output()).not.toContain('SECRET')
  })

  it("logs only the error's name with `logErrorMessages: false`, and passes the error to `onError`", async () => {
    const reported: unknown[] = []
    const onError = (error: unknown, event: EventWithoutOrder | undefined) => {
      reported.push([error, event?.aggregateId])
      throw new Error('and this one throws, too')
    }
    const failing = createConsumer(
      mail,
      { OrderPaid: () => Promise.reject(new RangeError('SECRET 4711')) },
      { onError, logErrorMessages: false },
    )
    const batch = sqsEvent([eventBridgeEvent(payment('a')), 'x'])
    expect(await failing(batch)).toEqual(failures(0, 1))
    expect(reported).toEqual(
      [
        [expect.any(RangeError), 'a'],
        [expect.objectContaining({ code: 'INVALID_EVENT' }), undefined],
      ].toReversed(),
    )
    expect(output()).toContain('RangeError')
    expect(output()).not.toContain('pass `onError`')
    expect(output()).not.toContain('SECRET')
  })
})

it('a consumer writes its metrics under its name, in the embedded metric format', async () => {
  const { handler } = setUp({}, ({ aggregateId }) => aggregateId === 'b')
  await handler(sqsEvent([payment('a'), payment('b')].map((event) => eventBridgeEvent(event))))
  const metrics = output()
    .split('\n')
    .filter((line) => line.includes('_aws'))
    .map((line) => JSON.parse(line))
  expect(metrics).toMatchObject([{ service: 'notes', EventsHandled: 1, MessagesFailed: 1 }])
})

type Detail = { metadata: Record<string, unknown>; data: unknown }

function detail(): Detail {
  return structuredClone(eventBridgeEvent(payment('o-1')).detail) as Detail
}

function without(name: string): Detail {
  const { metadata, data } = detail()
  delete metadata[name]
  return { metadata, data }
}

function detailWith(members: Record<string, unknown>): Detail {
  const { metadata, data } = detail()
  return { metadata: { ...metadata, ...members }, data }
}
