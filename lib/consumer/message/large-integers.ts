// A sender in another language can write an integer that JavaScript rounds when it parses the JSON, such as a 64-bit ID.
// In a message's text, such an integer becomes a string. The schema can then keep its digits, round it or refuse it.
// If Lambda or a middleware has parsed the message, the digits are lost, and the handler must not get that number.

import { inspect } from 'node:util'
import { isLargeInteger, isObject } from '../../util/guards.js'

const MAY_HAVE_LARGE_INTEGER: RegExp = /[:[,]\s*-?\d{16}/
const STRING_OR_NUMBER: RegExp = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g
/** From here on, JavaScript prints a number with an exponent, so nobody takes it for an ID. */
const EXPONENT_FROM = 1e21

/**
 * Parses valid JSON again, with a string for each integer whose digits would change. Returns undefined if it has none.
 *
 * @param isForeign is false if an outbox may have written the text. JavaScript writes 2 ** 60 as 1152921504606847000,
 * and reads that as the same number again. From another sender, those digits are a different integer.
 */
export function parseWithExactIntegers(text: string, isForeign: boolean): unknown {
  if (!MAY_HAVE_LARGE_INTEGER.test(text)) return undefined
  const isExact = (digits: string): boolean =>
    String(Number(digits)) === digits && (!isForeign || BigInt(Number(digits)) === BigInt(digits))
  const exact = text.replace(STRING_OR_NUMBER, (token) =>
    isLargeInteger(token) && !isExact(token) ? `"${token}"` : token,
  )
  return exact.length === text.length ? undefined : JSON.parse(exact)
}

/** Returns the numbers that may have been rounded when the data was parsed. */
export function findUnsafeIntegers(data: unknown): number[] {
  // The loop also visits the values that it adds, so deep data cannot overflow the stack.
  const values = [data]
  for (const value of values)
    if (isObject(value)) for (const inner of Object.values(value)) values.push(inner)
  return values.filter(isUnsafeInteger)
}

function isUnsafeInteger(value: unknown): value is number {
  return (
    typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER && Math.abs(value) < EXPONENT_FROM
  )
}

/** Whether a schema's result still has one of these integers: as a number, as a bigint or inside a string. */
export function keepsAnyInteger(result: unknown, integers: readonly number[]): boolean {
  if (integers.length === 0) return false
  const text = inspect(result, { depth: null, maxArrayLength: null, maxStringLength: null })
  const kept = new Set(text.match(/\d{16,}/g))
  return integers.map(Math.abs).some((one) => kept.has(String(one)) || kept.has(String(BigInt(one))))
}
