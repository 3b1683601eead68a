import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { isPlainObject } from '../../../../lib/util/json.js'
import { compareSchemas } from '../../../contracts/compare/schemas.js'
import type { JsonSchema } from '../../../contracts/schema.js'

/** A published schema and a current one that resemble each other. */
interface SchemaPair {
  readonly published: JsonSchema
  readonly current: JsonSchema
}

type Pair = readonly [JsonSchema, JsonSchema]

const small = fc.integer({ min: 0, max: 3 })
const maybe = (name: string, value: fc.Arbitrary<unknown>): fc.Arbitrary<JsonSchema> =>
  fc.oneof(
    fc.constant({}),
    value.map((found) => ({ [name]: found })),
  )

const leaf: fc.Arbitrary<JsonSchema> = fc.oneof(
  fc
    .tuple(maybe('minLength', fc.constantFrom(0, 1)), maybe('maxLength', small))
    .map(([min, max]) => ({ type: 'string', ...min, ...max })),
  fc
    .tuple(
      fc.constantFrom('integer', 'number'),
      maybe('minimum', small),
      maybe('exclusiveMaximum', fc.integer({ min: 4, max: 6 })),
    )
    .map(([type, min, max]) => ({ type, ...min, ...max })),
  fc.subarray(['x', 'y', 1, null], { minLength: 1 }).map((values) => ({ enum: values })),
  fc.constant({ type: 'null' }),
  fc.constant({ type: ['string', 'null'] }),
)

const pairOf = (schemas: fc.Arbitrary<JsonSchema>): fc.Arbitrary<Pair> =>
  fc.oneof(
    { weight: 3, arbitrary: schemas.map((schema): Pair => [schema, schema]) },
    { weight: 1, arbitrary: fc.tuple(schemas, schemas) },
  )

const both = (pair: Pair, make: (schema: JsonSchema) => JsonSchema): Pair => [make(pair[0]), make(pair[1])]

const { pair } = fc.letrec<{ pair: Pair; object: Pair }>((tie) => ({
  pair: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    pairOf(leaf),
    tie('object'),
    tie('pair').map((items) => both(items, (schema) => ({ type: 'array', items: schema }))),
    tie('pair').map((part) => both(part, (schema) => ({ anyOf: [schema, { type: 'boolean' }] }))),
    tie('pair').map(([one, other]): Pair => [{ anyOf: [one, { type: 'boolean' }] }, other]),
    fc
      .tuple(tie('pair'), tie('pair'))
      .map(([one, other]): Pair => [eitherKind(one[0], other[0]), eitherKind(one[1], other[1])]),
  ),
  object: fc
    .tuple(
      fc.dictionary(
        fc.constantFrom('a', 'b', 'c'),
        fc.tuple(tie('pair'), fc.constantFrom('both', 'both', 'both', 'published', 'current')),
        { maxKeys: 3 },
      ),
      pairOf(fc.subarray(['a', 'b', 'c']).map((required) => ({ required }))),
      pairOf(maybe('additionalProperties', fc.constant(false))),
    )
    .map(([properties, required, more]): Pair => {
      const side = (index: 0 | 1, absent: string): JsonSchema => {
        const own = Object.entries(properties).filter(([, [, where]]) => where !== absent)
        const names = required[index]['required']
        return {
          type: 'object',
          properties: Object.fromEntries(own.map(([name, [schemas]]) => [name, schemas[index]])),
          required: own.map(([name]) => name).filter((name) => Array.isArray(names) && names.includes(name)),
          ...more[index],
        }
      }
      return [side(0, 'current'), side(1, 'published')]
    }),
}))

function eitherKind(one: JsonSchema, other: JsonSchema): JsonSchema {
  return { oneOf: [ofKind('one', one), ofKind('other', other)] }
}

function ofKind(kind: string, inner: JsonSchema): JsonSchema {
  return { type: 'object', properties: { kind: { const: kind }, inner }, required: ['kind', 'inner'] }
}

const schemaPairs: fc.Arbitrary<SchemaPair> = pair.map(([published, current]) => ({
  published,
  current,
}))

/** Generates values that fit a schema and have no extra properties, like published data. */
function publishedValue(schema: JsonSchema): fc.Arbitrary<unknown> {
  const { type, items } = schema
  const choice = schema['anyOf'] ?? schema['oneOf']
  if (Array.isArray(choice)) return fc.oneof(...choice.map(publishedValue))
  if (Object.hasOwn(schema, 'const')) return fc.constant(schema['const'])
  if (Array.isArray(schema['enum'])) return fc.constantFrom(...schema['enum'])
  if (Array.isArray(type)) return fc.oneof(...type.map((each) => publishedValue({ ...schema, type: each })))
  if (type === 'null') return fc.constant(null)
  if (type === 'boolean') return fc.boolean()
  if (type === 'string') {
    const maxLength = number(schema['maxLength'], 5)
    return fc.string({
      minLength: Math.min(number(schema['minLength'], 0), maxLength),
      maxLength,
      unit: 'grapheme-ascii',
    })
  }
  if (type === 'integer' || type === 'number') {
    const whole = fc.integer({
      min: number(schema['minimum'], -5),
      max: number(schema['exclusiveMaximum'], 9) - 1,
    })
    return type === 'integer' ? whole : whole.map((value) => value + 0.5)
  }
  if (type === 'array' && isPlainObject(items)) return fc.array(publishedValue(items), { maxLength: 2 })
  if (type !== 'object' || !isPlainObject(schema['properties']))
    throw new Error(`No values for ${JSON.stringify(schema)}`)
  const required = Array.isArray(schema['required']) ? schema['required'] : []
  const members = Object.entries(schema['properties']).map(
    ([name, property]) => [name, publishedValue(isPlainObject(property) ? property : {})] as const,
  )
  return fc.record(Object.fromEntries(members), { requiredKeys: required, noNullPrototype: true })
}

function number(value: unknown, otherwise: number): number {
  return typeof value === 'number' ? value : otherwise
}

const cases = schemaPairs.chain(({ published, current }) =>
  fc.record({
    published: fc.constant(published),
    current: fc.constant(current),
    value: publishedValue(current),
  }),
)

const fits = (schema: Readonly<Record<string, unknown>>, value: unknown): boolean =>
  z.fromJSONSchema({ ...schema }).safeParse(value).success

describe('compareSchemas, with random schemas', () => {
  it('calls a change compatible only if the new values still fit the published schema', async () => {
    let changed = 0
    await fc.assert(
      fc.property(cases, ({ published, current, value }) => {
        fc.pre(fits(current, value))
        const changes = compareSchemas(published, current)
        if (!changes.every((change) => change.compatible)) return
        if (changes.length > 0) changed++
        expect(fits(published, value)).toBe(true)
      }),
      { numRuns: 1_000, maxSkipsPerRun: 10 },
    )
    expect(changed).toBeGreaterThan(50)
  })

  it('finds no change between equal schemas', async () => {
    await fc.assert(
      fc.property(schemaPairs, ({ current }) => {
        expect(compareSchemas(current, structuredClone(current))).toEqual([])
      }),
    )
  })
})
