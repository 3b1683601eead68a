import { readdirSync, readFileSync } from 'node:fs'
import { ScanCommand as PlainScanCommand } from '@aws-sdk/client-dynamodb'
import { PutCommand, QueryCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { unmarshall } from '@aws-sdk/util-dynamodb'
import { describe, expect, it, vi } from 'vitest'
import { putDropRecord } from '../../cli/commands/shared/events/drop-records.js'
import { logSecondRuns } from '../../cli/commands/shared/events/second-run-log.js'
import { reopeningAttributes, reopeningKey } from '../../cli/commands/shared/outcomes/reopenings.js'
import { ReplayRecords } from '../../cli/replay/replay-records.js'
import { CheckpointStore } from '../../cli/verifier/checkpoint.js'
import { EffectRecords } from '../../lib/consumer/inbox/effect-records.js'
import { HeldCopies } from '../../lib/consumer/inbox/held-copies.js'
import { InboxStore } from '../../lib/consumer/inbox/inbox-store.js'
import { RetryStateStore } from '../../lib/consumer/inbox/retry-state-store.js'
import { isOutboxKey, Outbox, withoutOutboxItems } from '../../lib/index.js'
import * as layout from '../../lib/store/layout.js'
import { systemClock } from '../../lib/util/clock.js'
import { type EngineTable, LAYOUTS, type Layout, useDynamoDbEngine } from '../support/dynamodb-engine.js'
import { recordedReleases } from '../support/earlier-releases.js'
import { thingHappened } from '../support/events.js'

const engine = useDynamoDbEngine()

/** Items of a mail app, whose keys and attributes look like the outbox's. */
const USER_ITEMS = [
  { key: 'INBOX#alice', price: 1 },
  { key: 'INBOX#alice#MESSAGE#7', price: 2, obVersion: 3 },
  { key: 'OUTBOX#alice', price: 3, obStatus: 'sent' },
  { key: 'product-1' },
]

async function put({ client, tableName }: EngineTable, items: readonly object[]) {
  for (const Item of items) await client.send(new PutCommand({ TableName: tableName, Item }))
}

/** Fills a table with the user's items, and with every kind of outbox item, written by the real code. */
async function setUp(name: keyof typeof LAYOUTS = 'default keys', more: Partial<Layout> = {}) {
  const table = await engine.table({ ...LAYOUTS[name], ...more })
  const { client, tableName, keys } = table
  const sort = keys.sortKey === undefined ? {} : { [keys.sortKey]: 'ORDER' }
  await put(
    table,
    USER_ITEMS.map(({ key, ...rest }) => ({ [keys.partitionKey]: key, ...sort, ...rest })),
  )

  const event = thingHappened.create({ aggregateId: 'a', data: { text: 'x' } })
  await new Outbox({ client, tableName, keys, source: 'shop' }).transact((tx) => tx.publish(event), {
    idempotency: { key: 'a', input: 1 },
  })
  await new ReplayRecords({ ...table, outboxName: 'Shop' }).create({ id: 'r-1', plan: {} } as never)
  const drop = putDropRecord({ ...table, name: 'Shop' } as never, { droppedAt: 'now' } as never)
  const clients = { documents: client, region: async () => 'eu-west-1' }
  const outbox = { ...table, name: 'Shop', ttlAttribute: 'expiresAt', environment: {} }
  await logSecondRuns(clients, outbox, { consumer: 'mailer', events: [], now: Date.now() })
  await new CheckpointStore({ clients, outbox, clock: systemClock } as never).save({
    firstRunAt: 0,
    until: 0,
    open: [],
    lastRecorded: {},
  })

  const inbox = { ...table, ttlSeconds: 60 }
  const store = new InboxStore(client, 'mailer', inbox)
  const metadata = {
    ...event,
    eventType: 'Thing',
    aggregateVersion: 2,
    eventIndex: 0,
    eventCount: 1,
  } as never
  const handled = store.recordHandled(metadata, Date.now())
  const position = store.moveTo({ version: 1, index: 0, count: 1 }, metadata, undefined)
  await put(
    table,
    [drop, handled, position].map(({ Item = {} }) => Item),
  )
  const reopening = reopeningAttributes({ handledAt: 1, reopenedAt: 2, reopenedBy: 'arn:me' })
  await put(table, [{ ...reopeningKey('mailer', event.eventId, keys), ...reopening }])
  const lock = { eventId: event.eventId, token: 'token', claimedAt: 1, until: 4e12 }
  await new EffectRecords(client as never, 'mailer', inbox, systemClock).claim(lock)
  const parts = { client, consumer: 'mailer', table: inbox, store, clock: systemClock, random: Math.random }
  await new RetryStateStore(parts).write(event.eventId, { lateTries: 1 })
  const copies = new HeldCopies(parts)
  await copies.save(metadata, { body: '{}' } as never, 1, { atLeast: 4e12, atMost: 4e12 })
  const withdrawn = { ...(metadata as object), aggregateVersion: 3 } as never
  await copies.save(withdrawn, { body: '{}' } as never, 1, { atLeast: 4e12, atMost: 4e12 })
  await copies.withdraw(withdrawn)
  return table
}

async function scanKeys({ client, tableName, keys }: EngineTable, input = {}) {
  const { Items = [] } = await client.send(new ScanCommand({ TableName: tableName, ...input }))
  return Items.map((item): string => item[keys.partitionKey]).sort()
}

const USER_KEYS = USER_ITEMS.map(({ key }) => key)

describe.each(['default keys', 'other key names', 'no sort key'] as const)(
  'a shared table with %s',
  (name) => {
    it("withoutOutboxItems and isOutboxKey separate the user's items from the outbox's", async () => {
      const table = await setUp(name)
      const all = await scanKeys(table)
      const prefixes = Object.entries(layout).filter(([id]) => id.endsWith('_PREFIX') && id !== 'KEPT_PREFIX')
      const withoutSample = prefixes.filter(
        ([, prefix]) => !all.some((key) => key.startsWith(String(prefix))),
      )
      expect(withoutSample, 'add the new kind of item to setUp').toEqual([])
      expect(await scanKeys(table, withoutOutboxItems({}))).toEqual(USER_KEYS)
      expect(all.filter((key) => !isOutboxKey(key))).toEqual(USER_KEYS)
    })
  },
)

it('withoutOutboxItems and isOutboxKey recognise the items of every format and release', async () => {
  const folder = 'test/upgrade/formats'
  const ofFormats = readdirSync(folder)
    .filter((file) => file.endsWith('.json'))
    .flatMap((file) => Object.values(JSON.parse(readFileSync(`${folder}/${file}`, 'utf8'))).flat())
    .filter((item) => Object.hasOwn(Object(item), 'pk')) as { pk: string }[]
  const ofReleases = recordedReleases().flatMap(({ tables }) =>
    tables.flatMap(({ rows, keys }) =>
      rows.map(({ item }) => ({
        ...unmarshall(item as never),
        pk: unmarshall(item as never)[keys.partitionKey],
      })),
    ),
  )
  const items = [...ofFormats, ...ofReleases].map((item, place) => ({ ...item, sk: String(place) }))
  const table = await engine.table()
  await put(table, [...items, { pk: 'OUTBOX-LATER#1', sk: 'x', outboxItem: 'a kind that is added later' }])
  expect((await scanKeys(table)).length).toBeGreaterThan(40)
  expect(await scanKeys(table, withoutOutboxItems({}))).toEqual([])
  expect((await scanKeys(table)).filter((key) => !isOutboxKey(key))).toEqual([])
})

it("withoutOutboxItems keeps the user's filter, names, values and projection", async () => {
  const table = await setUp()
  for (const FilterExpression of [
    'attribute_not_exists(#price) OR #price > :least',
    ' (attribute_not_exists(#price) OR #price > :least) ',
    '(attribute_not_exists(#price)) OR (#price > :least)',
  ]) {
    const input = Object.freeze({
      FilterExpression,
      ExpressionAttributeNames: { '#price': 'price' },
      ExpressionAttributeValues: { ':least': 2 },
      ProjectionExpression: 'pk',
    })
    const filtered = withoutOutboxItems(input)
    expect(await scanKeys(table, filtered)).toEqual(['OUTBOX#alice', 'product-1'])
    expect(filtered.FilterExpression).not.toMatch(/^\(\s*\(attribute_not_exists\(#price\) OR/)
  }
})

it('withoutOutboxItems works with the plain client', async () => {
  const { client, tableName } = await setUp()
  const { Items = [] } = await client.send(
    new PlainScanCommand(
      withoutOutboxItems({
        TableName: tableName,
        FilterExpression: 'attribute_not_exists(price) OR price = :one',
        ExpressionAttributeValues: { ':one': { N: '1' } },
        Select: 'ALL_ATTRIBUTES',
      }),
    ),
  )
  expect(Items.map((item) => item['pk']?.S).sort()).toEqual(['INBOX#alice', 'product-1'])
})

it('withoutOutboxItems works in a Query on an inverted index, whose filter may not name either key', async () => {
  const { client, tableName: TableName } = await setUp('default keys', { hasInvertedIndex: true })
  const query = {
    TableName,
    IndexName: 'inverted',
    KeyConditionExpression: 'sk = :kind',
    ExpressionAttributeValues: { ':kind': 'ORDER' },
  }
  // An aggregate's position has the sort key ORDER too.
  await vi.waitFor(
    async () => expect((await client.send(new QueryCommand(query))).Count).toBe(USER_ITEMS.length + 1),
    20_000,
  )
  const { Items = [] } = await client.send(new QueryCommand(withoutOutboxItems(query)))
  expect(Items.map(({ pk }) => pk)).toEqual(USER_KEYS)
})
