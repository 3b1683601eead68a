import { describe, expect, it, vi } from 'vitest'
import { createConsumer } from '../../lib/consumer/create-consumer.js'
import { defineConsumer } from '../../lib/consumer/setup/define-consumer.js'
import { hmacContextSigner } from '../../lib/event/context.js'
import type { OutboxEvent } from '../../lib/event/event-types.js'
import { Outbox } from '../../lib/outbox/outbox.js'
import { eventBridgeEvent, recordOutbox, sqsEvent } from '../../lib/testing/index.js'
import { useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { orderCancelled, orderPaid, payment } from '../support/events.js'
import { setUpOrderConsumer } from '../support/order-consumer.js'
import { capturedOutput } from '../support/output.js'
import { mail, stubInboxVariables } from './set-up.js'

const output = capturedOutput()
const engine = useDynamoDbEngine()
const TRACE = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01'

const paidBy = (context: Record<string, string>): OutboxEvent =>
  orderPaid.create({
    aggregateId: 'o-1',
    data: { cents: 1, currency: 'EUR' },
    correlationId: 'chain',
    traceparent: TRACE,
    context,
  })
const cancelled = (input: object = {}) =>
  orderCancelled.create({ aggregateId: 'o-2', data: { reason: 'r' }, ...input })

describe('an event that a handler publishes', () => {
  it('inherits the IDs, trace and context of the consumed event, unless it sets them itself', async () => {
    const { outbox, events } = recordOutbox({ contextKeys: ['tenant', 'actor'] })
    const publish = async () => {
      await outbox.transact(async () => {
        await new Promise(setImmediate)
        outbox.enqueue(
          cancelled(),
          cancelled({ correlationId: 'own', causationId: 'mine', context: { tenant: 'b' } }),
        )
      })
    }
    const handler = createConsumer(mail, { OrderPaid: publish })
    const consumed = paidBy({ tenant: 'a', other: 'x' })
    await handler(sqsEvent([eventBridgeEvent(consumed)]))
    expect(events.map(({ metadata }) => metadata)).toMatchObject([
      { correlationId: 'chain', causationId: consumed.eventId, traceparent: TRACE, context: { tenant: 'a' } },
      { correlationId: 'own', causationId: 'mine', context: { tenant: 'b' } },
    ])
    await publish()
    expect(events[2]?.metadata['causationId']).toBeUndefined()
  })

  it('commits once with the effect if it is published with `tx`, and inherits the IDs', async () => {
    const table = await engine.table()
    const outbox = new Outbox({ tableName: table.tableName, source: 'shop', client: table.client })
    const setup = setUpOrderConsumer(table, { outbox }, (_, tx) => tx.publish(cancelled()))
    const consumed = payment('o-1', 1)
    for (const _ of [1, 2]) await setup.handler(sqsEvent([eventBridgeEvent(consumed)]))
    const rows = await setup.items('OUTBOX#')
    expect(rows).toHaveLength(1)
    expect(JSON.parse(String(rows[0]?.['obDetail'])).metadata).toMatchObject({
      causationId: consumed.eventId,
      correlationId: consumed.eventId,
    })
    expect(await setup.payments('o-1')).toBe(1)
  })
})

describe('passing on the context of a consumed event', () => {
  const KEY = 'k'.repeat(32)

  it.each<[string, boolean]>([
    ['fails on a context that the consumer has not verified, if the outbox signs', false],
    ['keeps a context that the consumer has verified', true],
  ])('%s', async (_, isVerified) => {
    const contextSigner = hmacContextSigner(KEY)
    const { outbox, events } = recordOutbox({ contextKeys: ['tenant'], contextSigner })
    const publish = () => outbox.transact((tx) => tx.publish(cancelled()))
    const written = recordOutbox({ contextSigner })
    await written.outbox.transact((tx) => tx.publish(paidBy({ tenant: 'a' })))
    const { metadata, data } = written.events[0] ?? {}
    const handler = createConsumer(mail, { OrderPaid: publish }, isVerified ? { contextSigner } : {})
    const { batchItemFailures } = await handler(sqsEvent([{ metadata, data }]))
    expect(batchItemFailures).toHaveLength(isVerified ? 0 : 1)
    expect(events.map((event) => event.metadata['context'])).toEqual(isVerified ? [{ tenant: 'a' }] : [])
  })

  it('drops a value of more than 256 characters', async () => {
    const { outbox, events } = recordOutbox({ contextKeys: ['actor'] })
    const handler = createConsumer(mail, {
      OrderPaid: () => outbox.transact((tx) => tx.publish(cancelled())),
    })
    const { metadata, data } = eventBridgeEvent(paidBy({})).detail as { metadata: object; data: unknown }
    await handler(sqsEvent([{ metadata: { ...metadata, context: { actor: 'x'.repeat(257) } }, data }]))
    expect(events).toMatchObject([{ metadata: { causationId: expect.any(String) } }])
    expect(events[0]?.metadata['context']).toBeUndefined()
  })
})

describe('context signatures', () => {
  const KEY = 'k'.repeat(32)
  const OTHER = 'o'.repeat(32)

  async function written(signer = hmacContextSigner(KEY)) {
    const { outbox, events } = recordOutbox({ contextSigner: signer })
    await outbox.transact((tx) => tx.publish(paidBy({ tenant: 'a', actor: 'b' })))
    return { metadata: { ...events[0]?.metadata }, data: events[0]?.data }
  }

  it.each<[string, (detail: Awaited<ReturnType<typeof written>>) => unknown, boolean]>([
    ['accepts an unchanged event', () => undefined, true],
    [
      'accepts a context whose keys are in another order',
      ({ metadata }) => Object.assign(metadata, { context: { actor: 'b', tenant: 'a' } }),
      true,
    ],
    [
      'refuses a changed tenant',
      ({ metadata }) => Object.assign(metadata, { context: { tenant: 'b', actor: 'b' } }),
      false,
    ],
    ['refuses a changed event ID', ({ metadata }) => Object.assign(metadata, { eventId: 'other' }), false],
    [
      'refuses a changed aggregate ID',
      ({ metadata }) => Object.assign(metadata, { aggregateId: 'other' }),
      false,
    ],
    ['refuses a missing signature', ({ metadata }) => delete metadata['contextSignature'], false],
    [
      'refuses a malformed signature',
      ({ metadata }) => Object.assign(metadata, { contextSignature: '!' }),
      false,
    ],
  ])('%s', async (_, change, isAccepted) => {
    const seen: unknown[] = []
    const detail = await written()
    change(detail)
    const contextSigner = hmacContextSigner(OTHER, KEY)
    const handler = createConsumer(
      mail,
      { OrderPaid: ({ context }) => void seen.push(context) },
      { contextSigner },
    )
    const { batchItemFailures } = await handler(sqsEvent([detail]))
    expect([batchItemFailures.length, seen.length]).toEqual(isAccepted ? [0, 1] : [1, 0])
    if (!isAccepted) expect(output()).toContain('metadata.contextSignature')
  })

  it.each([undefined, '', 5, 'x'.repeat(513)])(
    'writes nothing if the signer returns invalid signature %#',
    async (signature) => {
      const contextSigner = { sign: () => signature as string, verify: () => true }
      const { outbox, events } = recordOutbox({ contextSigner })
      await expect(outbox.transact((tx) => tx.publish(paidBy({ tenant: 'a' })))).rejects.toMatchObject({
        code: 'INVALID_CONFIGURATION',
        details: { path: 'contextSigner' },
      })
      expect(events).toEqual([])
    },
  )

  it('does not let a forged event of an unknown type mark the real event as handled', async () => {
    const table = await engine.table()
    stubInboxVariables(table)
    const OrderPaid = vi.fn()
    // The inbox records the events of the handler '*' too.
    const handler = createConsumer(
      defineConsumer('Audit', { events: [orderPaid], allEventsOf: 'Order', effects: 'transaction' }),
      { OrderPaid, '*': () => undefined },
      { client: table.client, contextSigner: hmacContextSigner(KEY) },
    )
    const detail = await written()
    const forged = {
      ...detail,
      metadata: { ...detail.metadata, eventType: 'OrderMoved', contextSignature: 'x' },
    }
    await handler(sqsEvent([forged]))
    expect(await handler(sqsEvent([detail]))).toEqual({ batchItemFailures: [] })
    expect(OrderPaid).toHaveBeenCalledOnce()
  })

  it('refuses a signing key that is short or missing', () => {
    expect(() => hmacContextSigner('short')).toThrow('`keys[0]`')
    expect(() => hmacContextSigner()).toThrow('`keys`')
  })
})

describe('checking a context', () => {
  it.each([
    'token',
    'accessToken',
    'Authorization',
    'x-api-key',
    'session_cookie',
    'clientSecret',
    'PASSWORD',
  ])('refuses the key `%s`, without showing its value', (name) => {
    expect(() => paidBy({ [name]: 'SECRET' })).toThrow(`context.${name}`)
    expect(() => paidBy({ [name]: 'SECRET' })).not.toThrow('SECRET')
  })

  it('refuses a value of more than 256 characters', () => {
    expect(() => paidBy({ tenant: 'x'.repeat(256) })).not.toThrow()
    expect(() => paidBy({ tenant: 'x'.repeat(257) })).toThrow('at most 256 characters')
  })

  it('refuses a key that is not in `contextKeys`, before anything is sent', async () => {
    const { outbox, events } = recordOutbox({ contextKeys: ['tenant'] })
    await expect(
      outbox.transact((tx) => tx.publish(paidBy({ tenant: 'a', mood: 'b' }))),
    ).rejects.toMatchObject({
      code: 'INVALID_EVENT',
      details: { path: 'events[0].context.mood' },
    })
    expect(events).toEqual([])
  })
})
