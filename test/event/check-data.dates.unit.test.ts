import { runInNewContext } from 'node:vm'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import { type } from 'arktype'
import * as v from 'valibot'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { defineEvent } from '../../lib/index.js'
import { emittedWarnings } from '../support/output.js'
import { thrownBy } from '../support/thrown-by.js'

emittedWarnings()
const at = new Date(0)

function published(schema: StandardSchemaV1, data: unknown): string {
  const placed = defineEvent('Placed', { version: 1, aggregateType: 'Order', schema })
  return placed.create({ aggregateId: '1', data }).dataText
}

describe('a Date in a field that the schema leaves open', () => {
  it.each<[string, StandardSchemaV1]>([
    ['z.looseObject', z.looseObject({ id: z.string() })],
    ['z.unknown', z.object({ id: z.string(), lines: z.array(z.unknown()) })],
    ['v.looseObject', v.looseObject({ id: v.string() })],
    ['arktype', type({ id: 'string', '[string]': 'unknown' })],
  ])('is published as its text: %s', (_, schema) => {
    const order = { id: '1', lines: [{ sku: 'tea' }, { at }] }
    expect(published(schema, order)).toBe(JSON.stringify(order))
  })

  it.each<[string, unknown]>([
    ['a Date from another realm', runInNewContext('new Date(0)')],
    ['a URL', new URL('https://example.com/a')],
  ])('can also be %s', (_, value) => {
    expect(published(z.any(), { value })).toBe(JSON.stringify({ value }))
  })

  it.each([
    ['an open field', z.unknown()],
    ['z.coerce.date', z.coerce.date()],
  ])('is refused if the schema rejects its own result, which hides what the field is: %s', (_, field) => {
    const schema = z.object({ total: z.string().transform(Number), at: field })
    expect(thrownBy(() => published(schema, { total: '5', at }))).toMatchObject({
      message: expect.stringContaining('toISOString'),
      details: { path: 'data.at' },
    })
  })

  it('is refused if it is invalid, because JSON would make it null', () => {
    expect(thrownBy(() => published(z.any(), { at: new Date(Number.NaN) })).message).toBe(
      'Expected `data.at` of event `Placed` to be a JSON value, got an invalid Date',
    )
  })
})

it.each<[string, StandardSchemaV1]>([
  ['z.date', z.object({ lines: z.array(z.object({ at: z.date() })) })],
  ['z.coerce.date', z.object({ lines: z.array(z.object({ at: z.coerce.date() })) })],
  ['a union', z.object({ lines: z.union([z.number(), z.array(z.object({ at: z.date() }))]) })],
  ['v.date', v.object({ lines: v.array(v.object({ at: v.date() })) })],
  ['arktype', type({ lines: type({ at: 'Date' }).array() })],
  [
    'a transform that needs a Date',
    v.pipe(
      v.any(),
      v.check(({ lines }) => lines[0].at.getTime() === 0),
    ),
  ],
])('a Date is refused if the schema promises one, because consumers would get text: %s', (_, schema) => {
  expect(thrownBy(() => published(schema, { lines: [{ at }] }))).toMatchObject({
    code: 'INVALID_EVENT',
    message: expect.stringContaining('toISOString'),
    details: { path: 'data.lines[0].at' },
  })
})

it.each([
  ['z.date', z.date(), at],
  ['z.coerce.date', z.coerce.date(), at],
  ['z.coerce.date, given text', z.coerce.date(), at.toISOString()],
])('the error for %s blames the schema, and names one that works', (_, field, value) => {
  expect(thrownBy(() => published(z.object({ at: field }), { at: value })).message).toMatch(
    /got an instance of Date from its schema.*`z\.iso\.datetime\(\)`/,
  )
  expect(published(z.object({ at: z.iso.datetime() }), { at: at.toISOString() })).toBe(JSON.stringify({ at }))
})

it('the error for a schema that makes a URL from text blames the schema too', () => {
  const schema = z.object({ link: z.string().transform((text) => new URL(text)) })
  expect(thrownBy(() => published(schema, { link: 'https://example.com' })).message).toMatch(
    /got an instance of URL from its schema.*`z\.string\(\)`/,
  )
})

it('`denyFields` does not look inside a value that is published as text', () => {
  class OrderId {
    self = this
    toJSON = () => 'order-1'
  }
  const options = { version: 1, aggregateType: 'Order', schema: z.any(), denyFields: ['self'] }
  const event = defineEvent('Placed', options).create({ aggregateId: '1', data: { id: new OrderId() } })
  expect(event.dataText).toBe('{"id":"order-1"}')
})
