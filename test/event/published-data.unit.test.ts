import type { StandardSchemaV1 } from '@standard-schema/spec'
import { type } from 'arktype'
import * as fc from 'fast-check'
import { uuidv7 } from 'uuidv7'
import * as v from 'valibot'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { dataSchema } from '../../cli/contracts/data-schema.js'
import {
  createConsumer,
  defineConsumer,
  defineEvent,
  type OutboxEvent,
  type Upcast,
} from '../../lib/index.js'
import { eventBridgeEvent, recordOutbox } from '../../lib/testing/index.js'
import { capturedOutput, emittedWarnings } from '../support/output.js'
import { thrownBy } from '../support/thrown-by.js'

capturedOutput()
emittedWarnings()

const define = (schema: StandardSchemaV1, upcast?: Upcast) =>
  defineEvent('Paid', { version: upcast === undefined ? 1 : 2, aggregateType: 'Order', schema, upcast })
const ofWriter = (definition: ReturnType<typeof define>) => ({ ...definition, transforms: 'writer' as const })
const create = (schema: StandardSchemaV1, data: unknown) => define(schema).create({ aggregateId: '1', data })
/** Creates an event without information about its writer's schema, like those from before format 3. */
const unmarkedEvent = (data: unknown) => ({ ...create(z.any(), data), eventId: uuidv7() })

async function handlerGets(definition: ReturnType<typeof define>, event: OutboxEvent, isReplay = false) {
  const got: unknown[] = []
  const payments = defineConsumer('Payments', { events: [definition], effects: 'repeatable' })
  const handler = createConsumer(payments, { Paid: ({ data }) => void got.push(data) })
  await handler(eventBridgeEvent(event, { isReplay }))
  return got[0]
}

const UNKNOWN_TRANSFORM = { code: 'INVALID_EVENT', details: { path: 'transforms' } }

const zod = (x: z.ZodType) => z.object({ x })
const valibot = (x: v.GenericSchema) => v.object({ x })
const cents = (euros: number) => euros * 100
const iso = (date: Date) => date.toISOString()
const NOON = '2026-01-02T12:00:00.000Z'

