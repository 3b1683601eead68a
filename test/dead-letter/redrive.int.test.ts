import { DeleteCommand, GetCommand, PutCommand, QueryCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { expect, it } from 'vitest'
import { notice } from '../../lib/dead-letter/notice.js'
import { Redrive } from '../../lib/dead-letter/redrive.js'
import { readRow } from '../../lib/delivery/pending-row.js'
import { OWNER, OWNER_INDEX } from '../../lib/store/layout.js'
import { OutboxStore } from '../../lib/store/outbox-store.js'
import { keyAttributes, type RowKey, rowKey } from '../../lib/store/row.js'
import { DIED_AT, deadItem, makeDeath, sqsEvent } from '../support/delivery/dead-letters.js'
import { RecordingSink } from '../support/delivery/recording-sink.js'
import { outboxItem } from '../support/delivery/rows.js'
import { type EngineTable, LAYOUTS, useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { FakeClock } from '../support/fake-clock.js'

// The tests rely on this behaviour of AWS: an update whose condition fails, or that finds no item, changes nothing.
const engine = useDynamoDbEngine()
const NO_FAILURES = { batchItemFailures: [] }

async function deadRow(table: EngineTable, id: string): Promise<RowKey> {
  const key = rowKey({ aggregateType: 'thing', aggregateId: 'a', eventId: id }, table.keys)
  const Item = {
    ...keyAttributes(key, table.keys),
    ...deadItem(outboxItem('a', id)),
    foreign: new Set(['x']),
  }
  await table.client.send(new PutCommand({ TableName: table.tableName, Item }))
  return key
}

const get = async (table: EngineTable, key: RowKey): Promise<Record<string, unknown> | undefined> =>
  (
    await table.client.send(
      new GetCommand({
        TableName: table.tableName,
        Key: keyAttributes(key, table.keys),
        ConsistentRead: true,
      }),
    )
  ).Item

async function noticeFrom(table: EngineTable, key: RowKey, diedAt: string = DIED_AT): Promise<string> {
  const row = readRow({ ...(await get(table, key)) }, key)
  if (row === undefined) throw new TypeError('There is no such row')
  return notice(makeDeath({}, { row, diedAt }), table).body
}

/** Creates a separate worker. Workers share only the table. */
function worker(table: EngineTable) {
  const telemetry = new RecordingSink()
  const redrive = new Redrive({
    store: new OutboxStore(table.client, table),
    telemetry,
    clock: new FakeClock(),
    random: () => 0.5,
    ...table,
  })
  const handle = (bodies: readonly string[]) =>
    redrive.handle(sqsEvent(bodies), { getRemainingTimeInMillis: () => 60_000 })
  return { telemetry, handle }
}

it.each(Object.entries(LAYOUTS))('a notice redrives its row in a table with %s', async (_, layout) => {
  const table = await engine.table(layout)
  const key = await deadRow(table, 'e1')
  const before = await get(table, key)
  const { handle } = worker(table)
  expect(await handle([await noticeFrom(table, key)])).toEqual(NO_FAILURES)
  const { obAttempts: _a, obFailedAt: _f, obError: _e, ...kept } = before ?? {}
  expect(await get(table, key)).toEqual({
    ...kept,
    obStatus: 'PENDING',
    obShard: `${OWNER.retry}${String(before?.['obShard']).slice(1)}`,
    obDue: expect.stringMatching(/^2026-03-01T12:00:0/),
    obRedrivenAt: expect.stringMatching(/^2026-03-01T12:00:0/),
    obRedrivenBy: 'AROAEXAMPLE:alice via sqs:redrive-queue',
  })
  const owed = await table.client.send(
    new QueryCommand({
      TableName: table.tableName,
      IndexName: OWNER_INDEX,
      KeyConditionExpression: 'obShard = :shard',
      ExpressionAttributeValues: { ':shard': `${OWNER.retry}${String(before?.['obShard']).slice(1)}` },
    }),
  )
  expect(owed.Items).toHaveLength(1)
})

it('redrives a row once if ten workers get the same notice concurrently', async () => {
  const table = await engine.table()
  const key = await deadRow(table, 'e1')
  const body = await noticeFrom(table, key)
  const workers = Array.from({ length: 10 }, () => worker(table))
  const answers = await Promise.all(workers.map(({ handle }) => handle([body, body])))
  const redriven = workers.map(({ telemetry }) => telemetry.counts['EventsRedriven'] ?? 0)
  expect(redriven.reduce((sum, count) => sum + count)).toBe(1)
  // Workers that conflicted on the item may report a failure. Their retry finds the row already redriven.
  const again = answers.flatMap(({ batchItemFailures }) => batchItemFailures).map(() => body)
  expect(await worker(table).handle(again)).toEqual(NO_FAILURES)
})

it('redrives a row once and reports success if the response to the write is lost', async () => {
  const table = await engine.table()
  const key = await deadRow(table, 'e1')
  const { handle, telemetry } = worker(table)
  const body = await noticeFrom(table, key)
  table.client.middlewareStack.add(
    (next, { commandName }) =>
      (args) => {
        if (commandName === 'UpdateCommand') table.loseNextAnswer()
        return next(args)
      },
    { step: 'initialize' },
  )
  expect(await handle([body])).toEqual(NO_FAILURES)
  expect(telemetry.counts).toEqual({ EventsRedriven: 1 })
  expect(await get(table, key)).toMatchObject({ obStatus: 'PENDING', obDeaths: 1 })
})

it('ignores an old notice if the row has become a dead letter again since', async () => {
  const table = await engine.table()
  const key = await deadRow(table, 'e1')
  const before = await get(table, key)
  const { handle, telemetry } = worker(table)
  expect(await handle([await noticeFrom(table, key, '2026-03-01T11:00:00.000Z#0badcafe')])).toEqual(
    NO_FAILURES,
  )
  expect(await get(table, key)).toEqual(before)
  expect(telemetry.counts).toEqual({ RedrivesSettled: 1 })
})

it('does not recreate a deleted row, and keeps its notice', async () => {
  const table = await engine.table()
  const key = await deadRow(table, 'e1')
  const body = await noticeFrom(table, key)
  await table.client.send(
    new DeleteCommand({ TableName: table.tableName, Key: keyAttributes(key, table.keys) }),
  )
  expect(await worker(table).handle([body])).toEqual({ batchItemFailures: [{ itemIdentifier: 'message-1' }] })
  const { Items } = await table.client.send(new ScanCommand({ TableName: table.tableName }))
  expect(Items).toEqual([])
})
