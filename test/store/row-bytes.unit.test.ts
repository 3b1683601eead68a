import { marshall } from '@aws-sdk/util-dynamodb'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { DEFAULT_KEYS, DEFAULT_TTL_ATTRIBUTE } from '../../lib/environment.js'
import { defineEvent } from '../../lib/event/define-event.js'
import { itemBytes } from '../../lib/store/item-bytes.js'
import { ATTRIBUTE } from '../../lib/store/layout.js'
import { newRow } from '../../lib/store/row.js'
import { TRANSITIONS } from '../../lib/store/transitions.js'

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
    const name = attribute === 'ttl' ? DEFAULT_TTL_ATTRIBUTE : ATTRIBUTE[attribute as keyof typeof ATTRIBUTE]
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
    // docs/data-model.md quotes these sizes.
    expect([rowBytes(fresh), rowBytes(marked)]).toEqual([884, 912])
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
