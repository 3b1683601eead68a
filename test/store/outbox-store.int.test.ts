import { DeleteCommand, NumberValue, PutCommand, QueryCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it } from 'vitest'
import { OWNER_INDEX } from '../../lib/store/layout.js'
import { OutboxStore } from '../../lib/store/outbox-store.js'
import { keyAttributes, keyText, type RowKey, rowKey } from '../../lib/store/row.js'
import { type EngineTable, LAYOUTS, useDynamoDbEngine } from '../support/dynamodb-engine.js'

const engine = useDynamoDbEngine()

function key(table: EngineTable, eventId: string): RowKey {
  return rowKey({ aggregateType: 'Thing', aggregateId: 'a#b', eventId }, table.keys)
}

async function putRow(table: EngineTable, eventId: string): Promise<RowKey> {
  const itemKey = key(table, eventId)
  await table.client.send(
    new PutCommand({
      TableName: table.tableName,
      Item: {
        ...keyAttributes(itemKey, table.keys),
        obStatus: 'PENDING',
        obShard: 'P#eu-west-1#11',
        obDue: `due-${eventId}`,
        obDetail: 'x'.repeat(1000),
      },
    }),
  )
  return itemKey
}

describe.each(Object.entries(LAYOUTS))('in a table with %s', (_, layout) => {
  it('lookUp returns the state of each row, and leaves out deleted rows', async () => {
    const table = await engine.table(layout)
    const store = new OutboxStore(table.client, table)
    const there = await putRow(table, 'e1')
    const deleted = await putRow(table, 'e2')
    await table.client.send(
      new DeleteCommand({ TableName: table.tableName, Key: keyAttributes(deleted, table.keys) }),
    )
    const marked = await putRow(table, 'e3')
    await store.apply([
      { key: marked, transition: 'publish', values: { publishedAt: 'now', expiresAt: 1_796_040_001 } },
    ])

    const { states, unread } = await store.lookUp([there, deleted, marked, key(table, 'never')])
    expect(unread.size).toBe(0)
    expect(states).toEqual(
      new Map([
        [keyText(there), { status: 'PENDING', shard: 'P#eu-west-1#11', due: 'due-e1' }],
        [keyText(marked), { status: 'PUBLISHED', shard: undefined, due: 'due-e3' }],
      ]),
    )
  })

  it('a row stays in the owner index until it is published', async () => {
    const table = await engine.table(layout)
    const store = new OutboxStore(table.client, table)
    const itemKey = await putRow(table, 'e1')
    const indexed = async (): Promise<unknown> =>
      (
        await table.client.send(
          new QueryCommand({
            TableName: table.tableName,
            IndexName: OWNER_INDEX,
            KeyConditionExpression: 'obShard = :shard',
            ExpressionAttributeValues: { ':shard': 'P#eu-west-1#11' },
          }),
        )
      ).Items
    // Both local engines update their indexes immediately. On AWS there is a short delay.
    expect(await indexed()).toEqual([
      { ...keyAttributes(itemKey, table.keys), obShard: 'P#eu-west-1#11', obDue: 'due-e1' },
    ])
    await store.apply([{ key: itemKey, transition: 'publish', values: { publishedAt: 'now', expiresAt: 1 } }])
    expect(await indexed()).toEqual([])
  })
})

it('lookUp finds all rows if the keys need several calls', async () => {
  const table = await engine.table()
  const store = new OutboxStore(table.client, table)
  const keys: RowKey[] = []
  for (let index = 0; index < 205; index += 1) keys.push(await putRow(table, `e${index}`))
  table.sent.length = 0
  // DynamoDB rejects a call with a duplicate key, so the store must remove this one.
  const { states } = await store.lookUp([...keys, ...keys.slice(0, 1)])
  expect(table.sent).toEqual(Array(3).fill('BatchGetItem'))
  expect([...states.keys()].sort()).toEqual(keys.map(keyText).sort())
  expect(states.get(keyText(key(table, 'e204')))?.due).toBe('due-e204')
})

it('a missing table causes an error instead of an empty result', async () => {
  const table = await engine.table()
  const store = new OutboxStore(table.client, { ...table, tableName: 'missing' })
  await expect(store.lookUp([key(table, 'e')])).rejects.toMatchObject({ name: 'ResourceNotFoundException' })
  const results = await store.apply([
    { key: key(table, 'e'), transition: 'noticeSent', values: { diedAt: 'd', newShard: 's' } },
  ])
  expect(results).toEqual([{ kind: 'failed', errorCode: expect.stringMatching(/^ResourceNotFound/) }])
})

describe('OutboxStore.read', () => {
  it("returns only the outbox's attributes", async () => {
    const table = await engine.table()
    const store = new OutboxStore(table.client, table)
    const itemKey = key(table, 'e1')
    const ours = {
      ...keyAttributes(itemKey, table.keys),
      obStatus: 'PENDING',
      obShard: 'R#eu-west-1#11',
      obDue: 'due',
      obAttempts: 3,
      obDetail: '{}',
    }
    const Item = { ...ours, foreign: new Set([1]), list: [null, { a: 1 }] }
    await table.client.send(new PutCommand({ TableName: table.tableName, Item }))
    const { rows, unread } = await store.read([itemKey, key(table, 'gone')])
    expect([...rows]).toEqual([[keyText(itemKey), ours]])
    expect(unread.size).toBe(0)
  })

  it('reads an edited row whose numbers are too large for JavaScript to represent exactly', async () => {
    const table = await engine.table()
    const store = new OutboxStore(table.client, table)
    const itemKey = key(table, 'e1')
    const Item = {
      ...keyAttributes(itemKey, table.keys),
      obStatus: NumberValue.from('1e100'),
      obAttempts: NumberValue.from('12345678901234567890'),
    }
    await table.client.send(new PutCommand({ TableName: table.tableName, Item }))
    const { rows } = await store.read([itemKey])
    expect(rows.get(keyText(itemKey))).toMatchObject({ obStatus: 1e100, obAttempts: 1.2345678901234567e19 })
    expect((await store.lookUp([itemKey])).states.get(keyText(itemKey))).toMatchObject({ status: 1e100 })
  })
})
