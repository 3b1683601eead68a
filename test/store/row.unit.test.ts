import { marshall } from '@aws-sdk/util-dynamodb'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { DEFAULT_KEYS, OWN_TTL_ATTRIBUTE } from '../../lib/environment.js'
import { defineEvent } from '../../lib/event/define-event.js'
import { detailText } from '../../lib/event/detail.js'
import { itemBytes } from '../../lib/store/item-bytes.js'
import { ATTRIBUTE, OWNER } from '../../lib/store/layout.js'
import {
  fenceTime,
  keyAttributes,
  keyText,
  newFence,
  newRow,
  type RowOrigin,
  rowIdentity,
  rowKey,
  SHARD_COUNT,
  shardKey,
  shardOf,
  withOwner,
} from '../../lib/store/row.js'
import { TRANSITIONS } from '../../lib/store/transitions.js'
import { anythingGoes } from '../support/events.js'

const withSortKey = { partitionKey: 'id', sortKey: 'range' }
const withoutSortKey = { partitionKey: 'id' }
const identity = { aggregateType: 'Order', aggregateId: 'a#b', eventId: 'e-1' }

describe('the key of a row', () => {
  it('has the aggregate as its partition key and the event ID as its sort key', () => {
    expect(keyAttributes(rowKey(identity, withSortKey), withSortKey)).toEqual({
      id: 'OUTBOX#Order#a#b',
      range: 'e-1',
    })
  })

  it('has the event ID in the partition key if the table has no sort key', () => {
    expect(keyAttributes(rowKey(identity, withoutSortKey), withoutSortKey)).toEqual({
      id: 'OUTBOX#Order#a#b#e-1',
    })
  })

  it.each([withSortKey, withoutSortKey])(
    'is unique and can be parsed back into its parts (%j)',
    async (keys) => {
      const part = fc.string({ minLength: 1, unit: 'binary' })
      const withoutHash = part.filter((text) => !text.includes('#'))
      const identities = fc.record({ aggregateType: withoutHash, aggregateId: part, eventId: fc.uuid() })
      await fc.assert(
        fc.property(identities, identities, (one, other) => {
          expect(rowIdentity(rowKey(one, keys))).toEqual(one)
          const same = JSON.stringify(one) === JSON.stringify(other)
          expect(keyText(rowKey(one, keys)) === keyText(rowKey(other, keys))).toBe(same)
        }),
      )
    },
  )

  it.each([
    { partition: 'ORDER#1', sort: 'e' },
    { partition: 'OUTBOX#', sort: 'e' },
    { partition: 'OUTBOX##1', sort: 'e' },
    { partition: 'OUTBOX#Order', sort: 'e' },
    { partition: 'OUTBOX#Order#1' },
  ])('has no identity if it is not an outbox key: %j', (key) => {
    expect(rowIdentity(key)).toBeUndefined()
  })
})

describe('the shard of a row', () => {
  // `printf %s 'Order#1' | sha256sum` begins with fb, and 0xfb mod 32 = 27. The shard is stored in each row, so writers
  // in other languages and all later versions must compute the same one.
  it.each([
    ['Order', '1', 0xfb, '27'],
    ['Order', '42', 0xea, '10'],
    ['Order', '0192f0c4-7c1e-7a3b-9d7e-0f5a4b2c1d3e', 0x2a, '10'],
    ['Grüße', '日本語-👋', 0x7d, '29'],
    ['Cart', 'a#b#c', 0x88, '08'],
  ])('is the first byte of the SHA-256 of %s#%s, modulo 32', (type, id, firstByte, shard) => {
    expect(shardOf(type, id)).toBe(shard)
    expect(firstByte % SHARD_COUNT).toBe(Number(shard))
  })

  it('has two digits, and aggregates spread over all 32 shards', () => {
    const shards = new Set(Array.from({ length: 1000 }, (_, id) => shardOf('Order', String(id))))
    expect([...shards].sort()).toEqual(
      Array.from({ length: 32 }, (_, shard) => String(shard).padStart(2, '0')),
    )
  })

  it("keeps its Region when the owner changes, and is reset to the aggregate's shard", async () => {
    await fc.assert(
      fc.property(fc.string({ minLength: 1 }), fc.string({ minLength: 1 }), (aggregateType, aggregateId) => {
        const shard = shardOf(aggregateType, aggregateId)
        for (const written of [shard, '7', '40', ''])
          expect(
            withOwner(shardKey(OWNER.relay, 'eu-west-1', written), OWNER.retry, {
              aggregateType,
              aggregateId,
            }),
          ).toBe(`R#eu-west-1#${shard}`)
      }),
    )
  })
})

