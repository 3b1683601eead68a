import { BatchWriteCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it } from 'vitest'
import { OutboxStore } from '../../../lib/store/outbox-store.js'
import { OwnerIndex } from '../../../lib/store/owner-index.js'
import { keyAttributes, newFence, rowKey, shardKey, shardOf } from '../../../lib/store/row.js'
import { chunk } from '../../../lib/util/collections.js'
import { storedArchive } from '../../../test/support/archive/stored-archive.js'
import { HOUR, idAt, idOrKind } from '../../../test/support/archive/waiting-rows.js'
import { type EngineTable, LAYOUTS, useDynamoDbEngine } from '../../../test/support/dynamodb-engine.js'
import { FakeClock } from '../../../test/support/fake-clock.js'
import { RangeSource } from '../../replay/range-source.js'
import { ScanSource } from '../../replay/scan-source.js'
import type { SourceItem } from '../../replay/source.js'

const engine = useDynamoDbEngine()
const clock = new FakeClock()
const REGION = 'eu-west-1'
const SINCE = new Date(clock.now() - 2 * HOUR).toISOString()

/** Writes rows that wait for the archive, and returns their IDs in publication order. */
async function fill(table: EngineTable, count: number, age = HOUR): Promise<string[]> {
  const ids = Array.from({ length: count }, (_, index) => idAt(clock.now() - age, index))
  const Items = ids.map((eventId, index) => {
    const aggregateId = `o-${index % 100}`
    return {
      ...keyAttributes(rowKey({ aggregateType: 'Order', aggregateId, eventId }, table.keys), table.keys),
      obSource: 'shop',
      obType: 'OrderPaid',
      obDetail: '{"metadata":{}, "data":{}}',
      obTime: new Date(clock.now() - age).toISOString(),
      obStatus: 'PUBLISHED',
      obPublishedAt: new Date(clock.now() - HOUR).toISOString(),
      obShard: shardKey('A', REGION, shardOf('Order', aggregateId)),
      obDue: newFence(clock.now() - age + 168 * HOUR + index),
    }
  })
  for (const part of chunk(Items, 25))
    await table.client.send(
      new BatchWriteCommand({
        RequestItems: { [table.tableName]: part.map((Item) => ({ PutRequest: { Item } })) },
      }),
    )
  return ids
}

function sourceOf(table: EngineTable): RangeSource {
  return new RangeSource({
    index: new OwnerIndex(table.client, table),
    store: new OutboxStore(table.client, table),
    keys: table.keys,
    region: REGION,
    clock,
    random: Math.random,
    archive: { client: storedArchive({}).client, bucket: 'archive', outboxName: 'Shop/Outbox' },
    filters: { since: SINCE },
    dueFrom: new Date(clock.now()).toISOString(),
    isArchiveMeant: false,
    asOf: new Date(clock.now()).toISOString(),
  })
}

async function readItems(table: EngineTable, after?: string): Promise<SourceItem[]> {
  const all: SourceItem[] = []
  for await (const item of sourceOf(table).read(after)) all.push(item)
  return all
}

describe('reading the rows that wait for the archive', () => {
  it.each(['default keys', 'other key names', 'no sort key'] as const)(
    'yields them in publication order and resumes after a position, in a table with %s',
    async (layout) => {
      const table = await engine.table(LAYOUTS[layout])
      const ids = await fill(table, 130)
      const all = await readItems(table)
      expect(all.flatMap(idOrKind)).toEqual(ids)
      for (const at of [0, 50, 99, 100, 128])
        expect((await readItems(table, all[at]?.position)).flatMap(idOrKind)).toEqual(
          all.slice(at + 1).flatMap(idOrKind),
        )
    },
  )

  it('pages through the index, and reads only the 5,000 of 10,000 rows that are in the range', async () => {
    const table = await engine.table()
    await fill(table, 5_000, 72 * HOUR)
    const ids = await fill(table, 5_000)
    const before = table.sent.length
    expect((await readItems(table)).flatMap(idOrKind)).toEqual(ids)
    const sent = table.sent.slice(before)
    expect(sent.filter((action) => action === 'BatchGetItem')).toHaveLength(50)
    // Each of the 32 shards needs one query, plus one for every further 500 rows.
    expect(sent.filter((action) => action === 'Query').length).toBeLessThan(32 + 10_000 / 500)
  })
})

it('scans for an old event by its publication only if asked to', async () => {
  const table = await engine.table()
  const ids = await fill(table, 2, 72 * HOUR)
  const scan = async (orPublished?: true) => {
    const all: SourceItem[] = []
    for await (const item of new ScanSource({ ...table, filters: { since: SINCE, orPublished } }).read())
      all.push(item)
    return all.flatMap(idOrKind)
  }
  expect([await scan(), await scan(true)]).toEqual([[], ids])
})
