import { inspect } from 'node:util'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import { type } from 'arktype'
import * as fc from 'fast-check'
import * as v from 'valibot'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { defineEvent } from '../../lib/event/define-event.js'
import { withoutRepeatedTransforms } from '../../lib/event/guess-transforms.js'
import { shownKey } from '../../lib/util/field-name.js'
import { thrownBy } from '../support/thrown-by.js'

// It is long enough that no message contains it by chance.
const secret = fc.stringMatching(/^[A-Za-z0-9äß ]{12,40}$/)

/** Returns everything that a logger could print of an error. */
function printed(error: Error): string {
  return `${inspect(error, { depth: 10 })}${JSON.stringify({ ...error })}`
}

const options = { version: 1, aggregateType: 'Thing' } as const

const quoting: StandardSchemaV1<unknown, unknown> = {
  '~standard': {
    version: 1,
    vendor: 'test',
    validate: (value) => ({
      issues: [{ message: `Invalid: received ${JSON.stringify(value)}`, path: ['a'] }],
    }),
  },
}

const definitions = {
  'a schema that quotes what it refuses': defineEvent('A', { ...options, schema: quoting }),
  'a strict schema': defineEvent('B', {
    ...options,
    schema: z.strictObject({ kind: z.enum(['x', 'y']), value: z.email().max(5), bad: z.number() }),
  }),
  'a union': defineEvent('C', {
    ...options,
    schema: z.discriminatedUnion('kind', [
      z.object({ kind: z.literal('x') }),
      z.object({ kind: z.literal('y') }),
    ]),
  }),
  'the rules of JSON': defineEvent('D', { ...options, schema: z.any() }),
  'denied fields': defineEvent('E', { ...options, schema: z.any(), denyFields: ['kind'] }),
}

it.each(Object.entries(definitions))(
  'an error from %s contains no value of the data',
  async (_, definition) => {
    const wrong = fc.constantFrom<(text: string) => unknown>(
      () => [undefined],
      () => Number.NaN,
      (text) => new Map([[text, text]]),
      (text) => new Error(text),
      (text) => Symbol(text),
      (text) => Object.assign(() => text, { text }),
      (text) => Object.assign([1], { text }),
      (text) => Object(text),
      (text) =>
        new (class {
          readonly text = text
        })(),
    )
    await fc.assert(
      fc.property(secret, wrong, (text, makeWrong) => {
        const data = { kind: text, value: text, list: [text, { text }], bad: makeWrong(text) }
        const error = thrownBy(() => definition.create({ aggregateId: '1', data: data as never }))
        expect(error.code).toBe('INVALID_EVENT')
        expect(printed(error)).not.toContain(text)
      }),
    )
  },
)

it.each([
  ['a value of a record', z.record(z.string(), z.number()), { count: 'SECRET' }],
  [
    'a schema that throws',
    z.string().transform((text) => {
      throw new Error(`cannot read ${text}`)
    }),
    'SECRET',
  ],
])('the printed INVALID_EVENT error contains no data for %s', (_, schema, data) => {
  const definition = defineEvent('Happened', { version: 1, aggregateType: 'Thing', schema })
  const error = thrownBy(() => definition.create({ aggregateId: '1', data: data as never }))
  expect(error).toMatchObject({ code: 'INVALID_EVENT' })
  expect(printed(error) + JSON.stringify(error)).not.toContain('SECRET')
})

describe('a key that is data is shown as `*`', () => {
  const ADDRESS = 'robin@example.org'
  const withRoles = (schema: StandardSchemaV1, role: unknown) =>
    thrownBy(() =>
      defineEvent('Shared', { ...options, schema, denyFields: ['iban'] }).create({
        aggregateId: '1',
        data: { roles: { [ADDRESS]: role } },
      }),
    )

  it.each<[string, StandardSchemaV1, unknown, string]>([
    ['zod', z.object({ roles: z.record(z.string(), z.number()) }), 'owner', 'data.roles.*'],
    ['a strict zod object', z.object({ roles: z.strictObject({}) }), 'owner', 'data.roles'],
    ['valibot', v.object({ roles: v.strictObject({}) }), 'owner', 'data.roles.*'],
    ['ArkType', type({ roles: 'Record<string, number>' }), 'owner', 'data.roles.*'],
    ['the rules of JSON', z.any(), Number.NaN, 'data.roles.*'],
    ['a denied field', z.any(), { iban: 1 }, 'data.roles.*.iban'],
  ])('in an error from %s', (_, schema, role, path) => {
    const error = withRoles(schema, role)
    expect(error).toMatchObject({ code: 'INVALID_EVENT', details: { path } })
    expect(printed(error)).not.toContain('robin')
  })

  it("in a consumer's error about a transform", () => {
    const schema = z.record(
      z.string(),
      z.object({ total: z.number().transform((n) => n * 100), name: z.string().trim() }),
    )
    const published = { [ADDRESS]: { total: 1, name: ' a ' } }
    const run = (data: unknown) => schema.parse(data)
    const error = thrownBy(() =>
      withoutRepeatedTransforms({ eventType: 'Shared', published, once: run(published), run }),
    )
    expect(error.details.path).toBe('data.*.name')
    expect(printed(error)).not.toContain('robin')
  })

  it.each([
    '4111111111111111',
    '0190a8b2-7c3d-7e4f-8a9b-0c1d2e3f4a5b',
    'Robin Hood',
    '192.0.2.1',
    'a'.repeat(41),
  ])('if it is %s', (key) => expect(shownKey(key)).toBe('*'))

  it.each(['total', 'line2', 'sha256Hash', 'created_at', 'content-type', 'größe', ':value'])(
    'but the name `%s` is shown',
    (key) => expect(shownKey(key)).toBe(key),
  )
})
