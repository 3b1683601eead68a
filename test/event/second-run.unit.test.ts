import type { StandardSchemaV1 } from '@standard-schema/spec'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { hashOf, readSecondRun } from '../../lib/event/second-run.js'
import { defineEvent } from '../../lib/index.js'
import { eventBridgeEvent } from '../../lib/testing/index.js'
import { emittedWarnings } from '../support/output.js'
import { toCents, toIso } from '../support/transforms.js'

// Some of these schemas are meant to refuse their own result, which `create` warns of.
emittedWarnings()

const create = (schema: StandardSchemaV1, data: unknown) =>
  defineEvent('Paid', { version: 1, aggregateType: 'Order', schema }).create({ aggregateId: '1', data })
const cents = z.number().transform(toCents)
const hashesOf = (schema: StandardSchemaV1, data: unknown) =>
  eventBridgeEvent(create(schema, data)).detail['secondRun']

it.each<[string, StandardSchemaV1, unknown]>([
  ['unchanged', z.string().trim(), ' a '],
  ['rejected', z.date().transform(toIso), new Date(0)],
])(
  "an event's ID records that a second run of the schema has %s the data, and no field is added",
  (mark, schema, data) => {
    const event = create(schema, data)
    expect(readSecondRun(event, undefined)).toBe(mark)
    expect(Object.keys(eventBridgeEvent(event).detail)).toEqual(['metadata', 'data'])
  },
)

it('IDs are still UUIDs of version 7 that sort in the order of their creation', () => {
  const ids = Array.from({ length: 1000 }, (_, index) => create(cents, index % 2).eventId)
  expect([...new Set(ids)].sort()).toEqual(ids)
  for (const id of ids)
    expect(id).toMatch(/^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/)
})

it('the mark in an ID is not valid for another aggregate', () => {
  expect(readSecondRun({ ...create(z.number(), 1), aggregateId: '2' }, undefined)).toBeUndefined()
})

it('there is one hash for each field that a second run changes, however long its list is', () => {
  const schema = z.object({ note: z.string(), total: cents, lines: z.array(z.object({ price: cents })) })
  expect(hashesOf(schema, { note: 'a', total: 3, lines: [{ price: 1 }, { price: 2 }] })).toEqual({
    'data.lines[].price': expect.stringMatching(/^[\w-]{12}$/),
    'data.total': expect.stringMatching(/^[\w-]{12}$/),
  })
})

it('a record with many keys gets only one hash', () => {
  const prices = Object.fromEntries(Array.from({ length: 100 }, (_, index) => [`sku${index}`, 1]))
  expect(hashesOf(z.record(z.string(), cents), prices)).toEqual({ data: expect.any(String) })
})

it('a deep tree gets a hash for the deepest field whose name is short enough', () => {
  const tree: z.ZodType = z.lazy(() => z.union([cents, z.object({ part: tree })]))
  const data = Array.from({ length: 120 }).reduce((part) => ({ part }), 1)
  expect(hashesOf(tree, data)).toEqual({ [`data${'.part'.repeat(99)}`]: expect.any(String) })
})

it("`detail.secondRun` hashes the event's ID and the masked value, never the card number that the caller passed", () => {
  const event = create(
    z.string().transform((card) => `*${card.slice(-4)}*`),
    '4111111111111234',
  )
  const change = { keys: [], field: 'data', before: '*1234*', after: '*234**' }
  expect(eventBridgeEvent(event).detail['secondRun']).toEqual({ data: hashOf(event.eventId, [change]) })
  expect(hashesOf(cents, 5)).not.toEqual(hashesOf(cents, 5))
})

it('an event with hashes has the same fields and metadata as any other', () => {
  const [plain, transformed] = [create(z.number(), 5), create(cents, 5)]
  const names = (event: typeof plain) => [
    Object.keys(event),
    Object.keys(eventBridgeEvent(event).detail['metadata'] ?? {}),
  ]
  expect(names(transformed)).toEqual(names(plain))
})
