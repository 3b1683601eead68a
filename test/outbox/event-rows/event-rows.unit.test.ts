import { afterEach, describe, expect, it, vi } from 'vitest'
import { z } from 'zod'
import { defineEvent } from '../../../lib/event/define-event.js'
import type { OutboxEvent } from '../../../lib/event/event-types.js'
import type { TransactItem } from '../../../lib/outbox/transact-item.js'
import { recordOutbox } from '../../../lib/testing/index.js'
import { anythingGoes, payment } from '../../support/events.js'
import { canceled, setUpOutbox } from '../../support/mocked-outbox.js'

const orderPlaced = defineEvent('OrderPlaced', { version: 1, aggregateType: 'Order', schema: z.any() })

function metadata(item: TransactItem | undefined): Record<string, unknown> {
  return JSON.parse(String(item?.Put?.Item?.['obDetail'])).metadata
}

function positions(items: readonly TransactItem[]): unknown[] {
  return items
    .map(metadata)
    .map(({ aggregateType, aggregateId, eventIndex, eventCount }) => [
      `${aggregateType}#${aggregateId}`,
      eventIndex,
      eventCount,
    ])
}

// Two aggregates of one type, and one of another type with the same id, interleaved.
function interleaved(): OutboxEvent[] {
  return [
    anythingGoes.create({ aggregateId: '1', data: {} }),
    anythingGoes.create({ aggregateId: '2', data: {} }),
    orderPlaced.create({ aggregateId: '1', data: {} }),
    anythingGoes.create({ aggregateId: '1', data: {} }),
    anythingGoes.create({ aggregateId: '1', data: {} }),
  ]
}

const numbered = [
  ['Thing#1', 0, 3],
  ['Thing#2', 0, 1],
  ['Order#1', 0, 1],
  ['Thing#1', 1, 3],
  ['Thing#1', 2, 3],
]