const time = fc.integer({ min: 0, max: Date.parse('9999-12-31T23:59:59.999Z') })

describe('a fence', () => {
  it('is a time followed by a random suffix', () => {
    expect(newFence(0, 'abcdef01')).toBe('1970-01-01T00:00:00.000Z#abcdef01')
    expect(newFence(0)).toMatch(/^1970-01-01T00:00:00\.000Z#[0-9a-f]{8}$/)
  })

  it('is unique, even within one millisecond', () => {
    const fences = Array.from({ length: 1000 }, () => newFence(0))
    expect(new Set(fences).size).toBe(fences.length)
  })

  it('sorts by time when it is compared as text', async () => {
    await fc.assert(
      fc.property(time, time, (one, other) => {
        fc.pre(one !== other)
        expect(newFence(one) < newFence(other)).toBe(one < other)
      }),
    )
  })

  it('can be parsed back into its due time', async () => {
    await fc.assert(
      fc.property(time, (dueAt) => {
        expect(fenceTime(newFence(dueAt))).toBe(dueAt)
      }),
    )
    expect(fenceTime('soon')).toBeNaN()
  })
})

const onlyEvent = { eventIndex: 0, eventCount: 1 }
const origin: RowOrigin = {
  keys: { partitionKey: 'pk', sortKey: 'sk' },
  source: 'orders',
  region: 'eu-west-1',
  now: 0,
  correlationId: 'c',
}
// printf %s 'Thing#1' | sha256sum begins with 6b; 0x6b mod 32 = 11.
const event = anythingGoes.create({ aggregateId: '1', data: { a: 1 } })

describe('a new row', () => {
  it('has exactly the expected attributes', () => {
    expect(newRow(event, onlyEvent, origin)).toEqual({
      pk: 'OUTBOX#Thing#1',
      sk: event.eventId,
      obSource: 'orders',
      obType: 'AnythingGoes',
      obDetail: detailText(event, onlyEvent, 'c'),
      obTime: event.occurredAt,
      obStatus: 'PENDING',
      obShard: 'P#eu-west-1#11',
      obDue: expect.stringMatching(/^1970-01-01T00:00:00\.000Z#[0-9a-f]{8}$/),
    })
  })

  it('has the trace header and the sequence if they are given', () => {
    const versioned = anythingGoes.create({ aggregateId: '1', aggregateVersion: 7, data: {} })
    const row = newRow(versioned, { eventIndex: 3, eventCount: 4 }, { ...origin, traceHeader: 'Root=…' })
    expect(row).toMatchObject({ obSeq: '0000000000000007.03', obTrace: 'Root=…' })
  })

  it('is scheduled for the sweeper if the event is delayed', () => {
    const delayed = anythingGoes.create({
      aggregateId: '1',
      availableAt: new Date('2050-01-01T00:01Z'),
      data: {},
    })
    expect(newRow(delayed, onlyEvent, origin)).toMatchObject({
      obShard: 'S#eu-west-1#11',
      obDue: expect.stringMatching(/^2050-01-01T00:01:00\.000Z#[0-9a-f]{8}$/),
    })
  })

  it('has a unique fence', () => {
    expect(newRow(event, onlyEvent, origin)['obDue']).not.toBe(newRow(event, onlyEvent, origin)['obDue'])
  })

  it('has a sequence that sorts as text by version, and then by index', async () => {
    const place = fc.tuple(fc.maxSafeNat(), fc.integer({ min: 0, max: 99 }))
    const sequence = ([aggregateVersion, eventIndex]: [number, number]): string =>
      newRow(
        anythingGoes.create({ aggregateId: '1', aggregateVersion, data: {} }),
        { eventIndex, eventCount: 100 },
        origin,
      )['obSeq'] ?? ''
    await fc.assert(
      fc.property(place, place, (one, other) => {
        const order = one[0] === other[0] ? one[1] - other[1] : one[0] - other[0]
        expect(sequence(one).localeCompare(sequence(other), 'en')).toBe(Math.sign(order))
        expect(sequence(one) < sequence(other)).toBe(order < 0)
      }),
    )
  })
})

// A write unit is 1 KB, and a transactional write of 1,025 bytes costs four of them instead of two.
// https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/read-write-operations.html
const WRITE_UNIT = 1024

type Row = Readonly<Record<string, string | number>>

/**
 * An attribute's size is the UTF-8 length of its name plus the size of its value. A number takes about one byte per
 * two digits, plus one.
 * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/CapacityUnitCalculations.html
 */
function attributeBytes(name: string, value: string | number): number {
  const valueBytes =
    typeof value === 'string' ? Buffer.byteLength(value) : Math.ceil(String(value).length / 2) + 1
  return Buffer.byteLength(name) + valueBytes
}

function rowBytes(row: Row): number {
  return Object.entries(row).reduce((sum, [name, value]) => sum + attributeBytes(name, value), 0)
}

const orderPlaced = defineEvent('OrderPlaced', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ text: z.string() }),
})

