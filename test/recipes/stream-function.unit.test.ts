import { setImmediate as turn } from 'node:timers/promises'
import { marshall } from '@aws-sdk/util-dynamodb'
import type { DynamoDBRecord } from 'aws-lambda'
import type { Outbox } from 'serverless-outbox'
import { recordOutbox } from 'serverless-outbox/testing'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { eventsOf, orderChanged } from '../../examples/recipes/stream-function/events.js'
import { publishRecords } from '../../examples/recipes/stream-function/publish-records.js'
import { readItem } from '../../examples/recipes/stream-function/read-item.js'

beforeEach(() => void vi.stubEnv('PUBLISHER_ID', 'orders'))
afterEach(() => void vi.unstubAllEnvs())

/** An item's second change lists its keys in another order. */
function change(item: string, number: number): DynamoDBRecord {
  const keys = Object.entries({ pk: { S: item }, sk: { S: 'ORDER' } })
  const Keys = Object.fromEntries(number === 2 ? keys.reverse() : keys)
  return { eventID: `${item}/${number}`, dynamodb: { Keys, NewImage: { orderId: { S: item } } } }
}

/** Two changes of an order that also has a set, a map and an email address. */
const CHANGES_OF_FULL_ORDER: DynamoDBRecord[] = ['placed', 'paid'].map((status, index) => {
  const item = {
    orderId: 'a',
    status,
    email: 'ada@example.com',
    tags: new Set(['gift']),
    box: { sizes: new Set([2]) },
  }
  const { eventID, dynamodb } = change('a', index + 1)
  return { eventID, dynamodb: { ...dynamodb, NewImage: marshall(item) as never } }
})

/** An item's first transaction is the slowest, so a later one would overtake it. */
function setUp(failing?: string) {
  const state = { running: 0, mostRunning: 0, committed: [] as string[] }
  async function transact(_work: unknown, { idempotency }: { idempotency: { key: [string, string] } }) {
    const [publisherId, id] = idempotency.key
    expect(publisherId).toBe('orders')
    if (id === failing) throw new SyntaxError('"ada@example.com" is not valid JSON')
    state.mostRunning = Math.max(state.mostRunning, ++state.running)
    for (let turns = id.endsWith('/1') ? 5 : 1; turns > 0; turns--) await turn()
    state.running--
    state.committed.push(id)
  }
  const publish = (records: DynamoDBRecord[]) =>
    publishRecords(records, { outbox: { transact } as unknown as Outbox, eventsOf })
  return { state, publish }
}

it("publishes up to 25 items side by side, and each item's records in order", async () => {
  const { state, publish } = setUp()
  const items = Array.from({ length: 40 }, (_, index) => `item${index}`)
  await publish(items.flatMap((item) => [1, 2, 3].map((number) => change(item, number))))
  expect(state.mostRunning).toBe(25)
  for (const item of items)
    expect(state.committed.filter((id) => id.startsWith(`${item}/`))).toEqual(
      [1, 2, 3].map((n) => `${item}/${n}`),
    )
})

it("stops at an item's failed record, and fails the batch once the other items are done", async () => {
  const log = vi.spyOn(console, 'error').mockImplementation(() => {})
  const { state, publish } = setUp('a/1')
  await expect(publish([change('a', 1), change('a', 2), change('b', 1), change('b', 2)])).rejects.toThrow()
  expect(state.committed).toEqual(['b/1', 'b/2'])
  expect(log).toHaveBeenCalledOnce()
  expect(JSON.parse(log.mock.lastCall?.[0])).toEqual({
    message: 'A stream record could not be published',
    eventID: 'a/1',
    keys: { pk: { S: 'a' }, sk: { S: 'ORDER' } },
    reason: 'SyntaxError',
    frames: expect.arrayContaining([expect.stringContaining('transact')]),
  })
  expect(String(log.mock.calls)).not.toContain('ada@')
})

it("names an invalid event's type and field in the log, but not its value", async () => {
  const log = vi.spyOn(console, 'error').mockImplementation(() => {})
  const data = { orderId: ['ada@example.com'] as never }
  const invalid = () => [orderChanged.create({ aggregateId: 'a', data })]
  await expect(publishRecords([change('a', 1)], { ...recordOutbox(), eventsOf: invalid })).rejects.toThrow()
  expect(JSON.parse(log.mock.lastCall?.[0]).reason).toBe('INVALID_EVENT OrderChanged data.orderId')
  expect(String(log.mock.calls)).not.toContain('ada@')
})

