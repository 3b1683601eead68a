import { GetCommand, PutCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it } from 'vitest'
import { OutboxStore, type RowChange } from '../../lib/store/outbox-store.js'
import { keyAttributes, newFence, type RowKey, rowKey } from '../../lib/store/row.js'
import type { TransitionName, ValuesOf } from '../../lib/store/transitions.js'
import { type EngineTable, LAYOUTS, useDynamoDbEngine } from '../support/dynamodb-engine.js'

// The tests rely on this behaviour of AWS: if a PartiQL UPDATE's WHERE fails or finds no item, only that statement
// returns ConditionalCheckFailed. It changes nothing, and never creates an item.
// https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/ql-reference.update.html
const engine = useDynamoDbEngine()

const SEEN = '2026-11-30T12:00:00.000Z#00000001'
const LEASE = '2026-11-30T12:02:00.000Z#00000002'
const FIRST_DEATH = '2026-11-30T12:00:00.000Z#000000d1'
const SECOND_DEATH = '2026-11-30T13:00:00.000Z#000000d2'

type Row = Readonly<Record<string, unknown>>

const pending = {
  obSource: 'orders',
  obType: 'ThingHappened',
  obDetail: '{"metadata":{},"data":{"text":"Grüße 👋"}}',
  obTime: '2026-11-30T12:00:00.000Z',
  obStatus: 'PENDING',
  obShard: 'P#eu-west-1#11',
  obDue: SEEN,
}
const dead = {
  ...pending,
  obStatus: 'DEAD',
  obShard: 'N#eu-west-1#11',
  obDue: FIRST_DEATH,
  obDiedAt: FIRST_DEATH,
}
const archivable = { ...pending, obStatus: 'PUBLISHED', obPublishedAt: 'then', obShard: 'A#eu-west-1#11' }
const published = { ...pending, obStatus: 'PUBLISHED', obPublishedAt: 'then', obShard: undefined }

// One attribute of each type. Attributes that users add must survive every transition.
const foreign = {
  text: 'x',
  empty: '',
  number: 1.5,
  yes: true,
  nothing: null,
  bytes: new Uint8Array([0, 255]),
  strings: new Set(['a', 'b']),
  numbers: new Set([1, 2]),
  list: [1, 'a', [null]],
  map: { 'a b': { "c'": 1 } },
}

const failure = { attempts: 2, failedAt: '2026-11-30T12:00:30.000Z', error: 'InvalidArgument: it\'s "bad"' }
const values: { readonly [Name in TransitionName]: ValuesOf<Name> } = {
  publish: { publishedAt: '2026-11-30T12:00:01.000Z', expiresAt: 1_796_040_001 },
  publishForVerify: {
    publishedAt: '2026-11-30T12:00:01.000Z',
    expiresAt: 1_796_040_001,
    newShard: 'A#eu-west-1#11',
    newDue: LEASE,
  },
  publishForArchive: {
    publishedAt: '2026-11-30T12:00:01.000Z',
    newShard: 'A#eu-west-1#11',
    newDue: LEASE,
  },
  handOver: { seenDue: SEEN, newShard: 'R#eu-west-1#11', newDue: LEASE },
  handOverFailed: { seenDue: SEEN, newShard: 'R#eu-west-1#11', newDue: LEASE, ...failure },
  die: { seenDue: SEEN, newShard: 'N#eu-west-1#11', newDue: LEASE, diedAt: LEASE, deaths: 1, ...failure },
  noticeSent: { diedAt: FIRST_DEATH, newShard: 'D#eu-west-1#11' },
  claim: { seenDue: SEEN, newShard: 'R#eu-west-1#11', newDue: LEASE, claims: 2 },
  release: { seenDue: SEEN, newShard: 'R#eu-west-1#11', newDue: LEASE },
  redrive: {
    diedAt: FIRST_DEATH,
    newShard: 'R#eu-west-1#11',
    newDue: LEASE,
    redrivenAt: '2026-11-30T12:10:00.000Z',
    redrivenBy: 'somebody',
  },
  expire: { expiresAt: 1_796_040_001 },
  archive: { seenDue: SEEN },
}

const change = <Name extends TransitionName>(key: RowKey, transition: Name): RowChange =>
  ({ key, transition, values: values[transition] }) as RowChange

const claimed = { ...pending, obShard: 'R#eu-west-1#11', obClaims: 1 }
const failed = { obAttempts: 2, obFailedAt: failure.failedAt, obError: failure.error }

