import { BatchExecuteStatementCommand, BatchGetItemCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { marshall } from '@aws-sdk/util-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { beforeEach, describe, expect, it } from 'vitest'
import { OutboxStore, type RowChange } from '../../lib/store/outbox-store.js'
import { keyText } from '../../lib/store/row.js'
import { found } from '../support/delivery/rows.js'

const client = DynamoDBDocumentClient.from(new DynamoDBClient({ region: 'eu-west-1' }))
const dynamodb = mockClient(client)
const store = new OutboxStore(client, {
  tableName: 'orders',
  keys: { partitionKey: 'pk', sortKey: 'sk' },
  ttlAttribute: 'expiresAt',
})

beforeEach(() => {
  dynamodb.reset()
})

const key = (index: number): { partition: string; sort: string } => ({
  partition: 'OUTBOX#Thing#1',
  sort: `e${index}`,
})
const changes = (count: number): RowChange[] =>
  Array.from({ length: count }, (_, index) => ({
    key: key(index),
    transition: 'noticeSent',
    values: { diedAt: 'd', newShard: 'D#eu-west-1#11' },
  }))

describe('OutboxStore.apply', () => {
  it('reads the response row by row, and counts only an entry without an error as done', async () => {
    dynamodb.on(BatchExecuteStatementCommand).resolves({
      Responses: [
        { TableName: 'orders' },
        { Error: { Code: 'ConditionalCheckFailed', Message: 'no' } },
        { Error: { Code: 'ThrottlingError' } },
        { Error: {} },
      ],
    })
    expect(await store.apply(changes(5))).toEqual([
      { kind: 'done' },
      { kind: 'condition-failed' },
      { kind: 'failed', errorCode: 'ThrottlingError' },
      { kind: 'failed', errorCode: 'UnknownError' },
      { kind: 'failed', errorCode: 'NoAnswer' },
    ])
  })

  it('writes at most 25 rows per call, and a failed call fails only its rows', async () => {
    const throttled = Object.assign(new Error('slow down'), { name: 'ThrottlingException' })
    dynamodb.on(BatchExecuteStatementCommand).callsFake(({ Statements }) => {
      if (Statements[0].Parameters.some(({ S }: { S?: string }) => S === 'e25')) throw throttled
      return { Responses: Statements.map(() => ({})) }
    })
    const results = await store.apply(changes(60))
    expect(
      dynamodb.commandCalls(BatchExecuteStatementCommand).map(({ args }) => args[0].input.Statements?.length),
    ).toEqual([25, 25, 10])
    expect(results.map(({ kind }) => kind)).toEqual([
      ...Array(25).fill('done'),
      ...Array(25).fill('failed'),
      ...Array(10).fill('done'),
    ])
    expect(results[25]).toEqual({ kind: 'failed', errorCode: 'ThrottlingException' })
  })

  it('fails only the invalid row if DynamoDB rejects the whole call because of it', async () => {
    dynamodb.on(BatchExecuteStatementCommand).callsFake(({ Statements }) => {
      if (JSON.stringify(Statements).includes('"e1"'))
        throw Object.assign(new Error('invalid'), { name: 'ValidationException' })
      return { Responses: Statements.map(() => ({})) }
    })
    expect(await store.apply(changes(3))).toEqual([
      { kind: 'done' },
      { kind: 'failed', errorCode: 'ValidationException', permanent: true },
      { kind: 'done' },
    ])
  })

  it('makes no call if there are no changes', async () => {
    expect(await store.apply([])).toEqual([])
    expect(dynamodb.calls()).toHaveLength(0)
  })
})

describe('OutboxStore.lookUp', () => {
  it('reads consistently, in calls of at most 100 keys, and only what it needs', async () => {
    dynamodb.on(BatchGetItemCommand).resolves(found('orders', []))
    await store.lookUp(Array.from({ length: 201 }, (_, index) => key(index)))
    const requests = dynamodb
      .commandCalls(BatchGetItemCommand)
      .map(({ args }) => args[0].input.RequestItems?.['orders'])
    expect(requests.map((request) => request?.Keys?.length)).toEqual([100, 100, 1])
    for (const request of requests) {
      expect(request?.ConsistentRead).toBe(true)
      expect(Object.values(request?.ExpressionAttributeNames ?? {}).sort()).toEqual([
        'obDiedAt',
        'obDue',
        'obShard',
        'obStatus',
        'pk',
        'sk',
      ])
    }
  })

  it('removes duplicate keys, which DynamoDB would reject', async () => {
    dynamodb
      .on(BatchGetItemCommand)
      .resolves(found('orders', [{ pk: 'OUTBOX#Thing#1', sk: 'e1', obStatus: 'PENDING' }]))
    const { states } = await store.lookUp([key(1), key(2), key(1)])
    expect(
      dynamodb.commandCalls(BatchGetItemCommand)[0]?.args[0].input.RequestItems?.['orders']?.Keys,
    ).toEqual([marshall({ pk: 'OUTBOX#Thing#1', sk: 'e1' }), marshall({ pk: 'OUTBOX#Thing#1', sk: 'e2' })])
    expect([...states.keys()]).toEqual([keyText(key(1))])
  })

  it('distinguishes unprocessed keys from deleted rows', async () => {
    dynamodb.on(BatchGetItemCommand).resolves({
      ...found('orders', [
        { pk: 'OUTBOX#Thing#1', sk: 'e1', obStatus: 'DEAD', obShard: 'D#eu-west-1#11', obDue: 'd' },
      ]),
      UnprocessedKeys: { orders: { Keys: [marshall({ pk: 'OUTBOX#Thing#1', sk: 'e2' })] } },
    })
    const { states, unread } = await store.lookUp([key(1), key(2), key(3)])
    expect(states).toEqual(
      new Map([[keyText(key(1)), { status: 'DEAD', shard: 'D#eu-west-1#11', due: 'd' }]]),
    )
    expect(unread).toEqual(new Set([keyText(key(2))]))
  })

  it('throws if the call fails', async () => {
    dynamodb
      .on(BatchGetItemCommand)
      .rejects(Object.assign(new Error('no'), { name: 'AccessDeniedException' }))
    await expect(store.lookUp([key(1)])).rejects.toMatchObject({ name: 'AccessDeniedException' })
  })
})
