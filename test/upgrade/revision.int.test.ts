// Format 8 adds `obRevision` to an item that a transaction has read and put.
import { readFileSync } from 'node:fs'
import { ScanCommand } from '@aws-sdk/lib-dynamodb'
import { expect, it } from 'vitest'
import { Outbox, type Transaction, withoutOutboxItems } from '../../lib/index.js'
import type { EngineTable } from '../support/dynamodb-engine.js'
import { items, setUpFormats, tableWith } from './set-up-formats.js'

const engine = setUpFormats()
// An item at the top of a recording counts as the outbox's own.
const { item: recorded } = JSON.parse(readFileSync(new URL('formats/8.json', import.meta.url), 'utf8')).user

const Key = { pk: 'TOTAL', sk: 'TOTAL' }

const outboxOf = ({ tableName, client }: EngineTable) => new Outbox({ tableName, client, source: 'things' })
const total = async (table: EngineTable) => (await items(table)).find(({ pk }) => pk === Key.pk)

async function raise(tx: Transaction): Promise<void> {
  const item = await tx.get<{ n: number }>({ Key })
  tx.put({ Item: { ...Key, n: (item?.n ?? 0) + 1 } })
}

it("the recording of format 8 is what today's code writes", async () => {
  const table = await engine.table()
  await outboxOf(table).transact(raise)
  const expected = { ...recorded, obRevision: expect.stringMatching(/^[\w-]{12}$/) }
  expect([recorded, ...(await items(table))]).toEqual([expected, expected])
})

it('the recorded item is read without its revision, and its next put gives it a new one', async () => {
  const table = await tableWith(engine, [recorded])
  const outbox = outboxOf(table)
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
  const { Items } = await client.send(new ScanCommand(withoutOutboxItems({ TableName })))
  expect(Items).toEqual([recorded])
})