/** Each transition with a row that meets its condition, and the row that results. */
const steps: readonly (readonly [TransitionName, string, Row, Row])[] = [
  ['publish', 'PENDING', pending, publishedFrom(pending)],
  [
    'publish',
    'PENDING and held by another worker',
    { ...pending, obDue: LEASE },
    publishedFrom({ ...pending, obDue: LEASE }),
  ],
  ['publish', 'DEAD', dead, publishedFrom(dead)],
  ['publishForVerify', 'PENDING', pending, { ...publishedFrom(pending), ...awaitingArchiveFrom(pending) }],
  ['publishForVerify', 'DEAD', dead, { ...publishedFrom(dead), ...awaitingArchiveFrom(dead) }],
  ['publishForArchive', 'PENDING', pending, awaitingArchiveFrom(pending)],
  [
    'publishForArchive',
    'PENDING and held by another worker',
    { ...pending, obDue: FIRST_DEATH },
    awaitingArchiveFrom(pending),
  ],
  ['publishForArchive', 'DEAD', dead, awaitingArchiveFrom(dead)],
  ['handOver', 'PENDING', pending, { ...pending, obShard: 'R#eu-west-1#11', obDue: LEASE }],
  ['handOverFailed', 'PENDING', pending, { ...pending, obShard: 'R#eu-west-1#11', obDue: LEASE, ...failed }],
  [
    'die',
    'PENDING',
    pending,
    {
      ...pending,
      obStatus: 'DEAD',
      obShard: 'N#eu-west-1#11',
      obDue: LEASE,
      obDiedAt: LEASE,
      obDeaths: 1,
      ...failed,
    },
  ],
  ['noticeSent', 'DEAD', dead, { ...dead, obShard: 'D#eu-west-1#11' }],
  ['claim', 'PENDING', pending, { ...pending, obShard: 'R#eu-west-1#11', obDue: LEASE, obClaims: 2 }],
  ['release', 'claimed', claimed, { ...pending, obShard: 'R#eu-west-1#11', obDue: LEASE }],
  ['handOver', 'claimed', claimed, { ...pending, obShard: 'R#eu-west-1#11', obDue: LEASE }],
  ['handOverFailed', 'claimed', claimed, { ...pending, obShard: 'R#eu-west-1#11', obDue: LEASE, ...failed }],
  [
    'die',
    'claimed',
    claimed,
    {
      ...pending,
      obStatus: 'DEAD',
      obShard: 'N#eu-west-1#11',
      obDue: LEASE,
      obDiedAt: LEASE,
      obDeaths: 1,
      ...failed,
    },
  ],
  ['publish', 'claimed', claimed, publishedFrom(claimed)],
  [
    'redrive',
    'DEAD, with all its history',
    { ...dead, ...failed, obDeaths: 3 },
    {
      ...dead,
      obStatus: 'PENDING',
      obShard: 'R#eu-west-1#11',
      obDue: LEASE,
      obDeaths: 3,
      obRedrivenAt: '2026-11-30T12:10:00.000Z',
      obRedrivenBy: 'somebody',
    },
  ],
  [
    'expire',
    'PUBLISHED, waiting for the archive',
    { ...published, obShard: 'A#eu-west-1#11' },
    { ...published, TTL: values.expire.expiresAt },
  ],
]

