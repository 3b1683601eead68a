import { GetCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it, vi } from 'vitest'
import { z } from 'zod'
import {
  defineEvent,
  isOutboxKey,
  mayHaveCommitted,
  Outbox,
  type OutboxOptions,
  type Transaction,
  withoutOutboxItems,
} from '../../../lib/index.js'
import { LAYOUTS, type Layout, useDynamoDbEngine } from '../../support/dynamodb-engine.js'
import { FakeClock, START } from '../../support/fake-clock.js'

const engine = useDynamoDbEngine()
const booked = defineEvent('Booked', { version: 1, aggregateType: 'Account', schema: z.object({}) })
const once = {
  /** A new object for each call, as in a repeated request. */
  get idempotency() {
    return { key: 'alice:request-1', input: { book: 'a secret amount' } }
  },
}
const DAY = 86_400_000

async function setUp(layout?: Layout, options: Partial<OutboxOptions> = {}) {
  const table = await engine.table(layout)
  const { tableName: TableName, client, keys, ttlAttribute } = table
  const clock = new FakeClock()
  const settings = { tableName: TableName, client, keys, ttlAttribute, source: 'bank', clock, ...options }
  const Key = { [keys.partitionKey]: 'ACCOUNT#1', ...(keys.sortKey && { [keys.sortKey]: 'ACCOUNT' }) }
  const version = async () =>
    (await client.send(new GetCommand({ TableName, Key, ConsistentRead: true }))).Item?.['version'] ?? 0
  const book = async (tx: Transaction) => {
    const seen = await version()
    const event = booked.create({ aggregateId: '1', aggregateVersion: seen + 1, data: {} })
    tx.put({
      Item: { ...Key, version: seen + 1 },
      ConditionExpression: 'attribute_not_exists(version) OR version = :seen',
      ExpressionAttributeValues: { ':seen': seen },
    })
    tx.publish(event)
    return { version: seen + 1, eventId: event.eventId }
  }
  const items = async (having: string) =>
    ((await client.send(new ScanCommand({ TableName }))).Items ?? []).filter((item) => having in item)
  return { ...table, outbox: new Outbox(settings), settings, clock, Key, version, book, items }
}

describe.each(Object.entries(LAYOUTS))('on a table with %s', (_, layout) => {
  it('a repeat gets the first result from one read, and the record has no input and is filtered from scans', async () => {
    const { outbox, book, sent, items, client, tableName, Key } = await setUp(layout)
    const first = await outbox.transact(book, once)
    sent.length = 0
    expect(await outbox.transact(book, once)).toStrictEqual(first)
    expect(sent).toEqual(['GetItem'])
    expect(await items('obDetail')).toHaveLength(1)

    const [record = {}] = await items('outboxItem')
    expect(record[layout.ttlAttribute]).toBe((START + DAY) / 1000)
    expect(JSON.stringify(record)).not.toMatch(/alice|secret/)
    expect(isOutboxKey(record[layout.keys.partitionKey])).toBe(true)
    const { Items } = await client.send(new ScanCommand(withoutOutboxItems({ TableName: tableName })))
    expect(Items).toEqual([{ ...Key, version: 1, obRevision: expect.any(String) }])
  })
})

it('twenty concurrent repeats have one effect and one result', async () => {
  const { outbox, book, items, version } = await setUp()
  const results = await Promise.all(Array.from({ length: 20 }, () => outbox.transact(book, once)))
  const [row, ...others] = await items('obDetail')
  expect(results).toEqual(Array(20).fill({ version: 1, eventId: row?.['sk'] }))
  expect([others, await version()]).toEqual([[], 1])
})

it('an expired record that TTL has not deleted is replaced, even with other input', async () => {
  const { outbox, book, clock, items } = await setUp()
  await outbox.transact(book, once)
  clock.advance(DAY - 1)
  expect(await outbox.transact(book, once)).toMatchObject({ version: 1 })
  clock.advance(1)
  const other = { idempotency: { ...once.idempotency, input: 'other' } }
  expect(await outbox.transact(book, other)).toMatchObject({ version: 2 })
  expect(await outbox.transact(book, other)).toMatchObject({ version: 2 })
  expect(await items('outboxItem')).toHaveLength(1)
})