function newOrderRow(traceHeader?: string): Row {
  const event = orderPlaced.create({
    aggregateId: '0192f0c4-7c1e-7a3b-9d7e-0f5a4b2c1d3e',
    aggregateVersion: 12,
    correlationId: '0192f0c4-7c1e-7a3b-9d7e-0f5a4b2c1d3f',
    traceparent: '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01',
    data: { text: 'x'.repeat(200 - '{"text":""}'.length) },
  })
  expect(Buffer.byteLength(event.dataText)).toBe(200)
  return newRow(
    event,
    { eventIndex: 0, eventCount: 1 },
    {
      keys: DEFAULT_KEYS,
      source: 'com.example.orders',
      region: 'ap-southeast-1',
      now: Date.parse('2026-11-30T12:00:00.000Z'),
      correlationId: event.correlationId ?? '',
      traceHeader,
    },
  )
}

/** Applies the transition `publish` to the row. */
function published(fresh: Row): Row {
  const values = { publishedAt: '2026-11-30T12:00:01.000Z', expiresAt: 1_796_040_001 }
  const row: Record<string, string | number> = { ...fresh }
  for (const [attribute, operand] of Object.entries(TRANSITIONS.publish.set)) {
    const name = attribute === 'ttl' ? OWN_TTL_ATTRIBUTE : ATTRIBUTE[attribute as keyof typeof ATTRIBUTE]
    row[name] = 'literal' in operand ? operand.literal : values[operand.parameter as keyof typeof values]
  }
  for (const removed of TRANSITIONS.publish.remove ?? [])
    if (removed !== 'ttl') delete row[ATTRIBUTE[removed]]
  return row
}

describe('a row with 200 bytes of data, a correlation ID and a traceparent', () => {
  it('fits one write unit, both new and published', () => {
    const fresh = newOrderRow()
    const marked = published(fresh)
    // docs/reference/data-model.md quotes these sizes.
    expect([rowBytes(fresh), rowBytes(marked)]).toEqual([884, 914])
    expect(rowBytes(fresh)).toBeLessThanOrEqual(WRITE_UNIT)
    expect(rowBytes(marked)).toBeLessThanOrEqual(WRITE_UNIT)
    // The writer's size calculation agrees with this test's.
    expect(itemBytes(marshall(fresh))).toBe(rowBytes(fresh))
    expect(itemBytes(marshall(marked))).toBe(rowBytes(marked))
  })

  it('still fits one write unit with the trace header of a Lambda function', () => {
    const header =
      'Root=1-5759e988-bd862e3fe1be46a994272793;Parent=53995c3f42cd8ad8;Sampled=1;Lineage=1:c7fd4d97:0'
    expect(rowBytes(newOrderRow(header))).toBeLessThanOrEqual(WRITE_UNIT)
    expect(rowBytes(published(newOrderRow(header)))).toBeLessThanOrEqual(WRITE_UNIT)
  })
})