/** Each transition with rows that fail one clause of its condition. */
const failedConditions: readonly (readonly [TransitionName, string, Row])[] = [
  ['publish', 'PUBLISHED already', published],
  ['publishForVerify', 'PUBLISHED already', published],
  ['publishForArchive', 'PUBLISHED already', published],
  ['publishForArchive', 'PUBLISHED already, for the archive', { ...published, obShard: 'A#eu-west-1#11' }],
  ['archive', 'PENDING', pending],
  ['archive', 'DEAD', { ...dead, obDue: SEEN }],
  ['archive', 'changed since it was archived', { ...archivable, obDue: LEASE }],
  ['handOver', 'PUBLISHED', published],
  ['handOver', 'DEAD', { ...dead, obDue: SEEN }],
  ['handOver', 'held by another worker', { ...pending, obDue: LEASE }],
  ['handOverFailed', 'PUBLISHED', published],
  ['handOverFailed', 'DEAD', { ...dead, obDue: SEEN }],
  ['handOverFailed', 'held by another worker', { ...pending, obDue: LEASE }],
  ['die', 'PUBLISHED', published],
  ['die', 'DEAD already', { ...dead, obDue: SEEN }],
  ['die', 'held by another worker', { ...pending, obDue: LEASE }],
  ['noticeSent', 'PENDING, redriven', { ...pending, obDiedAt: FIRST_DEATH }],
  ['noticeSent', 'PUBLISHED', { ...published, obDiedAt: FIRST_DEATH }],
  ['noticeSent', 'dead for the second time', { ...dead, obDiedAt: SECOND_DEATH }],
  ['noticeSent', 'dead without a time', { ...dead, obDiedAt: undefined }],
  ['claim', 'PUBLISHED', published],
  ['claim', 'DEAD', { ...dead, obDue: SEEN }],
  ['claim', 'held by another worker', { ...pending, obDue: LEASE }],
  ['release', 'PUBLISHED', published],
  ['release', 'DEAD', { ...dead, obDue: SEEN }],
  ['release', 'held by another worker', { ...pending, obDue: LEASE }],
  ['redrive', 'PENDING, redriven already', { ...pending, obDiedAt: FIRST_DEATH }],
  ['redrive', 'PUBLISHED', { ...published, obDiedAt: FIRST_DEATH }],
  ['redrive', 'dead for the second time', { ...dead, obDiedAt: SECOND_DEATH }],
  ['redrive', 'dead without a time', { ...dead, obDiedAt: undefined }],
  ['expire', 'PENDING', { ...pending, obShard: 'A#eu-west-1#11' }],
  ['expire', 'DEAD', { ...dead, obShard: 'A#eu-west-1#11' }],
]

/** `TTL` is a placeholder, because each table has a different name for that attribute. */
function publishedFrom(row: Row): Row {
  return {
    ...row,
    obStatus: 'PUBLISHED',
    obShard: undefined,
    obPublishedAt: values.publish.publishedAt,
    TTL: values.publish.expiresAt,
  }
}

/** A row that waits for the archive has no TTL, and stays in the index. */
function awaitingArchiveFrom(row: Row): Row {
  return {
    ...row,
    obStatus: 'PUBLISHED',
    obShard: 'A#eu-west-1#11',
    obDue: LEASE,
    obPublishedAt: values.publishForArchive.publishedAt,
  }
}

function identity(name: string): { aggregateType: string; aggregateId: string; eventId: string } {
  return { aggregateType: 'Thing', aggregateId: '1', eventId: name }
}

function item(table: EngineTable, key: RowKey, row: Row): Record<string, unknown> {
  const { TTL, ...attributes } = row
  const all = {
    ...attributes,
    ...(TTL === undefined ? {} : { [table.ttlAttribute]: TTL }),
    ...keyAttributes(key, table.keys),
  }
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined))
}

async function put(table: EngineTable, key: RowKey, row: Row): Promise<void> {
  await table.client.send(new PutCommand({ TableName: table.tableName, Item: item(table, key, row) }))
}

async function get(table: EngineTable, key: RowKey): Promise<Row | undefined> {
  const { Item } = await table.client.send(
    new GetCommand({ TableName: table.tableName, Key: keyAttributes(key, table.keys), ConsistentRead: true }),
  )
  return Item
}

describe.each(Object.entries(LAYOUTS))('in a table with %s', (_, layout) => {
  it('each transition is written if its condition holds, and keeps other attributes', async () => {
    const table = await engine.table(layout)
    const keys = steps.map((__, index) => rowKey(identity(`step-${index}`), table.keys))
    for (const [index, key] of keys.entries()) await put(table, key, { ...steps[index]?.[2], ...foreign })

    const store = new OutboxStore(table.client, table)
    const results = await store.apply(
      steps.map(([transition], index) => change(keys[index] ?? { partition: '' }, transition)),
    )
    expect(results).toEqual(steps.map(() => ({ kind: 'done' })))
    for (const [index, key] of keys.entries())
      expect(await get(table, key), steps[index]?.slice(0, 2).join(', ')).toEqual(
        item(table, key, { ...steps[index]?.[3], ...foreign }),
      )
  })

  it('the transition archive deletes the row', async () => {
    const table = await engine.table(layout)
    const key = rowKey(identity('archived'), table.keys)
    await put(table, key, { ...archivable, ...foreign })
    const store = new OutboxStore(table.client, table)
    expect(await store.apply([{ key, transition: 'archive', values: values.archive }])).toEqual([
      { kind: 'done' },
    ])
    expect(await get(table, key)).toBeUndefined()
  })

  it('no transition changes a row that fails one clause of its condition', async () => {
    const table = await engine.table(layout)
    const keys = failedConditions.map((__, index) => rowKey(identity(`loss-${index}`), table.keys))
    for (const [index, key] of keys.entries())
      await put(table, key, { ...failedConditions[index]?.[2], ...foreign })

    const store = new OutboxStore(table.client, table)
    const results = await store.apply(
      failedConditions.map(([transition], index) => change(keys[index] ?? { partition: '' }, transition)),
    )
    for (const [index, key] of keys.entries()) {
      const what = failedConditions[index]?.slice(0, 2).join(' of a row that is ')
      expect(results[index], what).toEqual({ kind: 'condition-failed' })
      expect(await get(table, key), what).toEqual(
        item(table, key, { ...failedConditions[index]?.[2], ...foreign }),
      )
    }
  })

  it('no transition creates a row', async () => {
    const table = await engine.table(layout)
    const store = new OutboxStore(table.client, table)
    const results = await store.apply(
      (Object.keys(values) as TransitionName[]).map((transition) =>
        change(rowKey(identity(transition), table.keys), transition),
      ),
    )
    // The engines differ on whether deleting a missing item succeeds. Both results are final.
    expect(results).toEqual(
      Object.keys(values).map((transition) => ({
        kind:
          transition === 'archive' ? expect.stringMatching(/^(done|condition-failed)$/) : 'condition-failed',
      })),
    )
    const { Items } = await table.client.send(
      new ScanCommand({ TableName: table.tableName, ConsistentRead: true }),
    )
    expect(Items).toEqual([])
  })
})