it('two services that share a table do not share their keys', async () => {
  const { outbox, settings, book } = await setUp()
  await outbox.transact(book, once)
  expect(await new Outbox({ ...settings, source: 'shop' }).transact(book, once)).toMatchObject({ version: 2 })
})

it("the record is in the outbox's table when the data is in another", async () => {
  const [{ outbox, items }, data] = [await setUp(), await setUp()]
  const work = vi.fn((tx: Transaction) => tx.put({ TableName: data.tableName, Item: data.Key }))
  for (const _ of [1, 2]) await outbox.transact(work, once)
  expect(work).toHaveBeenCalledOnce()
  expect([await items('outboxItem'), await data.items('pk')]).toMatchObject([[expect.anything()], [data.Key]])
})

it("a failed condition reports the index of the caller's action, and leaves no record", async () => {
  const { outbox, book, items } = await setUp()
  const failing = outbox.transact(async (tx) => {
    await book(tx)
    tx.check({ Key: { pk: 'LIMIT', sk: 'LIMIT' }, ConditionExpression: 'attribute_exists(pk)' })
  }, once)
  await expect(failing).rejects.toMatchObject({ code: 'CONDITION_FAILED', details: { action: 1 } })
  expect(await items('pk')).toEqual([])
  expect(await outbox.transact(book, once)).toMatchObject({ version: 1 })
})

describe('a commit that times out', () => {
  /** Makes the next commit time out for its caller. `deliver` sends the delayed request to the table. */
  async function setUpSlowCommit(options: { readonly arrives: 'immediately' | 'later' }) {
    const setup = await setUp()
    let deliver: (() => Promise<unknown>) | undefined
    setup.client.middlewareStack.add(
      (next, { commandName }) =>
        async (request) => {
          if (commandName !== 'TransactWriteItemsCommand' || deliver !== undefined) return next(request)
          deliver = () => next(request)
          if (options.arrives === 'immediately') await deliver()
          throw Object.assign(new Error('no response'), { name: 'TimeoutError' })
        },
      { step: 'build' },
    )
    return { ...setup, deliver: async () => deliver?.() }
  }

  it('returns its result if it has committed', async () => {
    const { outbox, book } = await setUpSlowCommit({ arrives: 'immediately' })
    expect(await outbox.transact(book, once)).toMatchObject({ version: 1 })
  })

  it('cannot commit after its repeat has, even if it has no condition', async () => {
    const { outbox, deliver, items } = await setUpSlowCommit({ arrives: 'later' })
    const work = (tx: Transaction) => tx.publish(booked.create({ aggregateId: '1', data: {} }))
    expect(await outbox.transact(work, once).catch(mayHaveCommitted)).toBe(true)
    await outbox.transact(work, once)
    await expect(deliver()).rejects.toMatchObject({ name: 'TransactionCanceledException' })
    expect(await items('obDetail')).toHaveLength(1)
  })

  it('provides the result if it arrives while its repeat is running', async () => {
    const { outbox, book, deliver, items } = await setUpSlowCommit({ arrives: 'later' })
    await expect(outbox.transact(book, once)).rejects.toThrow('no response')
    const result = await outbox.transact((tx) => deliver().then(() => book(tx)), once)
    expect((await items('obDetail')).map(({ sk }) => ({ version: 1, eventId: sk }))).toEqual([result])
  })
})

it('fifty concurrent writers on one aggregate give fifty consecutive versions', async () => {
  // The waits are real here, because they are what spreads the writers out.
  const { outbox, book, items } = await setUp(undefined, { clock: undefined })
  const results = await Promise.all(Array.from({ length: 50 }, () => outbox.transact(book, { attempts: 50 })))
  const published = (await items('obDetail')).map(
    ({ obDetail }) => JSON.parse(obDetail).metadata.aggregateVersion,
  )
  const consecutive = Array.from({ length: 50 }, (_, index) => index + 1)
  expect(results.map(({ version }) => version).sort((a, b) => a - b)).toEqual(consecutive)
  expect(published.sort((a, b) => a - b)).toEqual(consecutive)
})
