/** The JSON of a request with an idempotency key. Its input is only hashed, but its result has to be read back. */

import { types } from 'node:util'
import { OutboxError, type OutboxErrorCode } from '../../errors.js'
import { TRANSACTION_MAX_BYTES } from '../../limits.js'
import { shownKey } from '../../util/field-name.js'
import { isObject, usesPrivateMembers } from '../../util/guards.js'
import { isPlainObject, isRawJson } from '../../util/json.js'

/** Leaves room in the 400 KB item for its other attributes. */
const RESULT_MAX_BYTES = 400_000
/** Keeps a client's input from overflowing the stack. */
const MAX_DEPTH = 200
/** An input has no limit on its size. But shared parts can make a small one endless, so their repeats have a limit. */
const MAX_REPEATED_CHARACTERS = 32_000_000

/**
 * Returns a text that is the same for equal inputs. Its hash is stored, so the text of an input must never change.
 *
 * @throws OutboxError INVALID_CONFIGURATION naming the path of the first value that cannot be compared
 */
export function inputJson(input: unknown): string {
  return jsonOf(input, {
    path: 'idempotency.input',
    code: 'INVALID_CONFIGURATION',
    sorted: true,
    standIn: comparable,
    literal: literalOf,
    advice:
      'Copy the values that the request asks for into a plain object, or give the class a `toJSON` that returns them',
  })
}

/**
 * Like `JSON.stringify`, but it rejects what would be read back as something else, such as a Date, a Map or NaN.
 *
 * @returns undefined for `undefined`
 * @throws OutboxError INVALID_RESULT if the result is not JSON, or is too large
 */
export function resultJson(result: unknown): string | undefined {
  if (result === undefined) return undefined
  let written = 0
  // Shared references can make a small object's JSON endless, so stop when no transaction could hold it.
  const count = (characters: number): void => {
    written += characters
    if (written > TRANSACTION_MAX_BYTES) throw tooLarge(written, 'at least ')
  }
  const json = jsonOf(result, { path: 'result', code: 'INVALID_RESULT', count })
  const bytes = Buffer.byteLength(json)
  if (bytes > RESULT_MAX_BYTES) throw tooLarge(bytes)
  return json
}

function tooLarge(actual: number, atLeast = ''): OutboxError {
  return new OutboxError(
    'INVALID_RESULT',
    `The result has ${atLeast}${actual} bytes as JSON; with \`idempotency\`, at most ${RESULT_MAX_BYTES} are allowed. ` +
      'Return an ID, and read the rest afterwards',
    { path: 'result', actual, maximum: RESULT_MAX_BYTES },
  )
}

/** The text of a value that JSON lacks. That text is not valid JSON, so no other input can have it. */
function literalOf(value: unknown): string | undefined {
  if (typeof value === 'bigint') return `${value}n`
  return value === undefined || typeof value === 'number' ? String(value) : undefined
}

/**
 * Turns what frameworks pass to a route into JSON values. A value that may hide some of its content, such as a Map, is
 * returned as it is, and so refused. Two different requests could look the same.
 */
function comparable(value: unknown): unknown {
  if (!isObject(value)) return value
  // Every invalid date has the JSON `null`.
  if ('toJSON' in value && typeof value.toJSON === 'function') return value.toJSON() ?? value
  const isVisible = Reflect.ownKeys(value).length === Object.keys(value).length && inheritsNothing(value)
  if (!isVisible) return value
  // The class can be all that tells two operations apart, as with `ApproveOrder` and `CancelOrder`.
  const className: string | undefined = Object.getPrototypeOf(value)?.constructor?.name
  return className === undefined || className === 'Object' ? { ...value } : { [className]: { ...value } }
}

/** Even a method counts, because a compiler can move private fields to a WeakMap that only the methods know. */
function inheritsNothing(instance: object): boolean {
  const prototype: object | null = Object.getPrototypeOf(instance)
  // Only `Object.prototype` has this property, in any realm.
  if (prototype === null || Object.hasOwn(prototype, 'hasOwnProperty')) return true
  const isEmpty = Reflect.ownKeys(prototype).every(
    (name) => name === 'constructor' && !usesPrivateMembers(prototype.constructor),
  )
  return isEmpty && inheritsNothing(prototype)
}