it("logs an item's keys in one field only, and none of its other attributes", async () => {
  const log = vi.spyOn(console, 'error').mockImplementation(() => {})
  const { publish } = setUp('a/1')
  const failure = await publish(CHANGES_OF_FULL_ORDER).catch((error: AggregateError) => error.errors)
  const { keys, ...otherFields } = JSON.parse(log.mock.lastCall?.[0])
  expect(keys).toEqual({ pk: { S: 'a' }, sk: { S: 'ORDER' } })
  expect(JSON.stringify(otherFields)).not.toMatch(/ORDER|ada@|gift|placed/)
  // Lambda logs the error too.
  expect(failure).toEqual([new Error('The record a/1 has failed: SyntaxError')])
})

it('publishes each change of an item that has a set, with only the named fields', async () => {
  const { outbox, events } = recordOutbox()
  await publishRecords(CHANGES_OF_FULL_ORDER, { outbox, eventsOf })
  expect(events.map(({ data }) => data)).toEqual([
    { orderId: 'a', status: 'placed', tags: ['gift'] },
    { orderId: 'a', status: 'paid', tags: ['gift'] },
  ])
})

it('publishes a whole item with every type of attribute, but without its obRevision', async () => {
  const NewImage = {
    obRevision: { S: 'a1b2c3' },
    note: { S: '' },
    cents: { N: '0' },
    trackingId: { N: '12345678901234567890' },
    isPaid: { BOOL: false },
    coupon: { NULL: true },
    photo: { B: 'AQI=' },
    scans: { BS: ['AQI='] },
    lines: { L: [{ M: { tags: { SS: ['gift'] }, sizes: { NS: ['2.5', '-9007199254740993'] } } }] },
  }
  const wholeItem = ({ dynamodb }: DynamoDBRecord) => [
    orderChanged.create({ aggregateId: 'a', data: { orderId: 'a', ...readItem(dynamodb?.NewImage) } }),
  ]
  const { outbox, events } = recordOutbox()
  await publishRecords([{ eventID: 'a/1', dynamodb: { NewImage } }], { outbox, eventsOf: wholeItem })
  expect(events[0]?.data).toEqual({
    orderId: 'a',
    note: '',
    cents: 0,
    trackingId: '12345678901234567890',
    isPaid: false,
    coupon: null,
    photo: 'AQI=',
    scans: ['AQI='],
    lines: [{ tags: ['gift'], sizes: [2.5, '-9007199254740993'] }],
  })
})

it('publishes nothing for a deletion, whose record has no new image', () => {
  expect(eventsOf({ eventID: 'a/3', dynamodb: { Keys: { pk: { S: 'a' } } } })).toEqual([])
})

it("lets a test import the handler without the outbox's environment variables", async () => {
  const { handler } = await import('../../examples/recipes/stream-function/handler.js')
  await expect(handler({ Records: [] })).resolves.toBeUndefined()
})

it('fails the batch if `eventsOf` returns an event without a list, instead of skipping it', async () => {
  const log = vi.spyOn(console, 'error').mockImplementation(() => {})
  const single = (record: DynamoDBRecord) => eventsOf(record)[0] as never
  await expect(publishRecords([change('a', 1)], { ...recordOutbox(), eventsOf: single })).rejects.toThrow()
  expect(JSON.parse(log.mock.lastCall?.[0]).reason).toBe('TypeError')
})

it('publishes a record once for each function that reads it, although they share an outbox', async () => {
  const { outbox, events } = recordOutbox()
  for (const id of ['orders', 'invoices', 'orders']) {
    vi.stubEnv('PUBLISHER_ID', id)
    await publishRecords([change('a', 1)], { outbox, eventsOf })
  }
  expect(events).toHaveLength(2)
})

it("refuses to run without its PUBLISHER_ID, because it could skip another function's records", async () => {
  vi.stubEnv('PUBLISHER_ID', undefined)
  const { state, publish } = setUp()
  await expect(publish([change('a', 1)])).rejects.toThrow("fn.addEnvironment('PUBLISHER_ID', fn.node.addr)")
  expect(state.committed).toEqual([])
})

it("refuses an enrichment's output without an eventID, whose records would all share one key", async () => {
  const { state, publish } = setUp()
  await expect(publish([{ ...change('a', 1), eventID: undefined }])).rejects.toThrow('eventID')
  expect(state.committed).toEqual([])
})