describe('the bus, the recorder, the handler and a replay have the same data', () => {
  it.each<[string, StandardSchemaV1, unknown, unknown]>([
    ['zod: default', zod(z.number().default(3)), undefined, 3],
    ['zod: coercion', zod(z.coerce.number()), '5', 5],
    ['zod: trim', zod(z.string().trim()), ' a ', 'a'],
    ['zod: date', zod(z.coerce.date().transform(iso)), new Date(NOON), NOON],
    ['zod: brand', zod(z.string().brand('Id')), 'a', 'a'],
    ['zod: transform', zod(z.number().transform(cents)), 5, 500],
    ['zod: transform with a bound', zod(z.number().max(1000).transform(cents)), 5, 500],
    ['zod: transform in a list', zod(z.array(z.number().transform(cents))), [0, 1], [0, 100]],
    ['zod: a list that grows', zod(z.array(z.number()).transform((list) => [0, ...list])), [1], [0, 1]],
    [
      'zod: renamed keys',
      zod(
        z.record(
          z.string().transform((key) => `_${key}`),
          z.int(),
        ),
      ),
      { a: 1 },
      { _a: 1 },
    ],
    ['zod: a change in place', zod(z.any().transform((list) => list.reverse())), [1, 2], [2, 1]],
    ['zod: anything to text', zod(z.unknown().transform((x) => JSON.stringify(x))), [1], '[1]'],
    ['zod: a result that reads as another', zod(z.unknown().transform((x) => x === 'yes')), 'yes', true],
    ['valibot: default', valibot(v.optional(v.number(), 3)), undefined, 3],
    ['valibot: coercion', valibot(v.pipe(v.unknown(), v.toNumber())), '5', 5],
    ['valibot: trim', valibot(v.pipe(v.string(), v.trim())), ' a ', 'a'],
    ['valibot: date', valibot(v.pipe(v.unknown(), v.toDate(), v.transform(iso))), new Date(NOON), NOON],
    ['valibot: brand', valibot(v.pipe(v.string(), v.brand('Id'))), 'a', 'a'],
    ['valibot: transform', valibot(v.pipe(v.number(), v.transform(cents))), 5, 500],
    ['arktype: default', type({ x: 'number = 3' }), undefined, 3],
    ['arktype: coercion', type({ x: 'number | string.numeric.parse' }), '5', 5],
    ['arktype: trim', type({ x: 'string.trim' }), ' a ', 'a'],
    ['arktype: date', type({ x: type('Date').pipe(iso).or('string') }), new Date(NOON), NOON],
    ['arktype: brand', type({ x: 'string#id' }), 'a', 'a'],
    ['arktype: transform', type({ x: type('number').pipe(cents) }), 5, 500],
  ])('%s', async (_, schema, given, x) => {
    const event = create(schema, given === undefined ? {} : { x: given })
    const { outbox, events } = recordOutbox()
    await outbox.transact((tx) => tx.publish(event))
    expect(event.data).toEqual({ x })
    expect(events[0]?.data).toEqual({ x })
    expect(await handlerGets(define(schema), event)).toEqual({ x })
    expect(await handlerGets(define(schema), event, true)).toEqual({ x })
  })

  it('for any transform that returns JSON', async () => {
    const json = fc.jsonValue({ maxDepth: 2 })
    await fc.assert(
      fc.property(json, fc.func(json), async (given, transform) => {
        const schema = z.any().transform((value) => transform(JSON.stringify(value)))
        const event = await (async () => create(schema, given))().catch(() => undefined)
        fc.pre(event !== undefined)
        // Compared as JSON, which has only one zero: a transform may turn the published 0 into -0 again.
        const handled = JSON.stringify(await handlerGets(define(schema), event))
        expect(JSON.parse(handled)).toEqual(JSON.parse(event.dataText))
      }),
      { examples: [['a', () => -0]] },
    )
  })
})

it.each([zod(z.date()), valibot(v.date()), type({ x: 'Date' })])(
  '`create` rejects a schema that returns a Date: %#',
  (schema) => {
    expect(thrownBy(() => create(schema, { x: new Date() })).message).toMatch(/`data\.x`.*toISOString/)
  },
)

describe('data whose writer is unknown', () => {
  const schema = z.object({ x: z.number().transform(cents), currency: z.string().default('EUR') })

  describe.each([
    ['a transform', define(schema), { x: 500, note: 'a' }],
    [
      'a transform whose result would cross a bound',
      define(schema.extend({ x: z.number().max(1000).transform(cents) })),
      { x: 500 },
    ],
    [
      'a transform and `upcast`',
      define(schema, (data) => ({ x: (data as { old: number }).old })),
      { old: 500 },
    ],
  ])('with %s', (_, definition, published) => {
    it('is refused, because the writer may have run the transform', async () => {
      await expect(handlerGets(definition, unmarkedEvent(published))).rejects.toMatchObject(UNKNOWN_TRANSFORM)
    })

    it("gets new defaults, loses unknown properties, and is not transformed again with `transforms: 'writer'`", async () => {
      expect(await handlerGets(ofWriter(definition), unmarkedEvent(published))).toEqual({
        x: 500,
        currency: 'EUR',
      })
    })
  })

  it.each<[string, z.ZodType, unknown, unknown]>([
    ['trimmed', z.string().trim(), ' a ', 'a'],
    ['coerced', z.coerce.number(), '5', 5],
    ['replaced by a fallback', z.enum(['a', 'other']).catch('other'), 'new', 'other'],
    ['read as a date', z.string().transform((text) => new Date(text)), NOON, new Date(NOON)],
  ])('is %s, as the type of the handler promises', async (_, field, published, x) => {
    expect(await handlerGets(define(zod(field)), unmarkedEvent({ x: published }))).toEqual({ x })
  })
})