interface JsonOptions {
  /** The value's name in an error. */
  readonly path: string
  readonly code: OutboxErrorCode
  /** Sorts properties by name, so that equal values have the same text. @default false */
  readonly sorted?: boolean
  /** Returns what to write instead of a value that is not JSON. @default - such a value is rejected */
  readonly standIn?: (value: unknown) => unknown
  /** Returns the text of a value that is not JSON, if it has one. @default - such a value is rejected */
  readonly literal?: (value: unknown) => string | undefined
  /** A last sentence for an error. */
  readonly advice?: string
  /** Gets the smallest length that each part can have, before that part is written. */
  readonly count?: (characters: number) => void
}

/**
 * An `undefined` property is left out, because reading it gives `undefined` again.
 *
 * @throws OutboxError naming the path of the first value that is not JSON, never the value
 */
function jsonOf(
  value: unknown,
  { path, code, sorted, standIn, literal, advice, count }: JsonOptions,
): string {
  const ancestors = new Set<unknown>()
  const seen = new Set<unknown>()
  let repeated = 0
  return write(value, path)

  function write(given: unknown, at: string): string {
    const current = standIn === undefined || isScalar(given) || isContainer(given) ? given : standIn(given)
    count?.(typeof current === 'string' ? current.length + 2 : 1)
    if (isScalar(current)) return JSON.stringify(current)
    if (!isContainer(current)) {
      const text = literal?.(current)
      if (text === undefined) throw refuse(at, describe(current))
      return text
    }
    if (ancestors.has(given)) throw refuse(at, 'a reference to an object that contains it')
    if (ancestors.size >= MAX_DEPTH) throw refuse(path, `something nested more than ${MAX_DEPTH} levels deep`)
    ancestors.add(given)
    const text = Array.isArray(current) ? writeArray(current, at) : writeObject(current, at)
    ancestors.delete(given)
    if (seen.has(given)) repeated += text.length
    if (repeated > MAX_REPEATED_CHARACTERS)
      throw refuse(path, 'parts that are shared so often that it has no end')
    seen.add(given)
    return text
  }

  function writeArray(array: readonly unknown[], at: string): string {
    // Unlike `map`, `from` visits the holes of a sparse array.
    return `[${Array.from(array, (element, index) => write(element, `${at}[${index}]`)).join(',')}]`
  }

  function writeObject(object: Readonly<Record<string, unknown>>, at: string): string {
    const names = Object.keys(object).filter((name) => object[name] !== undefined)
    if (sorted) names.sort()
    return `{${names.map((name) => `${write(name, at)}:${write(object[name], `${at}.${shownKey(name)}`)}`).join(',')}}`
  }

  function refuse(at: string, found: string): OutboxError {
    return new OutboxError(
      code,
      `Expected \`${at}\` to be a JSON value, got ${found}. With \`idempotency\`, use only plain objects, arrays, ` +
        `strings, finite numbers, booleans and null${advice === undefined ? '' : `. ${advice}`}`,
      { path: at },
    )
  }
}

function isScalar(value: unknown): boolean {
  return value === null || typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value)
}

function isContainer(value: unknown): value is unknown[] | Record<string, unknown> {
  return Array.isArray(value) || (isPlainObject(value) && !isRawJson(value))
}

function describe(value: unknown): string {
  if (value === undefined || typeof value === 'number') return `\`${value}\``
  if (typeof value !== 'object') return `a ${typeof value}`
  if (isRawJson(value)) return 'a value from `JSON.rawJSON`'
  if (types.isDate(value) && Number.isNaN(value.getTime())) return 'an invalid Date'
  return `an instance of ${Object.getPrototypeOf(value)?.constructor?.name || 'a class'}`
}
