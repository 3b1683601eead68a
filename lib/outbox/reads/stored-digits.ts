// DynamoDB holds 38 digits, and a JavaScript number about 17. So `tx.get` rounds a long decimal that another language has
// written. A put of a changed map, list or set would store that rounded number, although the caller never touched it.
//
// A number counts as untouched if one with the same value was read at the same path. The path leaves out list indexes,
// because elements can move.

import { types } from 'node:util'
import type { AttributeValue } from '@aws-sdk/client-dynamodb'
import { NumberValueImpl } from '@aws-sdk/util-dynamodb'
import { invalidOption } from '../../errors.js'
import { shownKey } from '../../util/field-name.js'
import { isObject } from '../../util/guards.js'
import { isMarshalledAsMap } from '../storable-copy.js'
import type { See } from './seen-item.js'

/** The stored texts of the numbers that were read as one value at one path, in their order. */
type Digits = Map<string, string[]>

/** A JavaScript number holds this many digits in every case. */
const EXACT_DIGITS = 15

/**
 * Returns the attribute's new value, in which each untouched number has its stored digits again.
 *
 * @throws OutboxError INVALID_CONFIGURATION if it is not known which of several numbers the caller has kept
 */
export function withStoredDigits(
  attribute: string,
  given: unknown,
  stored: AttributeValue | undefined,
  see: See,
): unknown {
  if (stored === undefined || !hasLongNumber(stored)) return given
  const digits: Digits = new Map()
  collect(stored, see(stored), '', digits)
  const uses = new Map<string, number>()
  const restored = restore(given, '')
  if ([...uses].some(([place, count]) => isAmbiguous(digits.get(place) ?? [], count)))
    throw invalidOption(
      `Item.${shownKey(attribute)}`,
      'have no numbers that differ only in digits which JavaScript cannot hold, if you add or remove one of them. Pass a ' +
        '`client` with `unmarshallOptions: { wrapNumbers: true }`, which reads them exactly',
    )
  return restored

  function restore(value: unknown, path: string): unknown {
    if (typeof value === 'number') {
      const place = `${path}=${value}`
      const count = uses.get(place) ?? 0
      uses.set(place, count + 1)
      // A further number with the same value is a copy, unless `isAmbiguous` says otherwise.
      const text = digits.get(place)?.[count] ?? digits.get(place)?.[0]
      return text === undefined ? value : NumberValueImpl.from(text)
    }
    if (Array.isArray(value)) return value.map((element) => restore(element, `${path}[]`))
    // Several stored members can have become one.
    if (types.isSet(value))
      return new Set(
        [...value].flatMap((member) => {
          const texts = typeof member === 'number' ? digits.get(`${path}{}=${member}`) : undefined
          return texts?.map((text) => NumberValueImpl.from(text)) ?? [member]
        }),
      )
    if (!isObject(value) || !(types.isMap(value) || isMarshalledAsMap(value))) return value
    const members = types.isMap(value) ? [...value] : Object.entries(value)
    return new Map(members.map(([name, member]) => [name, restore(member, pathTo(path, String(name)))]))
  }
}

/** Whether it is unknown which stored texts belong to this many numbers with their value. */
function isAmbiguous(texts: readonly string[], count: number): boolean {
  const [text] = texts
  if (text === undefined || count === texts.length) return false
  // Code can contain a literal 100, which is also how JavaScript reads a stored 99.99999999999999999999.
  const mayBeLiteral = isLong(text) && !isLong(String(Number(text)))
  return new Set(texts).size > 1 || (count > texts.length && mayBeLiteral)
}

function collect({ N, NS, L, M }: AttributeValue, seen: unknown, path: string, digits: Digits): void {
  const add = (place: string, text: string): void =>
    void (digits.get(place)?.push(text) ?? digits.set(place, [text]))
  // A bigint or a `NumberValue` is exact.
  if (N !== undefined && typeof seen === 'number') add(`${path}=${seen}`, N)
  for (const text of NS ?? [])
    if (types.isSet(seen) && seen.has(Number(text))) add(`${path}{}=${Number(text)}`, text)
  for (const [index, element] of L?.entries() ?? [])
    collect(element, Reflect.get(Object(seen), index), `${path}[]`, digits)
  for (const [name, member] of Object.entries(M ?? {}))
    collect(member, Reflect.get(Object(seen), name), pathTo(path, name), digits)
}

function pathTo(path: string, name: string): string {
  return path + JSON.stringify(name)
}

function hasLongNumber({ N, NS, L, M }: AttributeValue): boolean {
  if (N !== undefined) return isLong(N)
  return NS?.some(isLong) ?? (L ?? (M && Object.values(M)))?.some(hasLongNumber) ?? false
}

function isLong(number: string): boolean {
  return (
    number.length > EXACT_DIGITS &&
    number.replace(/e.*|\D/gi, '').replace(/^0+|0+$/g, '').length > EXACT_DIGITS
  )
}
