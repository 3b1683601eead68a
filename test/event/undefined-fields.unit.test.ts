import type { StandardSchemaV1 } from '@standard-schema/spec'
import { type } from 'arktype'
import * as v from 'valibot'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { defineEvent } from '../../lib/index.js'
import { emittedWarnings } from '../support/output.js'
import { thrownBy } from '../support/thrown-by.js'

const warnings = emittedWarnings()

function published(schema: StandardSchemaV1, data: unknown): string {
  const placed = defineEvent('Placed', { version: 1, aggregateType: 'Order', schema })
  return placed.create({ aggregateId: '1', data }).dataText
}

const required = z.object({ note: z.union([z.string(), z.undefined()]) })

it.each<[string, StandardSchemaV1]>([
  ['z.unknown', z.array(z.object({ gift: z.string().optional(), note: z.unknown() }))],
  ['z.undefined', z.array(required)],
  ['a union of objects', z.array(z.union([required, z.object({ sku: z.string() })]))],
  ['v.undefinedable', v.array(v.object({ note: v.undefinedable(v.string()) }))],
  ['arktype', type({ note: 'string | undefined' }).array()],
])('`undefined` is refused in a key that the schema requires: %s', (_, schema) => {
  expect(thrownBy(() => published(schema, [{ gift: undefined, note: undefined }]))).toMatchObject({
    code: 'INVALID_EVENT',
    message: expect.stringContaining('Make the field optional'),
    details: { path: 'data[0].note' },
  })
  expect(warnings()).toEqual([])
})

it('`undefined` is refused if a transform returns it for a required key', () => {
  const schema = z.object({ note: z.string().transform((note) => note || undefined) })
  expect(thrownBy(() => published(schema, { note: '' }))).toMatchObject({ details: { path: 'data.note' } })
})

it('`undefined` is refused if a check that needs the key blames another field', () => {
  const schema = z
    .object({ note: z.string().optional(), gift: z.string().optional() })
    .refine((changes) => Object.keys(changes).length > 0, { path: ['gift'] })
  expect(thrownBy(() => published(schema, { note: undefined }))).toMatchObject({
    details: { path: 'data.note' },
  })
})

const inCents = (euros: z.ZodNumber) =>
  z.object({ note: z.string().optional(), total: euros.transform((total) => total * 100) })

it.each([
  ['in another field', inCents(z.number().max(10))],
  ['as a whole', inCents(z.number()).refine(({ total }) => total <= 1000)],
])('an optional key is left out, although the schema rejects its own result %s', (_, schema) => {
  expect(published(schema, { note: undefined, total: 5 })).toBe('{"total":500}')
})