describe('the events of a transaction', () => {
  it('are numbered per aggregate, whether `publish` or `enqueue` adds them', async () => {
    const { outbox, requests } = setUpOutbox()
    const [first, ...others] = interleaved()
    await outbox.transact((tx) => {
      tx.publish(...(first === undefined ? [] : [first]))
      tx.put({ Item: { pk: 'a', sk: 'b' } })
      for (const event of others) outbox.enqueue(event)
    })
    const items = requests()[0]?.items ?? []
    // The caller's actions come first and keep their order, because `details.action` is an index into them.
    expect(items[0]?.Put?.Item).toEqual({ pk: 'a', sk: 'b', obRevision: expect.any(String) })
    expect(positions(items.slice(1))).toEqual(numbered)
  })

  it('are numbered in the same way in a batch', async () => {
    const { outbox } = setUpOutbox()
    const batch = outbox.batch()
    for (const event of interleaved()) batch.add(event)
    expect(positions(await batch.items())).toEqual(numbered)
  })

  it("use the first event's ID as their correlation ID, unless they set one", async () => {
    const { outbox } = setUpOutbox()
    const first = anythingGoes.create({ aggregateId: '1', data: {} })
    const second = anythingGoes.create({ aggregateId: '2', data: {} })
    const own = anythingGoes.create({ aggregateId: '3', data: {}, correlationId: 'chain' })
    const items = await outbox.batch().add(first, second, own).items()
    expect(items.map((item) => metadata(item)['correlationId'])).toEqual([
      first.eventId,
      first.eventId,
      'chain',
    ])
  })

  it("share the first event's correlation ID if it has one", async () => {
    const { outbox } = setUpOutbox()
    const first = anythingGoes.create({ aggregateId: '1', data: {}, correlationId: 'chain' })
    const second = anythingGoes.create({ aggregateId: '2', data: {} })
    const items = await outbox.batch().add(first, second).items()
    expect(items.map((item) => metadata(item)['correlationId'])).toEqual(['chain', 'chain'])
  })

  it("are due at the time of writing, by the outbox's clock", async () => {
    const { outbox } = setUpOutbox()
    const [put] = await outbox
      .batch()
      .add(anythingGoes.create({ aggregateId: '1', data: {} }))
      .items()
    expect(put?.Put.Item?.['obDue']).toMatch(/^2026-11-30T12:00:00\.000Z#[0-9a-f]{8}$/)
  })
})

describe("the writer's X-Ray header", () => {
  const header = 'Root=1-5759e988-bd862e3fe1be46a994272793;Parent=53995c3f42cd8ad8;Sampled=1'

  async function traceOf(traceHeader?: () => string | undefined): Promise<unknown> {
    const { outbox } = setUpOutbox({ traceHeader })
    const [put] = await outbox
      .batch()
      .add(anythingGoes.create({ aggregateId: '1', data: {} }))
      .items()
    return put?.Put.Item?.['obTrace']
  }

  afterEach(() => {
    vi.unstubAllEnvs()
  })

  it("is stored in the row, from Lambda's variable or from `traceHeader`", async () => {
    vi.stubEnv('_X_AMZN_TRACE_ID', header)
    expect(await traceOf()).toBe(header)
    const unsampled = header.replace('Sampled=1', 'Sampled=0')
    expect(await traceOf(() => `${unsampled};Lineage=1:a87bd80c:0`)).toBe(unsampled)
  })

  it('is left out if it is malformed or missing', async () => {
    vi.stubEnv('_X_AMZN_TRACE_ID', 'Root=broken')
    expect(await traceOf()).toBeUndefined()
    expect(await traceOf(() => undefined)).toBeUndefined()
    expect(await traceOf(() => 'nonsense')).toBeUndefined()
  })
})

describe('publishing an event', () => {
  it('refuses the same event twice in one transaction, before anything is sent', async () => {
    const { outbox, requests } = setUpOutbox()
    const event = anythingGoes.create({ aggregateId: '1', data: {} })
    const other = anythingGoes.create({ aggregateId: '1', data: {} })
    await expect(outbox.transact((tx) => tx.publish(event, other, event))).rejects.toMatchObject({
      code: 'DUPLICATE_EVENT',
      message: `The event \`${event.eventId}\` (\`AnythingGoes\`) is published twice in one transaction: create one event for each fact`,
      details: { path: 'events[2]', eventId: event.eventId, eventType: 'AnythingGoes' },
    })
    expect(requests()).toEqual([])
  })

  it("refuses an event that was already committed, through the row's condition", async () => {
    const { outbox, dynamodb, requests } = setUpOutbox()
    const event = anythingGoes.create({ aggregateId: '1', data: {} })
    const cause = canceled('None', 'ConditionalCheckFailed')
    dynamodb.rejects(cause)
    const write = outbox.transact((tx) => {
      tx.put({ Item: { pk: 'a', sk: 'b' } })
      tx.publish(event)
    })
    await expect(write).rejects.toMatchObject({
      code: 'DUPLICATE_EVENT',
      message: `The event \`${event.eventId}\` (\`AnythingGoes\`) was already committed; nothing was written. Create a new event for a new fact`,
      details: { path: 'actions[1]', action: 1, eventId: event.eventId, eventType: 'AnythingGoes' },
      cause,
    })
    expect(requests()[0]?.items[1]?.Put).toMatchObject({
      ConditionExpression: 'attribute_not_exists(#pk)',
      ExpressionAttributeNames: { '#pk': 'pk' },
    })
  })

  it.each<[string, unknown]>([
    ['an object of the right shape', { eventId: 'e', dataText: '{}', aggregateType: 'T', aggregateId: '1' }],
    [
      'a changed copy',
      { ...anythingGoes.create({ aggregateId: '1', data: {} }), eventType: 'x'.repeat(129) },
    ],
    [
      'an event that went through JSON',
      JSON.parse(JSON.stringify(anythingGoes.create({ aggregateId: '1', data: {} }))),
    ],
    ['text', 'secret'],
    ['undefined', undefined],
    ['null', null],
  ])('refuses %s, because `create` did not return it', async (_, event) => {
    const { outbox, requests } = setUpOutbox()
    const write = outbox.transact((tx) => tx.publish(event as never))
    await expect(write).rejects.toMatchObject({
      code: 'INVALID_EVENT',
      message: `Expected \`events[0]\` to be an event returned by a definition's \`create\`, not a copy, got a value of type ${typeof event}`,
      details: { path: 'events[0]' },
    })
    expect(requests()).toEqual([])
  })

  it('says to spread an array of events', async () => {
    const write = setUpOutbox().outbox.transact((tx) => tx.publish([] as never))
    await expect(write).rejects.toThrow('got an array. Spread it: `tx.publish(...events)`')
  })
})

it.each<[string, (number | undefined)[], string[]]>([
  ['a reminder after an event with a version', [1, undefined], ['0 of 1', '0 of 1']],
  [
    'reminders around them',
    [undefined, 1, undefined, 1, 2],
    ['0 of 2', '0 of 3', '1 of 2', '1 of 3', '2 of 3'],
  ],
  ['versions that are published out of order', [2, 1, 1], ['2 of 3', '0 of 3', '1 of 3']],
])('events with a version are numbered among themselves: %s', async (_, versions, positions) => {
  const { outbox, events } = recordOutbox()
  await outbox.transact((tx) => tx.publish(...versions.map((version) => payment('o-1', version))))
  expect(events.map(({ metadata }) => `${metadata['eventIndex']} of ${metadata['eventCount']}`)).toEqual(
    positions,
  )
})
