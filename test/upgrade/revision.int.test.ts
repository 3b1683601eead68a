// Format 8 adds `obRevision` to an item that a transaction has read and put. 0.8.0 is the last release without `tx.get`.
import { readFileSync } from 'node:fs'
import { ScanCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it, vi } from 'vitest'
import * as current from '../../lib/index.js'
import type { EngineTable } from '../support/dynamodb-engine.js'
import { releaseCode } from '../support/earlier-releases.js'
import {
  batchOf,
  changed,
  commit,
  context,
  items,
  type Release,
  setUpFormats,
  succeeded,
  tableWith,
} from './set-up-formats.js'

const engine = setUpFormats()
const earlier = await releaseCode('0.8.0')
// An item at the top of a recording counts as the outbox's own, also in the tests of earlier releases.
const { item: recorded } = JSON.parse(readFileSync(new URL('formats/8.json', import.meta.url), 'utf8')).user

const Key = { pk: 'TOTAL', sk: 'TOTAL' }
const ADD_ONE = { Key, UpdateExpression: 'ADD n :one', ExpressionAttributeValues: { ':one': 1 } }

const outboxOf = (release: Release, { tableName, client }: EngineTable) =>
  new release.Outbox({ tableName, client, source: 'things' })
const total = async (table: EngineTable) => (await items(table)).find(({ pk }) => pk === Key.pk)

async function raise(tx: current.Transaction): Promise<void> {
  const item = await tx.get<{ n: number }>({ Key })
  tx.put({ Item: { ...Key, n: (item?.n ?? 0) + 1 } })
}

it("the recording of format 8 is what today's code writes", async () => {
  const table = await engine.table()
  await outboxOf(current, table).transact(raise)
  const expected = { ...recorded, obRevision: expect.stringMatching(/^[\w-]{12}$/) }
  expect([recorded, ...(await items(table))]).toEqual([expected, expected])
})

it('the recorded item is read without its revision, and its next put gives it a new one', async () => {
  const table = await tableWith(engine, [recorded])
  const outbox = outboxOf(current, table)
  expect(await outbox.transact((tx) => tx.get({ Key }))).toEqual({ ...Key, n: 1 })
  await outbox.transact(raise)
  expect(await total(table)).toEqual({
    ...Key,
    n: 2,
    obRevision: expect.not.stringContaining(recorded.obRevision),
  })
})

it("a Scan without the outbox's items still returns the recorded item", async () => {
  const { client, tableName: TableName } = await tableWith(engine, [recorded])
  const { Items } = await client.send(new ScanCommand(current.withoutOutboxItems({ TableName })))
  expect(Items).toEqual([recorded])
})

describe.each<[string, (tx: current.Transaction) => void]>([
  ['an update', (tx) => tx.update(ADD_ONE)],
  ['a put that copies the revision', (tx) => tx.put({ Item: { ...recorded, n: 2 } })],
  ['a put that drops the revision', (tx) => tx.put({ Item: { ...Key, n: 2 } })],
])('after a rollback to 0.8.0, %s', (_, change) => {
  it('changes the recorded item, and the next upgrade continues from there', async () => {
    const table = await tableWith(engine, [recorded])
    await outboxOf(earlier, table).transact(change)
    await outboxOf(current, table).transact(raise)
    expect(await total(table)).toMatchObject({ n: 3 })
  })

  it('is noticed by a transaction that is still running', async () => {
    const table = await tableWith(engine, [recorded])
    const running = outboxOf(current, table).transact(async (tx) => {
      await raise(tx)
      await outboxOf(earlier, table).transact(change)
    })
    await expect(running).rejects.toMatchObject({ code: 'CONFLICT' })
  })
})

describe('a batch of three events on one item', () => {
  async function setUp() {
    const table = await engine.table()
    vi.stubEnv('OUTBOX_INBOX_TABLE_NAME', table.tableName)
    const events = ['a', 'b', 'c'].map((aggregateId) =>
      changed(current).create({ aggregateId, data: { step: 0 } }),
    )
    const batch = batchOf(await commit(engine, current, events))
    const deliver = (
      consumer: Release,
      outbox: Release,
      effect: (tx: current.Transaction) => unknown,
      attempts?: number,
    ) =>
      consumer.createConsumer(
        consumer.defineConsumer('Totals', { events: [changed(consumer)], effects: 'transaction' }),
        { Changed: async (_, tx) => void (await effect(tx)) },
        { client: table.client, outbox: outboxOf(outbox, table), attempts },
      )(batch, context)
    return { table, deliver }
  }

  it('is not counted again after a rollback to 0.8.0', async () => {
    const { table, deliver } = await setUp()
    expect(await deliver(current, current, raise)).toEqual(succeeded)
    expect(await deliver(earlier, earlier, (tx) => tx.update(ADD_ONE))).toEqual(succeeded)
    expect(await total(table)).toMatchObject({ n: 3 })
  })

  it("is counted with `tx.get` by a consumer of 0.8.0 that has today's outbox and `attempts`", async () => {
    const { table, deliver } = await setUp()
    expect(await deliver(earlier, current, raise, 3)).toEqual(succeeded)
    expect(await total(table)).toMatchObject({ n: 3 })
  })

  it("is counted by today's consumer with an outbox of 0.8.0, but only without `tx.get`", async () => {
    const { table, deliver } = await setUp()
    expect(await deliver(current, earlier, raise)).toMatchObject({ batchItemFailures: [{}, {}, {}] })
    expect(await deliver(current, earlier, (tx) => tx.update(ADD_ONE))).toEqual(succeeded)
    expect(await total(table)).toMatchObject({ n: 3 })
  })
})
