// test/docs/procedures runs the runbook's call on a running app.

import type { DescribeTableOutput } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { expect, it, onTestFinished, vi } from 'vitest'
import { copyBack } from '../../examples/recipes/copy-back/copy-back.js'
import { CHECKPOINT_PREFIX } from '../../lib/store/layout.js'
import { useDynamoDbEngine } from '../support/dynamodb-engine.js'

type Options = Parameters<typeof copyBack>[0]

const engine = useDynamoDbEngine()
const TEAPOT = { pk: 'PRODUCT#teapot', sk: 'PRODUCT' }

async function setUp(oldItems: object[], liveItems: object[], keys?: Options['keys']) {
  const layout = keys && { keys, ttlAttribute: 'expiresAt' }
  const { tableName, client, sent } = await engine.table(layout)
  const { tableName: backupName } = await engine.table(layout)
  const db = DynamoDBDocument.from(client)
  // The engine can give both tables the same time. On AWS, the live table is older.
  db.middlewareStack.add((next) => async (request) => {
    const response = await next(request)
    const { Table } = response.output as DescribeTableOutput
    if (Table?.TableName === tableName) Table.CreationDateTime = new Date('2020-01-01')
    return response
  })
  for (const Item of oldItems) await db.put({ TableName: backupName, Item })
  for (const Item of liveItems) await db.put({ TableName: tableName, Item })
  sent.length = 0
  const log = vi.spyOn(console, 'log').mockImplementation(() => {})
  onTestFinished(() => log.mockRestore())
  const repair: Options['repair'] = (old, live) => (live ? { ...live, price: old['price'] } : old)
  /** Returns what the script printed. */
  const run = async (options: Partial<Options> = {}) => {
    log.mockClear()
    await copyBack({ client: db, tableName, backupName, keys, select: () => true, repair, ...options })
    return log.mock.calls.join('\n')
  }
  const readLive = async () =>
    (await db.scan({ TableName: tableName })).Items?.map(({ obRevision: _, ...item }) => item)
  return { run, readLive, sent, db, tableName, backupName }
}

it('only prints the changes without `write`, and changes nothing in a second run', async () => {
  const { run, readLive, sent } = await setUp(
    [{ ...TEAPOT, price: 20, stock: 9 }],
    [{ ...TEAPOT, price: 0, stock: 4 }],
  )
  expect(await run()).toMatch(/price: 0.* becomes .*price: 20.*\nItems to change: 1$/)
  expect(sent).toEqual(['DescribeTable', 'DescribeTable', 'Scan', 'GetItem'])
  expect(await run({ write: true })).toContain('Items changed: 1')
  expect(await readLive()).toEqual([{ ...TEAPOT, price: 20, stock: 4 }])
  expect(await run({ write: true })).toBe('Items changed: 0')
})

it('writes a change that `repair` makes to `live` itself', async () => {
  const { run, readLive } = await setUp([{ ...TEAPOT, price: 20 }], [{ ...TEAPOT, price: 0 }])
  await run({ write: true, repair: (old, live) => live && Object.assign(live, { price: old['price'] }) })
  expect(await readLive()).toEqual([{ ...TEAPOT, price: 20 }])
})

it('keeps a sale that comes between its read and its write', async () => {
  const { run, readLive, db, tableName } = await setUp(
    [{ ...TEAPOT, price: 20, stock: 9 }],
    [{ ...TEAPOT, price: 0, stock: 4 }],
  )
  const sales = [{ ...TEAPOT, price: 0, stock: 3 }]
  db.middlewareStack.add((next, { commandName }) => async (request) => {
    const Item = commandName === 'TransactWriteItemsCommand' && sales.pop()
    if (Item) await db.put({ TableName: tableName, Item })
    return next(request)
  })
  await run({ write: true })
  expect(await readLive()).toEqual([{ ...TEAPOT, price: 20, stock: 3 }])
})

it.each([
  [
    { partitionKey: 'PK', sortKey: 'SK' },
    { PK: 'teapot', SK: 'PRODUCT', price: 20 },
  ],
  [{ partitionKey: 'pk' }, { pk: 'teapot', price: 20 }],
])('brings back a deleted item with the keys %j, and asks for `keys` without them', async (keys, item) => {
  const { run, readLive } = await setUp([{ ...item, obRevision: 'old' }], [], keys)
  await expect(run({ keys: undefined })).rejects.toThrow('Set `keys`')
  await run({ write: true })
  expect(await readLive()).toEqual([item])
})

it('names a deleted item that `repair` leaves alone', async () => {
  const { run, readLive } = await setUp([TEAPOT], [])
  expect(await run({ write: true, repair: (_, live) => live })).toMatch(/^Stays missing .*PRODUCT#teapot/)
  expect(await readLive()).toEqual([])
})

it('refuses the live table as its copy', async () => {
  const { run, tableName } = await setUp([], [TEAPOT])
  await expect(run({ backupName: tableName })).rejects.toThrow('Set `backupName` to the copy')
})

it('refuses swapped tables before it reads or writes an item', async () => {
  const { run, sent, tableName, backupName } = await setUp([], [TEAPOT])
  await expect(run({ tableName: backupName, backupName: tableName, write: true })).rejects.toThrow(
    'Set `backupName` to the copy, which is the newer table',
  )
  expect(sent).toEqual(['DescribeTable', 'DescribeTable'])
})

it('reads no live item that `select` leaves out, and fails if it chooses none', async () => {
  const { run, sent } = await setUp([TEAPOT], [])
  await expect(run({ write: true, select: () => false })).rejects.toThrow('`select` chose no item')
  expect(sent).toEqual(['DescribeTable', 'DescribeTable', 'Scan'])
})

it("brings back the outbox's and the inbox's items only on request, and changes none that exist", async () => {
  const published = { pk: 'OUTBOX#Order#1', sk: 'a', obStatus: 'PUBLISHED' }
  const deleted = [
    { pk: 'OUTBOX#Order#2', sk: 'b', obStatus: 'PENDING' },
    { pk: `INBOX#Mail#${crypto.randomUUID()}`, sk: 'a' },
  ]
  const { run, readLive } = await setUp([{ ...published, obStatus: 'PENDING' }, ...deleted], [published])
  await expect(run({ write: true })).rejects.toThrow('`select` chose no item')
  expect(await readLive()).toEqual([published])
  await run({ write: true, withOutboxItems: true })
  expect(new Set(await readLive())).toEqual(new Set([published, ...deleted]))
})

it("leaves out the hourly check's checkpoint, which a writer's role may not write", async () => {
  const row = { pk: 'OUTBOX#Order#1', sk: 'a', obStatus: 'PENDING' }
  const { run, readLive } = await setUp([{ pk: `${CHECKPOINT_PREFIX}Shop#eu-west-1`, sk: 'a' }, row], [])
  expect(await run({ write: true, withOutboxItems: true })).toMatch(/Items changed: 1$/)
  expect(await readLive()).toEqual([row])
})
