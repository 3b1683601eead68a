import { describe, expect, it, onTestFinished } from 'vitest'
import {
  type ConsumedEvent,
  defineConsumer,
  hmacContextSigner,
  type OutboxEvent,
  type Transaction,
} from '../../../lib/index.js'
import { openTelemetry } from '../../../lib/opentelemetry/index.js'
import { type RecordDefinitionOptions, recordConsumer, recordOutbox } from '../../../lib/testing/index.js'
import { orderPaid, thingHappened } from '../../support/events.js'
import { startSdk } from '../../support/opentelemetry.js'
import { defineTotals, payments } from './set-up.js'

type Cause = Pick<ConsumedEvent, 'eventId'> | null | undefined

const answer = (cause: Cause): OutboxEvent =>
  thingHappened.create({ aggregateId: 'x', data: { text: '' }, cause })
const single = defineConsumer('Single', { events: [orderPaid], effects: 'transaction' })
const SIGNED = { contextKeys: ['tenant'], contextSigner: hmacContextSigner('k'.repeat(32)) }

/** Two requests of two tenants, each with a trace of its own. */
async function writeOrders() {
  const { outbox, events } = recordOutbox(SIGNED)
  for (const digit of ['1', '2']) {
    const traceparent = `00-${digit.repeat(32)}-${digit.repeat(16)}-01`
    const flow = { correlationId: `request-${digit}`, traceparent, context: { tenant: `tenant-${digit}` } }
    const event = orderPaid.create({ aggregateId: digit, data: { cents: 1, currency: 'EUR' }, ...flow })
    await outbox.transact((tx) => tx.publish(event))
  }
  return events
}

function recordBatch(causeOf: (event: ConsumedEvent) => Cause, options?: RecordDefinitionOptions) {
  return recordConsumer(
    defineTotals(8),
    (events, tx) => tx.publish(...events.map((event) => answer(causeOf(event)))),
    options,
  )
}

function recordSingle(causeOf: (event: ConsumedEvent) => Cause, options?: RecordDefinitionOptions) {
  const OrderPaid = (event: ConsumedEvent, tx: Transaction) => tx.publish(answer(causeOf(event)))
  return recordConsumer(single, () => ({ OrderPaid }), options)
}

const flowsOf = ({ events }: Pick<ReturnType<typeof recordOutbox>, 'events'>) =>
  events.map(({ metadata: { correlationId, causationId, traceparent, context } }) => ({
    correlationId,
    causationId,
    traceparent,
    context,
  }))

describe('an event with a `cause`', () => {
  it.each<[string, (event: ConsumedEvent) => Cause]>([
    ['the received event', (event) => event],
    ['a forged copy', (event) => ({ ...event, correlationId: 'forged', context: { tenant: 'forged' } })],
    [
      'an event that the handler has changed',
      (event) => Object.assign(event.context, { tenant: 'forged' }) && event,
    ],
  ])("inherits what a single handler's event would, from %s", async (_, causeOf) => {
    const orders = await writeOrders()
    const [batch, alone] = [recordBatch(causeOf, SIGNED), recordSingle(() => undefined, SIGNED)]
    for (const consumer of [batch, alone]) await consumer.deliver(...orders)
    expect(flowsOf(batch)).toEqual(flowsOf(alone))
    expect(flowsOf(batch)[1]).toMatchObject({ correlationId: 'request-2', context: { tenant: 'tenant-2' } })
  })

  it("has the span of its cause's message, to which the run's span links", async () => {
    const sdk = startSdk()
    onTestFinished(sdk.stop)
    const consumer = recordBatch((event) => event, { tracing: openTelemetry() })
    const events = payments('ab')
    await consumer.deliver(...events)
    const spanIds = events.map(
      ({ eventId }) =>
        sdk
          .spans()
          .find(({ attributes }) => attributes['outbox.event.id'] === eventId)
          ?.spanContext().spanId,
    )
    expect(flowsOf(consumer).map(({ traceparent }) => String(traceparent).split('-')[2])).toEqual(spanIds)
    const runs = sdk.spans().filter(({ name }) => name === 'handle batch')
    expect(runs.map(({ links }) => links.map(({ context }) => context.spanId))).toEqual([spanIds])
    expect(runs[0]?.parentSpanContext).toBeUndefined()
  })
})

describe.each([
  ['a batch handler', recordBatch],
  ['a single handler', recordSingle],
])('in %s', (_, record) => {
  it('`cause: null` starts a flow of its own for each event', async () => {
    const consumer = record(() => null, SIGNED)
    await consumer.deliver(...(await writeOrders()))
    expect(flowsOf(consumer)).toEqual(
      consumer.events.map(({ metadata }) => ({ correlationId: metadata['eventId'] })),
    )
    expect(consumer.events).toHaveLength(2)
  })

  it('a cause that the run has not received is refused', async () => {
    const [earlier, later] = payments('ab') as [OutboxEvent, OutboxEvent]
    const consumer = record(() => earlier)
    await consumer.deliver(earlier)
    await expect(consumer.deliver(earlier, later)).rejects.toThrow(/`cause`.*got another one/)
    expect(consumer.events).toHaveLength(1)
  })
})

it('a batch handler must name a cause, even in a batch of one', async () => {
  const consumer = recordBatch(() => undefined)
  await expect(consumer.deliver(...payments('a'))).rejects.toThrow(/`cause`.*got none.*`cause: null`/)
})

it('a writer outside a handler can name no cause', async () => {
  const { outbox } = recordOutbox()
  await expect(outbox.transact((tx) => tx.publish(answer(payments('a')[0])))).rejects.toThrow(
    /`cause`.*no handler is running/,
  )
})

it.each(['an ID', {}, 7])('`create` refuses the cause %j', (cause) => {
  expect(() => answer(cause as never)).toThrow(/`cause`.*an event that the handler has received/)
})
