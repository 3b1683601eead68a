import type { StandardSchemaV1 } from '@standard-schema/spec'
import { type } from 'arktype'
import * as v from 'valibot'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { defineEvent } from '../../lib/event/define-event.js'
import { thrownBy } from '../support/thrown-by.js'

const orderPlaced = defineEvent('OrderPlaced', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({
    orderId: z.string().min(1),
    lines: z.array(z.object({ sku: z.string(), price: z.number().positive() })),
    note: z.string().default('none'),
    placedBy: z
      .string()
      .transform((name) => name.trim())
      .optional(),
  }),
})

function create(data: unknown): unknown {
  return orderPlaced.create({ aggregateId: '1', data: data as never })
}

/** Creates a Standard Schema from a `validate` function. */
function schemaThat(
  validate: StandardSchemaV1.Props<unknown, unknown>['validate'],
): StandardSchemaV1<unknown, unknown> {
  return { '~standard': { version: 1, vendor: 'test', validate } }
}

const failingWith = (message: string) => schemaThat(() => ({ issues: [{ message, path: ['x'] }] }))

describe('data that does not fit its schema', () => {
  it('gets an error with the path of the invalid value', () => {
    const error = thrownBy(() => create({ orderId: '1', lines: [{ sku: 'a', price: 'free' }] }))
    expect(error.code).toBe('INVALID_EVENT')
    expect(error.message).toBe(
      'Expected `data.lines[0].price` of event `OrderPlaced` to fit its schema: Invalid input: expected number, received string',
    )
    expect(error.details).toEqual({ path: 'data.lines[0].price', eventType: 'OrderPlaced' })
  })

  it('gets an error with the paths of all invalid values', () => {
    const error = thrownBy(() => create({ orderId: '', lines: [{ sku: 1, price: -1 }] }))
    expect(error.details.path).toBe('data.orderId')
    expect(error.message).toMatch(
      /`data.orderId` .*: Too small.*; `data.lines\[0\].sku`: Invalid input.*; `data.lines\[0\].price`: Too small/,
    )
  })

  it.each<[StandardSchemaV1, unknown, string]>([
    [v.object({ x: v.number() }), '42', 'Invalid type: Expected number'],
    [v.object({ x: v.pipe(v.string(), v.toLowerCase(), v.email()) }), 'Ann', 'Invalid email'],
    [type({ x: 'number > 50' }), 42, 'must be more than 50'],
    [z.object({ x: z.enum(['paid', 'open']) }), 'PAID', 'Invalid option: expected one of "paid"|"open"'],
    // These are messages in the style of arktype 2.
    [failingWith('x must be more than 50 (was 42)'), 42, 'x must be more than 50'],
    [failingWith('x must be a number (was a string)'), 'a', 'x must be a number (was a string)'],
    [failingWith('x (1) must be...\n  ◦ even\n  ◦ more than 5'), 1, 'x (…) must be... ◦ even ◦ more than 5'],
    [
      z.object({
        x: z
          .string()
          .trim()
          .toUpperCase()
          .max(1, { error: ({ input }) => `no ${input}` }),
      }),
      ' de02 ',
      'no …',
    ],
  ])("gets the schema's message without the value: %#", (schema, x, expected) => {
    const definition = defineEvent('A', { version: 1, aggregateType: 'Thing', schema })
    const { message } = thrownBy(() => definition.create({ aggregateId: '1', data: { x } }))
    expect(message).toBe(`Expected \`data.x\` of event \`A\` to fit its schema: ${expected}`)
  })

  it('gets a short error even if thousands of values are invalid', () => {
    const { message } = thrownBy(() => create({ orderId: '1', lines: Array(5000).fill(1) }))
    expect(message).toMatch(/^.{0,1000}; and 4990 more in `details.issues`$/)
  })

  it('gets the path `data` if the schema gives no path', () => {
    expect(thrownBy(() => create('text')).details.path).toBe('data')
  })

  it('is not printed with the error, even if the schema quotes it', () => {
    const quoting = defineEvent('Quoting', {
      version: 1,
      aggregateType: 'Thing',
      schema: schemaThat((value) => ({
        issues: [{ message: `got "${value}"`, path: ['iban', { key: 0 }] }],
      })),
    })
    const error = thrownBy(() => quoting.create({ aggregateId: '1', data: 'DE02120300000000202051' }))
    expect(error.details.issues).toEqual([{ path: 'data.iban[0]', message: 'got "DE02120300000000202051"' }])
    expect(`${error.stack}${JSON.stringify(error)}${JSON.stringify(error.details)}`).not.toContain('DE02')
  })
})

describe('data that fits its schema', () => {
  it('is published as the schema returns it', () => {
    const event = orderPlaced.create({
      aggregateId: '1',
      data: { orderId: '1', lines: [], placedBy: ' Ann ' },
    })
    expect(event.data).toEqual({ orderId: '1', lines: [], note: 'none', placedBy: 'Ann' })
    expect(JSON.parse(event.dataText)).toEqual(event.data)
  })

  it('loses the properties that the schema strips', () => {
    const event = orderPlaced.create({
      aggregateId: '1',
      data: { orderId: '1', lines: [], card: '4111' } as never,
    })
    expect(event.dataText).not.toContain('4111')
  })
})

describe('a schema that validates asynchronously', () => {
  it.each([
    ['resolves', async () => ({ value: {} })],
    ['rejects', async () => Promise.reject(new Error('must not become an unhandled rejection'))],
  ])('is refused if it %s', (_, validate) => {
    const asynchronous = defineEvent('Slow', {
      version: 1,
      aggregateType: 'Thing',
      schema: schemaThat(validate),
    })
    const error = thrownBy(() => asynchronous.create({ aggregateId: '1', data: {} }))
    expect(error.code).toBe('INVALID_EVENT')
    expect(error.details).toEqual({ path: 'schema', eventType: 'Slow' })
    expect(error.message).toBe(
      'Expected the schema of event `Slow` to validate synchronously, got a promise: run checks that need I/O before you create the event. zod also returns a promise when a transform throws',
    )
  })
})
