import { runInNewContext } from 'node:vm'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import { type } from 'arktype'
import * as fc from 'fast-check'
import * as v from 'valibot'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { defineEvent } from '../../lib/event/define-event.js'
import { anythingGoes } from '../support/events.js'
import { thrownBy } from '../support/thrown-by.js'

function create(data: unknown): { readonly dataText: string } {
  return anythingGoes.create({ aggregateId: '1', data })
}

function nested(levels: number): unknown {
  let value: unknown = 'core'
  for (let level = 0; level < levels; level += 1) value = level % 2 === 0 ? [value] : { in: value }
  return value
}

const jsonData = fc.anything({
  values: [
    fc.string({ unit: 'binary' }),
    fc.boolean(),
    fc.constant(null),
    fc.maxSafeInteger(),
    fc.double({ noNaN: true, noDefaultInfinity: true }).filter((value) => Math.abs(value) < 2 ** 63),
  ],
  withNullPrototype: true,
})

class Money {
  readonly amount = 1
}

const cycle: Record<string, unknown> = { name: 'a' }
cycle['self'] = { again: cycle }

const sparse = [1, 2, 3]
delete sparse[1]

const withOwnProperty = Object.assign([1], { toJSON: () => 'changed' })

describe('a value that JSON cannot represent', () => {
  it.each<[string, unknown, string, string]>([
    ['undefined', undefined, 'data', '`undefined`; JSON has no such value'],
    ['undefined in an array', { a: [1, undefined] }, 'data.a[1]', '`undefined`; JSON has no such value'],
    ['a hole of a sparse array', { list: sparse }, 'data.list[1]', '`undefined`; JSON has no such value'],
    ['NaN', { n: Number.NaN }, 'data.n', '`NaN`'],
    ['Infinity', { n: Number.POSITIVE_INFINITY }, 'data.n', '`Infinity`'],
    ['minus Infinity', { n: [Number.NEGATIVE_INFINITY] }, 'data.n[0]', '`-Infinity`'],
    ['a BigInt', { n: 1n }, 'data.n', 'a bigint'],
    ['a function', { f: () => 1 }, 'data.f', 'a function'],
    ['a toJSON of an object', { toJSON: () => 1 }, 'data.toJSON', 'a function'],
    ['a symbol', { s: Symbol('s') }, 'data.s', 'a symbol'],
    ['a symbol as a key', { a: { [Symbol('s')]: 1 } }, 'data.a', 'an object with symbol keys'],
    ['a Map', { m: new Map([['a', 1]]) }, 'data.m', 'an instance of Map; turn it into a plain value'],
    ['a Set', { s: [new Set([1])] }, 'data.s[0]', 'an instance of Set; turn it into a plain value'],
    ['bytes', { b: Buffer.from('a') }, 'data.b', 'an instance of Buffer; turn it into a plain value'],
    ['a boxed string', { s: Object('a') }, 'data.s', 'an instance of String; turn it into a plain value'],
    [
      'an instance of a class',
      { m: new Money() },
      'data.m',
      'an instance of Money; turn it into a plain value',
    ],
    [
      'an instance of a class without a name',
      { m: new (class {})() },
      'data.m',
      'an instance of a class; turn it into a plain value',
    ],
    [
      'an object with inherited properties',
      { m: Object.create({ a: 1 }) },
      'data.m',
      'an instance of Object; turn it into a plain value',
    ],
    [
      'an array with an extra property',
      { a: withOwnProperty },
      'data.a',
      'an array with properties of its own; copy its elements to a new one',
    ],
    [
      'the match of a regular expression',
      { a: /(a)/.exec('a') },
      'data.a',
      'an array with properties of its own; copy its elements to a new one',
    ],
    ['a cycle', cycle, 'data.self.again', 'a reference to an object that contains it'],
    [
      'an integer above 64 bits',
      { n: 2 ** 63 },
      'data.n',
      'a whole number outside the 64-bit range; send it as a string',
    ],
    [
      'a raw JSON integer above 64 bits',
      { n: JSON.rawJSON('9223372036854775808') },
      'data.n',
      'a whole number outside the 64-bit range; send it as a string',
    ],
    ['a raw JSON number that no consumer can read', { n: JSON.rawJSON('1e999') }, 'data.n', '`Infinity`'],
    // Its JSON text is rounded to -9223372036854776000, which is below the smallest 64-bit integer.
    [
      'the smallest 64-bit integer',
      { n: -(2 ** 63) },
      'data.n',
      'a whole number outside the 64-bit range; send it as a string',
    ],
  ])('%s is refused', (_, data, path, found) => {
    const error = thrownBy(() => create(data))
    expect(error.code).toBe('INVALID_EVENT')
    expect(error.details).toEqual({ path, eventType: 'AnythingGoes' })
    expect(error.message).toBe(
      `Expected \`${path}\` of event \`AnythingGoes\` to be a JSON value, got ${found}`,
    )
  })

  it('data is refused at 1,000 levels of nesting, and accepted at 999', () => {
    // EventBridge allows 1,000 levels, and the detail itself is one of them.
    expect(() => create(nested(999))).not.toThrow()
    const error = thrownBy(() => create(nested(1000)))
    expect(error.code).toBe('INVALID_EVENT')
    expect(error.message).toMatch(/to be a JSON value, got something nested more than 998 levels deep$/)
  })
})

