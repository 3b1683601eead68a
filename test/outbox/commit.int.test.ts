import { GetCommand, PutCommand, QueryCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it } from 'vitest'
import { Outbox } from '../../lib/outbox/outbox.js'
import { type EngineTable, LAYOUTS, useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { anythingGoes } from '../support/events.js'

const engine = useDynamoDbEngine()

type Row = Readonly<Record<string, unknown>>

function outboxOf({ tableName, keys, client }: EngineTable): Outbox {
  return new Outbox({ tableName, keys, client, source: 'shop', traceHeader: () => undefined })
}

/** Returns the key of a user's item. */
function keyOf({ keys }: EngineTable, name: string): Record<string, string> {
  return { [keys.partitionKey]: name, ...(keys.sortKey === undefined ? {} : { [keys.sortKey]: 'item' }) }
}

async function scanAll({ client, tableName }: EngineTable): Promise<Row[]> {
  const { Items = [] } = await client.send(new ScanCommand({ TableName: tableName, ConsistentRead: true }))
  return Items
}

async function get(
  { client, tableName }: EngineTable,
  key: Record<string, string>,
): Promise<Row | undefined> {
  const { Item } = await client.send(new GetCommand({ TableName: tableName, Key: key, ConsistentRead: true }))
  return Item
}

describe.each(Object.entries(LAYOUTS))('in a table with %s', (_, layout) => {
  it('the change and its events commit together, and the rows have all their attributes', async () => {
    const table = await engine.table(layout)
    const placed = anythingGoes.create({
      aggregateId: 'a#1',
      aggregateVersion: 7,
      correlationId: 'chain',
      data: { text: 'Grüße 👋', empty: '' },
    })
    const delayed = anythingGoes.create({
      aggregateId: 'a#1',
      correlationId: 'chain',
      availableAt: new Date('2030-01-01T00:00:00.000Z'),
      data: null,
    })
    const item = { ...keyOf(table, 'order'), total: 5 }
    const before = new Date().toISOString()
    const result = await outboxOf(table).transact((tx) => {
      tx.put({ Item: item })
      tx.publish(placed, delayed)
      return 'result'
    })
    expect(result).toBe('result')
    expect(table.sent).toEqual(['TransactWriteItems'])

    const { partitionKey, sortKey } = table.keys
    const keyOfRow = (eventId: string): Record<string, string> =>
      sortKey === undefined
        ? { [partitionKey]: `OUTBOX#Thing#a#1#${eventId}` }
        : { [partitionKey]: 'OUTBOX#Thing#a#1', [sortKey]: eventId }
    const rows = await scanAll(table)
    expect(rows).toHaveLength(3)
    expect(rows).toContainEqual({ ...item, obRevision: expect.any(String) })
    // printf %s 'Thing#a#1' | sha256sum begins with ca; 0xca mod 32 = 10.
    const metadata = `"eventType":"AnythingGoes","schemaVersion":3,"aggregateType":"Thing","aggregateId":"a#1"`
    const first = await get(table, keyOfRow(placed.eventId))
    expect(first).toEqual({
      ...keyOfRow(placed.eventId),
      obSource: 'shop',
      obType: 'AnythingGoes',
      obDetail: `{"metadata":{"eventId":"${placed.eventId}",${metadata},"aggregateVersion":7,"eventIndex":0,"eventCount":1,"occurredAt":"${placed.occurredAt}","correlationId":"chain"},"data":{"text":"Grüße 👋","empty":""}}`,
      obTime: placed.occurredAt,
      obSeq: '0000000000000007.00',
      obStatus: 'PENDING',
      obShard: 'P#eu-west-1#10',
      obDue: expect.stringMatching(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z#[0-9a-f]{8}$/),
    })
    expect(String(first?.['obDue']) >= before).toBe(true)
    expect(await get(table, keyOfRow(delayed.eventId))).toEqual({
      ...keyOfRow(delayed.eventId),
      obSource: 'shop',
      obType: 'AnythingGoes',
      obDetail: `{"metadata":{"eventId":"${delayed.eventId}",${metadata},"eventIndex":0,"eventCount":1,"occurredAt":"${delayed.occurredAt}","availableAt":"2030-01-01T00:00:00.000Z","correlationId":"chain"},"data":null}`,
      obTime: delayed.occurredAt,
      obStatus: 'PENDING',
      obShard: 'S#eu-west-1#10',
      obDue: expect.stringMatching(/^2030-01-01T00:00:00\.000Z#[0-9a-f]{8}$/),
    })
  })

  it('a failed condition writes neither the change nor the event, and the error includes the item', async () => {
    const table = await engine.table(layout)
    const existing = { ...keyOf(table, 'order'), version: 2, tags: new Set(['a']) }
    await table.client.send(new PutCommand({ TableName: table.tableName, Item: existing }))
    const write = outboxOf(table).transact((tx) => {
      tx.put({ Item: keyOf(table, 'another') })
      tx.update({
        Key: keyOf(table, 'order'),
        UpdateExpression: 'SET version = :next',
        ConditionExpression: 'version = :seen',
        ExpressionAttributeValues: { ':seen': 1, ':next': 2 },
      })
      tx.publish(anythingGoes.create({ aggregateId: '1', data: {} }))
    })
    await expect(write).rejects.toMatchObject({
      code: 'CONDITION_FAILED',
      details: { action: 1, path: 'actions[1]', item: existing },
    })
    expect(await scanAll(table)).toEqual([existing])
  })

  it('a failed condition on a missing item says that the item does not exist', async () => {
    const table = await engine.table(layout)
    const write = outboxOf(table).transact((tx) => {
      tx.check({
        Key: keyOf(table, 'order'),
        ConditionExpression: 'attribute_exists(#pk)',
        ExpressionAttributeNames: { '#pk': table.keys.partitionKey },
      })
      tx.publish(anythingGoes.create({ aggregateId: '1', data: {} }))
    })
    await expect(write).rejects.toMatchObject({
      code: 'CONDITION_FAILED',
      message: `The condition of action 0 (ConditionCheck in table \`${table.tableName}\`) failed and there is no such item; nothing was written`,
    })
    expect(await scanAll(table)).toEqual([])
  })

  it('an event that is already in the table is refused, and its row is unchanged', async () => {
    const table = await engine.table(layout)
    const outbox = outboxOf(table)
    const event = anythingGoes.create({ aggregateId: '1', data: { a: 1 } })
    await outbox.transact((tx) => tx.publish(event))
    const committed = await scanAll(table)
    const again = outbox.transact((tx) => {
      tx.put({ Item: keyOf(table, 'order') })
      tx.publish(event)
    })
    await expect(again).rejects.toMatchObject({
      code: 'DUPLICATE_EVENT',
      details: { eventId: event.eventId },
    })
    expect(await scanAll(table)).toEqual(committed)
  })
})

it("events stay out of the user's indexes, and the user's items appear in them", async () => {
  const table = await engine.table(LAYOUTS["a user's table"])
  const item = { ...keyOf(table, 'order'), status: 1, time: 2, source: new Uint8Array([3]) }
  await outboxOf(table).transact((tx) => {
    tx.put({ Item: item })
    tx.publish(anythingGoes.create({ aggregateId: '1', data: {} }))
  })
  for (const name of ['status', 'time', 'source'] as const) {
    const { Items } = await table.client.send(
      new ScanCommand({ TableName: table.tableName, IndexName: `by-${name}` }),
    )
    expect(Items).toEqual([{ ...item, obRevision: expect.any(String) }])
  }
})

it('if several writers change one item concurrently, one commits and the others write nothing', async () => {
  const table = await engine.table()
  const outbox = outboxOf(table)
  await table.client.send(
    new PutCommand({ TableName: table.tableName, Item: { ...keyOf(table, 'order'), version: 1 } }),
  )
  const writers = Array.from({ length: 8 }, (_, writer) =>
    outbox.transact((tx) => {
      tx.update({
        Key: keyOf(table, 'order'),
        UpdateExpression: 'SET version = :next, writer = :writer',
        ConditionExpression: 'version = :seen',
        ExpressionAttributeValues: { ':seen': 1, ':next': 2, ':writer': writer },
      })
      tx.publish(anythingGoes.create({ aggregateId: String(writer), data: {} }))
      return writer
    }),
  )
  const results = await Promise.allSettled(writers)
  const won = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
  expect(won).toHaveLength(1)
  for (const result of results)
    if (result.status === 'rejected') expect(['CONDITION_FAILED', 'CONFLICT']).toContain(result.reason.code)
  const rows = await scanAll(table)
  expect(rows.map((row) => row['pk']).sort()).toEqual([`OUTBOX#Thing#${won[0]}`, 'order'].sort())
})

it('a transaction commits once if its response is lost, because the retry has the same token', async () => {
  // For ten minutes, DynamoDB returns success for a ClientRequestToken that has already committed.
  // https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_TransactWriteItems.html
  const table = await engine.table()
  const event = anythingGoes.create({ aggregateId: '1', data: {} })
  table.loseNextAnswer()
  await outboxOf(table).transact((tx) => {
    tx.update({
      Key: keyOf(table, 'counter'),
      UpdateExpression: 'ADD #n :one',
      ExpressionAttributeNames: { '#n': 'n' },
      ExpressionAttributeValues: { ':one': 1 },
    })
    tx.publish(event)
  })
  expect(table.sent).toEqual(['TransactWriteItems', 'TransactWriteItems'])
  expect(await get(table, keyOf(table, 'counter'))).toMatchObject({ n: 1 })
  expect(await scanAll(table)).toHaveLength(2)
})

it("an aggregate's events share one partition, sorted in the order of their creation", async () => {
  const table = await engine.table()
  const outbox = outboxOf(table)
  const events = Array.from({ length: 5 }, () => anythingGoes.create({ aggregateId: '1', data: {} }))
  for (const event of events) await outbox.transact((tx) => tx.publish(event))
  const { Items = [] } = await table.client.send(
    new QueryCommand({
      TableName: table.tableName,
      KeyConditionExpression: 'pk = :pk',
      ExpressionAttributeValues: { ':pk': 'OUTBOX#Thing#1' },
      ConsistentRead: true,
    }),
  )
  expect(Items.map(({ sk }) => sk)).toEqual(events.map(({ eventId }) => eventId))
})

it('an undefined attribute is left out, as the DocumentClient does', async () => {
  const table = await engine.table()
  const key = keyOf(table, 'book')
  await outboxOf(table).transact((tx) => tx.put({ Item: { ...key, tags: ['new'], lentTo: undefined } }))
  expect(await get(table, key)).toStrictEqual({ ...key, tags: ['new'], obRevision: expect.any(String) })
})
