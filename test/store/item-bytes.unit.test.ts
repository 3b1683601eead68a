import { marshall } from '@aws-sdk/util-dynamodb'
import { describe, expect, it } from 'vitest'
import { itemBytes, plainBytes } from '../../lib/store/item-bytes.js'

describe('itemBytes', () => {
  // https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/CapacityUnitCalculations.html
  it.each<[string, Record<string, unknown>, number]>([
    ['a string and its name, in UTF-8', { näme: '€👋' }, 5 + 3 + 4],
    ['an empty string', { a: '' }, 1],
    ['a number, as one byte per two digits plus one', { a: 12345 }, 1 + 3 + 1],
    ['a negative number, with one extra byte', { a: -12345 }, 1 + 3 + 2],
    ['a boolean and null', { a: true, b: null }, 2 + 2],
    ['a binary', { a: new Uint8Array(5) }, 1 + 5],
    [
      'sets',
      { a: new Set(['a', 'bc']), b: new Set([1, 23]), c: new Set([new Uint8Array(2)]) },
      1 + 3 + 1 + 4 + 1 + 2,
    ],
    ['a list, as 3 bytes plus one per element', { a: ['x', 'yz'] }, 1 + 3 + 1 + 1 + 1 + 2],
    ['a map, as 3 bytes plus one per pair', { a: { b: 'x' } }, 1 + 3 + 1 + 1 + 1],
    ['nested values', { a: [{}] }, 1 + 3 + 1 + 3],
  ])('measures %s', (_, item, bytes) => {
    expect(itemBytes(marshall(item))).toBe(bytes)
  })

  // Measured on Amazon's DynamoDB Local, by filling an item up to its size limit.
  it.each([
    ['3.14159', 5],
    ['1.5', 3],
    ['-1.5', 4],
    ['0.25', 2],
    ['0.025', 3],
    ['1.5e-7', 2],
    ['1.5e+22', 3],
    ['100', 2],
    ['110', 3],
    ['0', 1],
  ])('measures the number %s as %i bytes', (N, bytes) => {
    expect(itemBytes({ a: { N } })).toBe(1 + bytes)
  })

  it('measures a whole number alike with and without a fraction of zero', () => {
    for (const digits of ['1', '10', '12', '101', '1001', '10203'])
      for (let N = digits; N.length <= 38; N += '0')
        expect(itemBytes({ a: { N } }), N).toBe(itemBytes({ a: { N: `${N}.0` } }))
  })
})

const ITEMS: readonly Record<string, unknown>[] = [
  {},
  { pk: 'ORDER#1', sk: 'ORDER', é: 'ü€😀', empty: '' },
  { zero: 0, one: 1, minus: -120, large: Number.MAX_SAFE_INTEGER },
  { half: 0.5, price: -19.99, tiny: 1.5e-7 },
  { yes: true, no: false, none: null },
  { list: [], map: {}, nested: { list: ['a', '', 1, [null, { b: -2 }], {}], é: [true] } },
]

const circle: unknown[] = []
circle.push(circle)

describe('plainBytes', () => {
  it.each(ITEMS)('matches the size of the marshalled value: %j', (a) => {
    expect(plainBytes(a, 0)).toBe(itemBytes(marshall({ a })) - 1)
    expect(plainBytes(a, 1)).toBe(itemBytes(marshall({ a }, { convertEmptyValues: true })) - 1)
  })

  it.each([
    ['undefined', undefined],
    ['an infinite number', Number.NEGATIVE_INFINITY],
    ['NaN', Number.NaN],
    ['an unsafe integer', 2 ** 53],
    ['a bigint', 1n],
    ['a binary', new Uint8Array(2)],
    ['a set', new Set(['a'])],
    ['a date', new Date(0)],
    ['a class instance', new (class Money {})()],
    ['a function', () => 1],
    ['a circular list', circle],
  ])('returns undefined for %s at any depth, so that the client decides how to marshal it', (_, value) => {
    expect([value, [value], { b: value }].map((each) => plainBytes(each, 0))).toEqual([
      undefined,
      undefined,
      undefined,
    ])
  })
})
