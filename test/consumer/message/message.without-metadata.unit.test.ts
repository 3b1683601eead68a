import { describe, expect, it } from 'vitest'
import * as z from 'zod'
import { createConsumer, defineConsumer, defineEvent, type EventWithoutOrder } from '../../../lib/index.js'
import { eventBridgeEvent, recordConsumer, sqsEvent } from '../../../lib/testing/index.js'
import { capturedOutput, emittedWarnings } from '../../support/output.js'

const schema = z.looseObject({ data: z.object({ id: z.union([z.string(), z.number()]).optional() }) })
const data = { metadata: { eventId: 'theirs', eventType: 'Placed' }, data: { id: 'o-1' } }
const placed = (options: object = { shape: 'flat', aggregateIdPath: 'data.id' }, type = 'Placed') =>
  defineEvent(type, { version: 1, aggregateType: 'Order', schema, ...options })

/** Creates an event as a rule delivers it after a service has called PutEvents directly. */
const directEvent = (detail: object, envelope: object = {}) => ({
  ...eventBridgeEvent(placed().create({ aggregateId: 'unused', data })),
  id: 'from-eventbridge',
  time: '2026-11-30T09:15:00Z',
  detail: { ...detail },
  ...envelope,
})

function setUp(definition = placed()) {
  const handled: EventWithoutOrder[] = []
  const { deliver } = recordConsumer(
    defineConsumer('Audit', { events: [definition], effects: 'transaction' }),
    { Placed: (event, _tx) => void handled.push(event) },
  )
  return { deliver, handled }
}

describe('an event without metadata', () => {
  it("is handled once, under EventBridge's ID", async () => {
    const { deliver, handled } = setUp()
    await deliver(directEvent(data), directEvent(data))
    expect(handled).toMatchObject([
      { eventId: 'from-eventbridge', aggregateId: 'o-1', occurredAt: '2026-11-30T09:15:00.000Z', data },
    ])
  })

  it('may have a number as its aggregate ID', async () => {
    const { deliver, handled } = setUp()
    await deliver(directEvent({ data: { id: 7 } }))
    expect(handled).toMatchObject([{ aggregateId: '7' }])
  })

  it('is upgraded from version 1', async () => {
    const upcast = (old: object) => ({ ...old, upgraded: true })
    const { deliver, handled } = setUp(placed({ version: 2, upcast, aggregateIdPath: 'data.id' }))
    await deliver(directEvent(data))
    expect(handled).toMatchObject([{ schemaVersion: 1, data: { upgraded: true } }])
  })

  it('is not mistaken for the flat event whose detail an older service has copied', async () => {
    const { detail } = eventBridgeEvent(placed({ shape: 'flat' }, 'Cause').create({ aggregateId: 'x', data }))
    const { deliver, handled } = setUp()
    await deliver(directEvent(detail))
    expect(handled.map(({ eventId, data }) => [eventId, data])).toEqual([['from-eventbridge', data]])
  })

  it.each([
    ['detail.data.id', directEvent({ data: {} })],
    ['id', directEvent(data, { id: undefined })],
    ['time', directEvent(data, { time: 'soon' })],
    ['detail', directEvent(data, { detail: 'text' })],
  ])('is refused if its `%s` is wrong', async (path, event) => {
    await expect(setUp().deliver(event)).rejects.toMatchObject({
      code: 'INVALID_EVENT',
      details: { path },
    })
  })

  it('is refused without `aggregateIdPath`, and the error says so', async () => {
    await expect(setUp(placed({ shape: 'flat' })).deliver(directEvent(data))).rejects.toThrow(
      'set `aggregateIdPath`',
    )
  })
})

describe('a mistyped `aggregateIdPath`', () => {
  const output = capturedOutput()
  emittedWarnings()
  const create = (options: object) => placed(options).create({ aggregateId: 'o-1', data })
  const mistyped = { shape: 'bare', aggregateIdPath: 'data.di' }

  it("has its fix in the consumer's log", async () => {
    const audit = defineConsumer('Audit', { events: [placed(mistyped)], effects: 'repeatable' })
    const handler = createConsumer(audit, { Placed: () => undefined })
    await handler(sqsEvent([eventBridgeEvent(create(mistyped))]))
    expect(output()).toMatch(/`detail\.data\.di`.*correct that option/)
  })
})

it.each([{ shape: 'flat' }, {}])(
  'an event with metadata keeps the ID from its metadata, if it is written with %o',
  async (options) => {
    const event = placed(options).create({ aggregateId: 'from-metadata', data })
    const { deliver, handled } = setUp()
    await deliver(event, event)
    expect(handled).toMatchObject([{ eventId: event.eventId, aggregateId: 'from-metadata', data }])
  },
)

it('an ordered consumer handles an event without metadata at once, because it cannot have a version', async () => {
  const orders: unknown[] = []
  const { deliver } = recordConsumer(
    defineConsumer('Ledger', { events: [placed()], effects: 'transaction', order: 'fromFirst' }),
    { Placed: (event, _tx) => void orders.push(event.order) },
  )
  await deliver(directEvent(data))
  expect(orders).toEqual([undefined])
})
