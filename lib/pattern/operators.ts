// Compares one value of an event with one entry of a pattern's list.
// https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-create-pattern-operators.html

import { BlockList, isIP } from 'node:net'
import { chunk } from '../util/collections.js'
import { isPlainObject } from '../util/json.js'

/** It is `maybe` where EventBridge's answer is not certain, because a wrong guess would mislead. */
export type Match = 'yes' | 'no' | 'maybe'
export type Test = (value: unknown) => Match

/** Our own operator, for a value of which only the text is known: `"5"` may have been `5`. */
export const UNTYPED = 'untyped'

const OPPOSITE = { yes: 'no', no: 'yes', maybe: 'maybe' } as const
const decided = (matches: boolean): Match => (matches ? 'yes' : 'no')
export const UNDECIDED: Test = () => 'maybe'

/** The test is for a string, number, boolean or null that the event has. */
export function entryTest(entry: unknown): Test {
  if (!isPlainObject(entry)) return (value) => decided(value === entry)
  const [operator, operand] = Object.entries(entry)[0] ?? []
  switch (operator) {
    case 'exists':
      return typeof operand === 'boolean' ? () => decided(operand) : UNDECIDED
    case 'numeric':
      return Array.isArray(operand) ? rangeTest(operand) : UNDECIDED
    case 'anything-but':
      return exclusionTest(operand)
    case 'prefix':
      return textTest(operand, (value, text) => value.startsWith(text))
    case 'suffix':
      return textTest(operand, (value, text) => value.endsWith(text))
    case 'equals-ignore-case':
      return textTest(entry, (value, text) => value === text)
    case 'wildcard':
      return textTest(operand, fitsWildcard)
    case 'cidr':
      return addressTest(String(operand))
    case UNTYPED:
      return (value) => (String(value) === operand || value === Number(operand) ? 'maybe' : 'no')
    default:
      return UNDECIDED
  }
}

/** @param operand a value, a list of values, or an operator with either */
function exclusionTest(operand: unknown): Test {
  const entries = isPlainObject(operand)
    ? Object.entries(operand).flatMap(([name, texts]) => [texts].flat().map((text) => ({ [name]: text })))
    : [operand].flat()
  const tests = entries.map(entryTest)
  return (value) => OPPOSITE[some(tests, (test) => test(value))]
}

function textTest(operand: unknown, fits: (value: string, text: string) => boolean): Test {
  if (typeof operand === 'string')
    return (value) => decided(typeof value === 'string' && fits(value, operand))
  const text = isPlainObject(operand) ? operand['equals-ignore-case'] : undefined
  if (typeof text !== 'string') return UNDECIDED
  // AWS does not say how it compares the case of other letters than A to Z.
  const narrowly = (one: string): string => one.replace(/[a-z]+/g, (letters) => letters.toUpperCase())
  const widely = (one: string): string => one.toLowerCase().toUpperCase()
  return (value) => {
    if (typeof value !== 'string' || !fits(widely(value), widely(text))) return 'no'
    return fits(narrowly(value), narrowly(text)) ? 'yes' : 'maybe'
  }
}

/** A regular expression with several stars could take minutes on a long value. */
function fitsWildcard(value: string, wildcard: string): boolean {
  const parts = ['']
  for (const [token, escaped] of wildcard.matchAll(/\\(.)|\*|[^\\*]+/g))
    parts.push(token === '*' ? '' : `${parts.pop()}${escaped ?? token}`)
  const [first = '', last] = [parts.shift(), parts.pop()]
  if (last === undefined) return value === first
  let end = first.length
  for (const part of parts) {
    const start = value.indexOf(part, end)
    if (start < 0) return false
    end = start + part.length
  }
  return value.startsWith(first) && value.slice(end).endsWith(last)
}

function addressTest(cidr: string): Test {
  const [, network = '', bits] = /^(.+)\/(\d+)$/.exec(cidr) ?? []
  const version = isIP(network)
  if (version === 0 || Number(bits) > (version === 4 ? 32 : 128)) return UNDECIDED
  const family = version === 4 ? 'ipv4' : 'ipv6'
  const subnet = new BlockList()
  subnet.addSubnet(network, Number(bits), family)
  return (value) =>
    decided(typeof value === 'string' && isIP(value) === version && subnet.check(value, family))
}

/** @param range pairs of an operator and a limit, such as `['>', 0, '<=', 5]` */
function rangeTest(range: readonly unknown[]): Test {
  const bounds = chunk(range, 2)
  return (value) =>
    every(bounds, ([operator, limit]) => {
      if (typeof value !== 'number') return 'no'
      if (typeof limit !== 'number' || !areComparable(value, limit)) return 'maybe'
      return decided(String(operator).includes(value === limit ? '=' : value < limit ? '<' : '>'))
    })
}

/** EventBridge compares numbers only within five billion, and to six decimal places. */
function areComparable(value: number, limit: number): boolean {
  const isExact = (one: number): boolean => Number(one.toFixed(6)) === one
  if (Math.abs(value) > 5e9 || Math.abs(limit) > 5e9) return false
  return Math.abs(value - limit) > 2e-6 || (isExact(value) && isExact(limit))
}

export function some<T>(items: readonly T[], test: (item: T) => Match): Match {
  let result: Match = 'no'
  for (const item of items) {
    const match = test(item)
    if (match === 'yes') return match
    if (match === 'maybe') result = match
  }
  return result
}

export function every<T>(items: readonly T[], test: (item: T) => Match): Match {
  return OPPOSITE[some(items, (item) => OPPOSITE[test(item)])]
}
