import { marshall } from '@aws-sdk/util-dynamodb'
import { describe, expect, it } from 'vitest'
import { itemBytes, plainBytes } from '../../lib/store/item-bytes.js'

const ITEMS: readonly Record<string, unknown>[] = [
  {},
  { pk: 'ORDER#1', sk: 'ORDER', é: 'ü€😀', empty: '' },
  { zero: 0, one: 1, minus: -120, large: Number.MAX_SAFE_INTEGER },
  { yes: true, no: false, none: null },
  { list: [], map: {}, nested: { list: ['a', 1, [null, { b: -2 }], {}], é: [true] } },
]

const circle: unknown[] = []
circle.push(circle)

describe('plainBytes', () => {
  it.each(ITEMS)('matches the size of the marshalled item: %j', (item) => {
    expect(plainBytes(item)).toBe(itemBytes(marshall(item)))
  })

  it.each([
    ['undefined', undefined],
    ['a fraction', 0.5],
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
    expect([plainBytes({ value }), plainBytes({ a: [value] }), plainBytes({ a: { b: value } })]).toEqual([
      undefined,
      undefined,
      undefined,
    ])
  })
})
