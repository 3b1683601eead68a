import { randomUUID } from 'node:crypto'
import { CreateTableCommand, DeleteTableCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb'
import { expect, it, onTestFinished } from 'vitest'
import { OutboxStore } from '../../lib/store/outbox-store.js'
import { startCloud } from '../../local/test/support/start-cloud.js'
import { TABLE } from '../../local/test/support/templates.js'
import { tableInput } from '../support/table-input.js'

// These run through the local cloud, which corrects the bundled engine's PartiQL. They hold on DynamoDB Local too.

async function setUp(partitionKey: string, sortKey: string, ttlAttribute: string) {
  const cloud = await startCloud({ Table: TABLE })
  const dynamodb = new DynamoDBClient(cloud.clientConfig)
  const layout = { tableName: `partiql.${randomUUID()}`, keys: { partitionKey, sortKey }, ttlAttribute }
  const TableName = layout.tableName
  await dynamodb.send(new CreateTableCommand(tableInput(TableName, layout)))
  onTestFinished(async () => {
    await dynamodb.send(new DeleteTableCommand({ TableName }))
    dynamodb.destroy()
  })
  const client = DynamoDBDocument.from(dynamodb)
  const items = async () => (await client.scan({ TableName, ConsistentRead: true })).Items
  return { client, layout, TableName, items }
}

it('DynamoDB accepts repeated clauses and rejects a list after REMOVE, in every kind of PartiQL call', async () => {
  const { client, TableName, items } = await setUp('pk', 'sk', 'ttl')
  const key = { pk: 'p', sk: 's' }
  const before = { ...key, a: 1, b: 2 }
  const cases: readonly (readonly [clauses: string, parameters: number[], after?: object])[] = [
    ['REMOVE a REMOVE b', [], {}],
    ['SET c=? remove "a" SET d=? REMOVE b', [3, 4], { c: 3, d: 4 }],
    [
      `REMOVE a SET b=['it''s', 'REMOVE a, b'], c={'x': -1.5}`,
      [],
      { b: ["it's", 'REMOVE a, b'], c: { x: -1.5 } },
    ],
    ['REMOVE a, b', []],
  ]
  for (const [clauses, parameters, after] of cases) {
    const statement = {
      Statement: `UPDATE "${TableName}" ${clauses} WHERE pk=? AND sk=?`,
      Parameters: [...parameters, 'p', 's'],
    }
    const deleteMissing = { Statement: `DELETE FROM "${TableName}" WHERE pk='missing' AND sk='s'` }
    const calls: readonly (() => Promise<string | undefined>)[] = [
      () => client.executeStatement(statement).then(() => 'done'),
      () => client.executeTransaction({ TransactStatements: [statement] }).then(() => 'done'),
      async () => {
        const { Responses = [] } = await client.batchExecuteStatement({
          Statements: [deleteMissing, statement],
        })
        expect(Responses[0]?.Error).toBeUndefined()
        return Responses[1]?.Error?.Code ?? 'done'
      },
    ]
    for (const call of calls) {
      await client.put({ TableName, Item: before })
      expect(await call().catch(String), clauses).toMatch(after === undefined ? /^Validation/ : /^done$/)
      expect(await items(), clauses).toEqual([after === undefined ? before : { ...key, ...after }])
    }
  }
})

it.each([
  ['key.partition', 'key[0]', 'ttl'],
  ['pk', 'sk', 'expires.at'],
])('marks and deletes rows with the attribute names %s, %s and %s', async (partitionKey, sortKey, ttl) => {
  const { client, layout, TableName, items } = await setUp(partitionKey, sortKey, ttl)
  const store = new OutboxStore(client, layout)
  const key = { partition: 'OUTBOX#Thing#1', sort: 'e1' }
  const row = { [partitionKey]: key.partition, [sortKey]: key.sort, obDue: 'due' }
  await client.put({ TableName, Item: { ...row, obStatus: 'PENDING', obShard: 'P#us-east-1#00' } })
  const publish = { key, transition: 'publish', values: { publishedAt: 'now', expiresAt: 7 } } as const
  const archive = { key, transition: 'archive', values: { seenDue: 'due' } } as const

  expect(await store.apply([archive])).toEqual([{ kind: 'condition-failed' }])
  expect(await store.apply([{ ...publish, key: { ...key, sort: 'missing' } }, publish])).toEqual([
    { kind: 'condition-failed' },
    { kind: 'done' },
  ])
  expect(await items()).toEqual([{ ...row, obStatus: 'PUBLISHED', obPublishedAt: 'now', [ttl]: 7 }])
  expect(await store.apply([publish])).toEqual([{ kind: 'condition-failed' }])
  expect(await store.apply([archive])).toEqual([{ kind: 'done' }])
  expect(await items()).toEqual([])
})
