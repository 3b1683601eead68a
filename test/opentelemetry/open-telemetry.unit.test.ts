import { ROOT_CONTEXT, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api'
import { W3CTraceContextPropagator } from '@opentelemetry/core'
import { AlwaysOffSampler, NoopSpanProcessor } from '@opentelemetry/sdk-trace'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import {
  createConsumerWithoutInbox,
  defineConsumer,
  type EventWithoutOrder,
  type HandlerResult,
  PermanentError,
} from '../../lib/index.js'
import { type OpenTelemetryOptions, openTelemetry } from '../../lib/opentelemetry/index.js'
import { eventBridgeEvent, recordConsumer, recordOutbox, sqsEvent } from '../../lib/testing/index.js'
import { orderMoved, thingHappened } from '../support/events.js'
import { inSpan, type Sdk, startSdk } from '../support/opentelemetry.js'
import { capturedOutput } from '../support/output.js'

capturedOutput()
let sdk: Sdk
beforeEach(() => {
  sdk = startSdk()
})
afterEach(() => {
  sdk.stop()
  vi.useRealTimers()
})

function restartSdk(config: Parameters<typeof startSdk>[0]): void {
  sdk.stop()
  sdk = startSdk(config)
}

const WRITER = { traceId: '0af7651916cd43dd8448eb211c80319c', spanId: 'b7ad6b7169203331' }
const TRACEPARENT = `00-${WRITER.traceId}-${WRITER.spanId}-01`
const thing = (input: object = { traceparent: TRACEPARENT }) =>
  thingHappened.create({ aggregateId: 'private-id', data: { text: 'private text' }, ...input })
const outcomes = () => sdk.spans().map(({ attributes }) => attributes['outbox.outcome'])

const shipping = defineConsumer('Shipping', { events: [thingHappened], effects: 'transaction' })
const cache = defineConsumer('Cache', { events: [thingHappened], effects: 'repeatable' })
const handlers = { ThingHappened: () => {} }

function consumer(
  handler: (event: EventWithoutOrder) => HandlerResult = () => {},
  options?: OpenTelemetryOptions,
) {
  return recordConsumer(shipping, { ThingHappened: handler }, { tracing: openTelemetry(options) })
}

describe('a writer', () => {
  const traceparents = ({ events }: Pick<ReturnType<typeof recordOutbox>, 'events'>) =>
    events.map(({ metadata }) => metadata['traceparent'])

  it('writes the active span as the W3C propagator reads it, unless `create` has a `traceparent`', async () => {
    const recorded = recordOutbox({ tracing: openTelemetry() })
    const request = await inSpan(() => recorded.outbox.transact((tx) => tx.publish(thing({}), thing())))
    const [taken, own] = traceparents(recorded)
    const getter = { keys: () => [], get: (_: unknown, key: string) => ({ traceparent: String(taken) })[key] }
    const extracted = new W3CTraceContextPropagator().extract(ROOT_CONTEXT, {}, getter)
    expect(trace.getSpanContext(extracted)).toMatchObject({ ...request, traceFlags: 1 })
    expect(own).toBe(TRACEPARENT)
  })

  it('passes on that a trace is not sampled', async () => {
    restartSdk({ sampler: new AlwaysOffSampler() })
    const recorded = recordOutbox({ tracing: openTelemetry() })
    const { traceId, spanId } = await inSpan(() => recorded.outbox.transact((tx) => tx.publish(thing({}))))
    expect(traceparents(recorded)).toEqual([`00-${traceId}-${spanId}-00`])
  })

  it('writes no trace outside a span, or without the option', async () => {
    const [traced, plain] = [recordOutbox({ tracing: openTelemetry() }), recordOutbox()]
    await traced.outbox.transact((tx) => tx.publish(thing({})))
    await inSpan(() => plain.outbox.transact((tx) => tx.publish(thing({}))))
    expect([traced, plain].flatMap(traceparents)).toEqual([undefined, undefined])
  })

  const publishing = () =>
    recordConsumer(
      shipping,
      () => ({ ThingHappened: ({ aggregateId }, tx) => tx.publish(thing({ aggregateId })) }),
      { tracing: openTelemetry() },
    )

  it("in a handler writes the span of that handler's message, while a batch runs in parallel", async () => {
    const { handler, events } = publishing()
    const consumed = ['a', 'b', 'c'].map((aggregateId) => thing({ aggregateId, traceparent: TRACEPARENT }))
    await handler(sqsEvent(consumed.map((event) => eventBridgeEvent(event))))
    const expected = sdk.spans().map((span) => {
      const { traceId, spanId } = span.spanContext()
      return [span.attributes['outbox.event.id'], `00-${traceId}-${spanId}-01`]
    })
    expect(expected).toHaveLength(3)
    expect(events.map(({ metadata }) => [metadata['causationId'], metadata['traceparent']]).sort()).toEqual(
      expected.sort(),
    )
  })

  it("in a handler still passes on the consumed event's trace if no SDK is registered", async () => {
    sdk.stop()
    const recorded = publishing()
    await recorded.deliver(thing())
    expect(traceparents(recorded)).toEqual([TRACEPARENT])
  })
})

describe("a message's span", () => {
  it("is a child of the invocation, links to the writer, and is the handler's active span", async () => {
    const event = thing({ traceparent: TRACEPARENT, correlationId: 'chain', context: { tenant: 'private' } })
    let active: unknown
    const { handler } = consumer(() => {
      active = trace.getActiveSpan()
    })
    const invocation = await inSpan(() =>
      handler(sqsEvent([eventBridgeEvent(event)], { queueName: 'shipping', attempt: 2 })),
    )
    const [span] = sdk.spans()
    expect(sdk.spans()).toMatchObject([
      {
        name: 'process shipping',
        kind: SpanKind.CONSUMER,
        parentSpanContext: invocation,
        links: [{ context: { ...WRITER, traceFlags: 1, isRemote: true } }],
        status: { code: SpanStatusCode.UNSET },
      },
    ])
    expect(span?.attributes).toEqual({
      'messaging.system': 'aws_sqs',
      'messaging.operation.name': 'process',
      'messaging.operation.type': 'process',
      'messaging.destination.name': 'shipping',
      'messaging.message.id': 'message-0',
      'messaging.message.conversation_id': 'chain',
      'outbox.event.id': event.eventId,
      'outbox.event.type': 'ThingHappened',
      'outbox.aggregate.type': 'Thing',
      'outbox.replay': false,
      'outbox.attempt': 2,
      'outbox.outcome': 'handled',
    })
    expect(active).toBe(span)
  })

  it('with `continueTrace` is a child of the writer and links to the invocation, except for a replay', async () => {
    const { handler } = consumer(undefined, { continueTrace: true })
    const bodies = [eventBridgeEvent(thing()), { ...eventBridgeEvent(thing()), 'replay-name': 'again' }]
    const invocation = await inSpan(() => handler(sqsEvent(bodies)))
    expect(sdk.spans()).toMatchObject([
      { parentSpanContext: WRITER, links: [{ context: WRITER }, { context: invocation }] },
      { parentSpanContext: invocation, links: [{ context: WRITER }], attributes: { 'outbox.replay': true } },
    ])
  })

  it.each([undefined, 'nonsense'])('has no link if the `traceparent` is %s', async (traceparent) => {
    const { metadata, data } = eventBridgeEvent(thing()).detail as { metadata: object; data: unknown }
    await consumer(undefined, { continueTrace: true }).handler(
      sqsEvent([{ metadata: { ...metadata, traceparent }, data }]),
    )
    expect(sdk.spans()).toMatchObject([{ links: [], attributes: { 'outbox.outcome': 'handled' } }])
  })

  it('shows duplicates, held and ignored events, and none of them is an error', async () => {
    const event = thing()
    await consumer().deliver(event, event)
    const tracing = openTelemetry()
    const ordered = defineConsumer('History', {
      events: [thingHappened],
      effects: 'transaction',
      order: 'fromFirst',
    })
    await recordConsumer(ordered, handlers, { tracing }).deliver(thing({ aggregateVersion: 2 }))
    await recordConsumer(cache, handlers, { tracing, onUnknown: 'ignore' }).deliver(
      orderMoved.create({ aggregateId: 'o', data: { to: 'x' } }),
    )
    expect(outcomes()).toEqual(['handled', 'duplicate', 'held', 'ignored'])
    expect(sdk.spans().filter(({ status }) => status.code !== SpanStatusCode.UNSET)).toEqual([])
  })

  const FAILURES = [
    ['a thrown error', new TypeError('private text'), eventBridgeEvent(thing()), 'failed', 'TypeError'],
    ['a thrown text', 'private text', eventBridgeEvent(thing()), 'failed', expect.any(String)],
    ['a permanent error', new PermanentError('Rejected'), eventBridgeEvent(thing()), 'failed', 'Rejected'],
    ['a body that is not an event', undefined, { text: 'private text' }, 'refused', 'INVALID_EVENT'],
    [
      'an unknown type',
      undefined,
      eventBridgeEvent(orderMoved.create({ aggregateId: 'private-id', data: { to: 'private text' } })),
      'refused',
      'UNKNOWN_EVENT',
    ],
  ] as const

  it.each(FAILURES)(
    'records only the error type for %s, with and without a queue',
    async (_, error, body, outcome, type) => {
      const handler = createConsumerWithoutInbox(
        cache,
        { ThingHappened: () => Promise.reject(error) },
        { tracing: openTelemetry() },
      )
      expect((await handler(sqsEvent([body]))).batchItemFailures).toHaveLength(1)
      await expect(handler(body)).rejects.toThrow()
      const failed = { 'outbox.outcome': outcome, 'error.type': type }
      expect(sdk.spans()).toMatchObject([
        { name: 'process queue', attributes: failed },
        { name: 'process', attributes: { ...failed, 'messaging.system': 'aws.eventbridge' } },
      ])
      for (const { attributes, status, events } of sdk.spans()) {
        expect({ status, events }).toEqual({ status: { code: SpanStatusCode.ERROR }, events: [] })
        expect(JSON.stringify(attributes)).not.toContain('private')
      }
    },
  )

  it('includes the commit, and fails with it', async () => {
    const { deliver, failNext } = consumer()
    failNext(new RangeError('down'))
    await expect(deliver(thing())).rejects.toThrow('down')
    expect(sdk.spans()).toMatchObject([{ attributes: { 'error.type': 'RangeError' } }])
  })

  it('ends before the function times out, even if the handler never does', async () => {
    vi.useFakeTimers()
    const end = Date.now() + 6_000
    const { handler } = consumer(() => new Promise(() => {}))
    const response = handler(sqsEvent([thing(), thing()].map((event) => eventBridgeEvent(event))), {
      getRemainingTimeInMillis: () => end - Date.now(),
    })
    await vi.advanceTimersByTimeAsync(5_500)
    expect((await response).batchItemFailures).toHaveLength(2)
    expect(outcomes()).toEqual(['failed', 'not_started'])
    expect(sdk.spans().map(({ attributes }) => attributes['error.type'])).toEqual(['OutOfTime', undefined])
  })

  it.each(['onStart', 'onEnd'])('cannot fail the event if a span processor throws in `%s`', async (hook) => {
    const broken = vi.fn(() => {
      throw new Error('broken')
    })
    restartSdk({ spanProcessors: [Object.assign(new NoopSpanProcessor(), { [hook]: broken })] })
    const handled = vi.fn()
    const response = await consumer(handled).handler(sqsEvent([eventBridgeEvent(thing())]))
    expect(response).toEqual({ batchItemFailures: [] })
    expect([handled, broken].map(({ mock }) => mock.calls.length)).toEqual([1, 1])
  })
})

it('a wrong option gets an error that names it', () => {
  const tracing = openTelemetry as never
  expect(() => recordOutbox({ tracing })).toThrow('`tracing` to be what `openTelemetry()` returns')
  expect(() => recordConsumer(cache, handlers, { tracing })).toThrow('and call it')
  expect(() => openTelemetry(true as never)).toThrow('`options` to be an object')
  expect(() => openTelemetry({ parent: true } as never)).toThrow('`parent` to be absent')
  expect(() => openTelemetry({ continueTrace: 'yes' } as never)).toThrow(
    '`continueTrace` to be true or false',
  )
})