it('a batch that needs several calls returns a result for each row', async () => {
  const table = await engine.table()
  const store = new OutboxStore(table.client, table)
  const keys = Array.from({ length: 60 }, (_, index) => rowKey(identity(`e${index}`), table.keys))
  // A third of the rows are missing, and another worker has claimed a third.
  for (const [index, key] of keys.entries())
    if (index % 3 > 0) await put(table, key, index % 3 === 1 ? pending : { ...pending, obDue: LEASE })

  table.sent.length = 0
  const results = await store.apply(
    keys.map((key) => ({ key, transition: 'handOver', values: values.handOver })),
  )
  expect(table.sent).toEqual(Array(3).fill('BatchExecuteStatement'))
  expect(results.map(({ kind }) => kind)).toEqual(
    keys.map((_, index) => (index % 3 === 1 ? 'done' : 'condition-failed')),
  )
})

describe('two workers that compete for a row', () => {
  it('the one that lost the row can only mark it as published', async () => {
    const table = await engine.table()
    const store = new OutboxStore(table.client, table)
    const key = rowKey(identity('e'), table.keys)
    await put(table, key, pending)

    const second = newFence(Date.parse('2026-11-30T12:05:00.000Z'))
    const taken = await store.apply([
      { key, transition: 'handOver', values: { seenDue: SEEN, newShard: 'R#eu-west-1#11', newDue: second } },
    ])
    expect(taken).toEqual([{ kind: 'done' }])
    const held = await get(table, key)
    for (const transition of ['claim', 'release', 'handOver', 'handOverFailed', 'die'] as const) {
      expect(await store.apply([change(key, transition)])).toEqual([{ kind: 'condition-failed' }])
      expect(await get(table, key)).toEqual(held)
    }

    expect(await store.apply([{ key, transition: 'publish', values: values.publish }])).toEqual([
      { kind: 'done' },
    ])
    const late = { ...values.die, seenDue: second }
    expect(await store.apply([{ key, transition: 'die', values: late }])).toEqual([
      { kind: 'condition-failed' },
    ])
    expect(await get(table, key)).toMatchObject({ obStatus: 'PUBLISHED' })
  })

  it('exactly one wins if they write concurrently', async () => {
    const table = await engine.table()
    const store = new OutboxStore(table.client, table)
    const key = rowKey(identity('e'), table.keys)
    await put(table, key, pending)
    const fences = Array.from({ length: 5 }, () => newFence(Date.parse('2026-11-30T12:05:00.000Z')))
    const results = await Promise.all(
      fences.map((newDue) =>
        store.apply([
          { key, transition: 'handOver', values: { seenDue: SEEN, newShard: 'R#eu-west-1#11', newDue } },
        ]),
      ),
    )
    // The losers may get TransactionConflict instead of a failed condition, but never a success.
    const won = results.flat().filter(({ kind }) => kind === 'done')
    expect(won).toHaveLength(1)
    const winner = fences[results.findIndex(([result]) => result?.kind === 'done')]
    expect(await get(table, key)).toMatchObject({ obDue: winner })
  })
})
