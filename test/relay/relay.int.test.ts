import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { DeleteCommand, GetCommand, PutCommand, QueryCommand } from '@aws-sdk/lib-dynamodb'
import type { DynamoDBBatchResponse } from 'aws-lambda'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it } from 'vitest'
import { OWNER, OWNER_INDEX } from '../../lib/store/layout.js'
import { OutboxStore } from '../../lib/store/outbox-store.js'
import { RecordingSink } from '../support/delivery/recording-sink.js'
import { idOf, keyOf, outboxItem, streamRecord } from '../support/delivery/rows.js'
import {
  ACCEPTED,
  each,
  INTERNAL,
  MALFORMED,
  REFUSED,
  type Script,
  ScriptedDestination,
} from '../support/delivery/scripted-destination.js'
import { type EngineTable, useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { FakeClock } from '../support/fake-clock.js'
import { NO_FAILURES, relayBetween } from './set-up.js'

// The table is a real DynamoDB engine, but the tests build the stream records. They rely on this behaviour of AWS: a
// PartiQL UPDATE whose WHERE fails returns ConditionalCheckFailed and creates nothing, and a row without `obShard` is
// not in the index.
const engine = useDynamoDbEngine()

interface EngineSetup {
  readonly table: EngineTable
  /** Handles the rows' records. `forged` overrides attributes in their images. */
  readonly handle: (
    ids: readonly string[],
    forged?: Readonly<Record<string, unknown>>,
  ) => Promise<DynamoDBBatchResponse>
  readonly get: (id: string) => Promise<Record<string, unknown> | undefined>
  readonly indexed: (owner: string, id: string) => Promise<string[]>
  readonly sent: () => string[]
  readonly details: () => string[]
  readonly notices: () => number
  /** Runs `work` after the next response from the table, which is the relay's read. */
  readonly afterLookUp: (work: () => Promise<unknown>) => void
}

async function setUp(ids: readonly string[], answer: Script['answer']): Promise<EngineSetup> {
  const table = await engine.table()
  const items = new Map(ids.map((id) => [id, itemOf(id)]))
  for (const Item of items.values())
    await table.client.send(new PutCommand({ TableName: table.tableName, Item }))
  table.sent.length = 0
  const clock = new FakeClock()
  const destination = new ScriptedDestination(clock, { answer })
  const client = new SQSClient({ region: 'eu-west-1' })
  const sqs = mockClient(client)
  sqs.on(SendMessageCommand).resolves({})
  const store = new OutboxStore(table.client, table)
  const relay = relayBetween(store, destination, clock, client, {}, new RecordingSink())
  return {
    table,
    afterLookUp: (work) => {
      let waiting = true
      table.client.middlewareStack.add(
        (next) => async (args) => {
          const result = await next(args)
          if (!waiting) return result
          waiting = false
          await work()
          return result
        },
        { step: 'initialize' },
      )
    },
    handle: (batch, forged = {}) =>
      relay.handle(
        {
          Records: batch.map((id, index) => streamRecord({ ...items.get(id), ...forged }, String(index + 1))),
        },
        { getRemainingTimeInMillis: () => 60_000 },
      ),
    get: async (id) => {
      const { pk, sk } = itemOf(id)
      const { Item } = await table.client.send(
        new GetCommand({ TableName: table.tableName, Key: { pk, sk }, ConsistentRead: true }),
      )
      return Item
    },
    indexed: async (owner, id) => {
      const { Items = [] } = await table.client.send(
        new QueryCommand({
          TableName: table.tableName,
          IndexName: OWNER_INDEX,
          KeyConditionExpression: 'obShard = :shard',
          ExpressionAttributeValues: { ':shard': `${owner}${shardOf(id)}` },
        }),
      )
      return Items.map(({ sk }) => String(sk))
    },
    sent: () => destination.accepted.map(idOf),
    details: () => destination.accepted.map(({ detail }) => detail),
    notices: () => sqs.commandCalls(SendMessageCommand).length,
  }
}

function itemOf(id: string): Record<string, string> {
  const { partition, sort } = keyOf(id)
  return { pk: partition, sk: sort, ...outboxItem(id.slice(0, 1), id) }
}

it('writes every outcome of a batch to its row', async () => {
  const ids = ['a1', 'b1', 'c1', 'd1', 'e1']
  const { handle, get, indexed, sent, notices } = await setUp(
    ids,
    each((event) => {
      if (idOf(event) === 'b1') return MALFORMED
      if (idOf(event) === 'c1') return REFUSED
      return idOf(event) === 'd1' ? INTERNAL : ACCEPTED
    }),
  )
  expect(await handle(ids)).toEqual(NO_FAILURES)
  expect(sent()).toEqual(['a1', 'e1'])
  expect(await get('a1')).toEqual({
    ...withoutShard(itemOf('a1')),
    obStatus: 'PUBLISHED',
    obPublishedAt: expect.stringMatching(/^2026-03-01T12:00:0\d\.\d{3}Z$/),
    expiresAt: expect.any(Number),
  })
  expect(await get('b1')).toMatchObject({
    obStatus: 'DEAD',
    obDeaths: 1,
    obAttempts: 1,
    obDetail: itemOf('b1')['obDetail'],
  })
  expect(await get('c1')).toMatchObject({
    obStatus: 'PENDING',
    obAttempts: 1,
    obError: 'InvalidArgument: Not this one',
  })
  const postponed = await get('d1')
  expect(postponed).toMatchObject({ obStatus: 'PENDING' })
  expect(postponed?.['obAttempts']).toBeUndefined()
  expect(notices()).toBe(1)
  expect(await indexed(OWNER.relay, 'a1')).toEqual([])
  expect(await indexed(OWNER.operator, 'b1')).toEqual(['b1'])
  // Other aggregates may share the shard.
  expect(await indexed(OWNER.retry, 'c1')).toContain('c1')
  expect(await indexed(OWNER.retry, 'd1')).toContain('d1')
})

it('sends what the row contains, not the record, and needs only one read', async () => {
  const { table, handle, details, get } = await setUp(
    ['a1', 'b1'],
    each(() => ACCEPTED),
  )
  const forged = { obDetail: '{"metadata":{"eventId":"a1"},"data":"forged"}', obType: 'Forged', obDeaths: 3 }
  expect(await handle(['a1', 'b1'], forged)).toEqual(NO_FAILURES)
  expect(details()).toEqual(['a1', 'b1'].map((id) => itemOf(id)['obDetail']))
  expect(table.sent).toEqual(['BatchGetItem', 'BatchExecuteStatement'])
  expect(await get('a1')).toMatchObject({ obStatus: 'PUBLISHED', obType: itemOf('a1')['obType'] })
})

it('only reads a batch that was already published', async () => {
  const { table, handle, sent } = await setUp(
    ['a1', 'a2'],
    each(() => ACCEPTED),
  )
  await handle(['a1', 'a2'])
  table.sent.length = 0
  expect(await handle(['a1', 'a2'])).toEqual(NO_FAILURES)
  expect([sent(), table.sent]).toEqual([['a1', 'a2'], ['BatchGetItem']])
})

it('marks a hundred events in four calls of 25', async () => {
  const ids = Array.from({ length: 100 }, (_, index) => `a${String(index).padStart(3, '0')}`)
  const { table, handle, sent, get } = await setUp(
    ids,
    each(() => ACCEPTED),
  )
  expect(await handle(ids)).toEqual(NO_FAILURES)
  expect(sent()).toEqual(ids)
  expect(table.sent).toEqual(['BatchGetItem', ...Array.from({ length: 4 }, () => 'BatchExecuteStatement')])
  expect(await get('a099')).toMatchObject({ obStatus: 'PUBLISHED' })
})

it('does not resend an event if the response to its mark is lost', async () => {
  const setup = await setUp(['a1'], (events) => {
    // The rows have been read, so the next request is the mark.
    setup.table.loseNextAnswer()
    return { kind: 'answered', entries: events.map(() => ACCEPTED) }
  })
  expect(await setup.handle(['a1'])).toEqual(NO_FAILURES)
  expect(await setup.get('a1')).toMatchObject({ obStatus: 'PUBLISHED' })
  expect(setup.sent()).toEqual(['a1'])
})

it("keeps another worker's claim on a failed event, but still marks an accepted one as published", async () => {
  const obDue = '2026-03-01T12:30:00.000Z#another'
  const { table, handle, get, afterLookUp } = await setUp(
    ['a1', 'b1'],
    each((event) => (idOf(event) === 'a1' ? REFUSED : ACCEPTED)),
  )
  const taken = ['a1', 'b1'].map((id) => ({ ...itemOf(id), obShard: `${OWNER.retry}${shardOf(id)}`, obDue }))
  afterLookUp(async () => {
    for (const Item of taken) await table.client.send(new PutCommand({ TableName: table.tableName, Item }))
  })
  expect(await handle(['a1', 'b1'])).toEqual(NO_FAILURES)
  expect(await get('a1')).toEqual(taken[0])
  expect(await get('b1')).toMatchObject({ obStatus: 'PUBLISHED' })
})

it('does not recreate a row that is deleted while its event is sent', async () => {
  const { table, handle, get, sent, notices, afterLookUp } = await setUp(
    ['a1', 'b1', 'c1'],
    each((event) => {
      if (idOf(event) === 'b1') return MALFORMED
      return idOf(event) === 'c1' ? REFUSED : ACCEPTED
    }),
  )
  afterLookUp(async () => {
    for (const { pk, sk } of ['a1', 'b1', 'c1'].map(itemOf))
      await table.client.send(new DeleteCommand({ TableName: table.tableName, Key: { pk, sk } }))
  })
  expect(await handle(['a1', 'b1', 'c1'])).toEqual(NO_FAILURES)
  expect([sent(), notices()]).toEqual([['a1'], 0])
  expect([await get('a1'), await get('b1'), await get('c1')]).toEqual([undefined, undefined, undefined])
})

it('retries a failed read, and sends nothing until it succeeds', async () => {
  const { handle, sent, afterLookUp } = await setUp(
    ['a1', 'b1'],
    each(() => ACCEPTED),
  )
  const sentBefore: string[][] = []
  afterLookUp(async () => {
    sentBefore.push(sent())
    throw Object.assign(new Error('no'), { name: 'InternalServerError' })
  })
  expect(await handle(['a1', 'b1'])).toEqual(NO_FAILURES)
  expect([sentBefore, sent()]).toEqual([[[]], ['a1', 'b1']])
})

/** A row's `obShard` without the owner's letter. */
function shardOf(id: string): string {
  return String(itemOf(id)['obShard']).slice(1)
}

function withoutShard({ obShard: _, ...item }: Record<string, string>): Record<string, string> {
  return item
}