describe('a schema that only the consumer has, for data whose writer is unknown', () => {
  const date = z.string().transform((text) => new Date(text))
  const euros = z.int().transform((value) => value / 100)
  const byName = (list: { name: string }[]) => list.toSorted((a, b) => a.name.localeCompare(b.name))

  it.each<[string, z.ZodType, unknown, unknown]>([
    ['trimming next to a date', z.tuple([z.string().trim(), date]), [' a ', NOON], ['a', new Date(NOON)]],
    ['codes to words', z.enum(['P']).transform(() => 'paid'), 'P', 'paid'],
  ])('is applied as a whole if no writer could have used it: %s', async (_, schema, published, data) => {
    expect(await handlerGets(define(schema), unmarkedEvent(published))).toEqual(data)
  })

  it.each<[string, z.ZodType, unknown]>([
    [
      'data[0].name',
      z.array(z.object({ name: z.string(), x: euros })).transform(byName),
      [
        { name: 'b', x: 200 },
        { name: 'a', x: 100 },
      ],
    ],
    ['data.tax', z.object({ net: euros }).transform(({ net }) => ({ net, tax: net / 5 })), { net: 500 }],
  ])('never mixes transformed and published values: %s', async (path, schema, published) => {
    await expect(handlerGets(define(schema), unmarkedEvent(published))).rejects.toMatchObject({
      cause: { code: 'INVALID_EVENT', details: { path } },
    })
  })

  it.each<[string, z.ZodType, unknown, unknown]>([
    ['a whole result', euros, 500, 5],
    ['a result that the schema would reject', euros, 550, 5.5],
    ['next to a date', z.tuple([euros, z.coerce.date()]), [500, NOON], [5, new Date(NOON)]],
  ])("does arithmetic only with `transforms: 'consumer'`: %s", async (_, schema, published, data) => {
    const event = unmarkedEvent(published)
    await expect(handlerGets(define(schema), event)).rejects.toMatchObject(UNKNOWN_TRANSFORM)
    expect(await handlerGets({ ...define(schema), transforms: 'consumer' }, event)).toEqual(data)
  })
})

it.each([
  z.object({ x: z.coerce.number().transform(cents).pipe(z.int()), currency: z.string().default('EUR') }),
  type({
    x: type('string | number')
      .pipe((x) => cents(Number(x)))
      .to('number.integer'),
    currency: 'string = "EUR"',
  }),
])('a contract describes the published data, not the input: %#', (schema) => {
  const contract = z.fromJSONSchema(dataSchema(define(schema)))
  expect(contract.safeParse(create(schema, { x: '5' }).data).data).toEqual({ x: 500, currency: 'EUR' })
  expect(contract.safeParse({ x: '5', currency: 'EUR' }).success).toBe(false)
  expect(dataSchema(define(schema))['required']).toContain('currency')
})

it("a contract describes the input of a consumer's transforms, because that is what is published", () => {
  for (const schema of [zod(z.int().transform(String)), type({ x: type('number.integer').pipe(String) })]) {
    const contract = z.fromJSONSchema(dataSchema({ ...define(schema), transforms: 'consumer' }))
    expect([500, '500'].map((x) => contract.safeParse({ x }).success)).toEqual([true, false])
  }
})

it.each([
  zod(z.date().transform(iso).pipe(z.iso.datetime())),
  type({ x: type('Date').pipe(iso).to('string') }),
])('a contract describes the result of a schema that rejects its own output: %#', (schema) => {
  const contract = z.fromJSONSchema(dataSchema(define(schema)))
  expect(contract.parse(create(schema, { x: new Date(NOON) }).data)).toEqual({ x: NOON })
  expect(contract.safeParse({ x: 1 }).success).toBe(false)
})