describe('a value that JSON can represent', () => {
  it.each<[string, unknown]>([
    ['an empty string', { text: '' }],
    ['null', null],
    ['an empty object and array', { a: {}, b: [] }],
    ['the largest safe integers', [Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER]],
    ['an integer below 64 bits', [2 ** 63 - 1024]],
    ['fractions', [0.1, -1.5e-300]],
    ['text beyond ASCII', { text: 'Grüße 👋 \u0000 "quoted" \\ \u2028' }],
    ['the same object twice, which is not a cycle', Array(2).fill({ a: 1 })],
    ['an object without a prototype', Object.assign(Object.create(null), { a: 1 })],
    ['a key named __proto__', JSON.parse('{"__proto__":{"a":1}}')],
  ])('%s is published unchanged', (_, data) => {
    expect(JSON.parse(create(data).dataText)).toEqual(data)
  })

  it('an object from another realm, such as a worker, is published unchanged', () => {
    expect(create(runInNewContext('({ a: [{ b: 1 }] })')).dataText).toBe('{"a":[{"b":1}]}')
    expect(create(structuredClone({ a: 1 })).dataText).toBe('{"a":1}')
  })

  it.each<[string, StandardSchemaV1]>([
    ['is not listed', z.looseObject({ id: z.string() })],
    ['is optional', z.object({ id: z.string(), note: z.string().optional(), lines: z.any() })],
    ['is optional in valibot', v.object({ id: v.string(), note: v.optional(v.string()), lines: v.any() })],
  ])('a property that is `undefined` is left out, if it %s', (_, schema) => {
    const data = { id: '1', note: undefined, lines: [{ gift: undefined }] }
    const placed = defineEvent('Placed', { version: 1, aggregateType: 'Order', schema })
    expect(placed.create({ aggregateId: '1', data }).dataText).toBe('{"id":"1","lines":[{}]}')
  })

  it('random JSON data is published unchanged', async () => {
    await fc.assert(
      fc.property(jsonData, (data) => {
        expect(JSON.parse(create(data).dataText)).toEqual(JSON.parse(JSON.stringify(data)))
      }),
    )
  })
})

describe('`denyFields`', () => {
  const userSignedUp = defineEvent('UserSignedUp', {
    version: 1,
    aggregateType: 'User',
    schema: z.any(),
    denyFields: ['password', 'iBAN'],
  })

  it.each([
    [{ password: 'hunter2' }, 'data.password'],
    [{ PassWord: 'hunter2' }, 'data.PassWord'],
    [{ iban: 'hunter2' }, 'data.iban'],
    [{ a: [{ b: {} }, { b: { IBAN: ['hunter2'] } }] }, 'data.a[1].b.IBAN'],
    [{ password: undefined, a: 1 }, 'data.password'],
  ])('refuses a denied name at any depth and in any case: %j', (data, path) => {
    const error = thrownBy(() => userSignedUp.create({ aggregateId: '1', data }))
    expect(error.code).toBe('INVALID_EVENT')
    expect(error.details).toEqual({ path, eventType: 'UserSignedUp' })
    expect(error.message).not.toContain('hunter2')
  })

  it('names the field and the fix in the error', () => {
    const error = thrownBy(() => userSignedUp.create({ aggregateId: '1', data: { card: { IBAN: 'x' } } }))
    expect(error.message).toBe(
      'The event `UserSignedUp` must not contain `data.card.IBAN`: the name is in its `denyFields`. Leave the field out of the event',
    )
  })

  it('accepts a name that only contains a denied one, and a value that equals one', () => {
    const data = { passwordChangedAt: 'today', kind: 'password' }
    expect(userSignedUp.create({ aggregateId: '1', data }).data).toEqual(data)
  })
})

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

function createOrder(data: unknown): unknown {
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
    const error = thrownBy(() => createOrder({ orderId: '1', lines: [{ sku: 'a', price: 'free' }] }))
    expect(error.code).toBe('INVALID_EVENT')
    expect(error.message).toBe(
      'Expected `data.lines[0].price` of event `OrderPlaced` to fit its schema: Invalid input: expected number, received string',
    )
    expect(error.details).toEqual({ path: 'data.lines[0].price', eventType: 'OrderPlaced' })
  })

  it('gets an error with the paths of all invalid values', () => {
    const error = thrownBy(() => createOrder({ orderId: '', lines: [{ sku: 1, price: -1 }] }))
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
    const { message } = thrownBy(() => createOrder({ orderId: '1', lines: Array(5000).fill(1) }))
    expect(message).toMatch(/^.{0,1000}; and 4990 more in `details.issues`$/)
  })

  it('gets the path `data` if the schema gives no path', () => {
    expect(thrownBy(() => createOrder('text')).details.path).toBe('data')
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

  it('is blamed on its library if that is Yup, whose every result is a promise', () => {
    const { '~standard': standard } = schemaThat(async () => ({ value: {} }))
    const schema = { '~standard': { ...standard, vendor: 'yup' } }
    const placed = defineEvent('Placed', { version: 1, aggregateType: 'Order', schema })
    expect(thrownBy(() => placed.create({ aggregateId: '1', data: {} })).message).toBe(
      'Expected the schema of event `Placed` to validate synchronously, got a promise: Yup always returns one. Use a schema from zod, valibot or arktype',
    )
  })
})

it('a raw JSON integer of 64 bits keeps its digits', () => {
  expect(create({ n: JSON.rawJSON('9223372036854775807') }).dataText).toBe('{"n":9223372036854775807}')
})
