import { OutboxError, type OutboxErrorCode } from '../errors.js'
import { isPlainObject } from '../util/json.js'

interface ExactJsonOptions {
  /** The value's name in an error. */
  readonly path: string
  readonly code: OutboxErrorCode
  /** Sorts properties by name, so that equal values have the same text. @default false */
  readonly sorted?: boolean
}

/** Keeps a client's input from overflowing the stack. */
const MAX_DEPTH = 200

/**
 * Like `JSON.stringify`, but it rejects what JSON would turn into something else, such as a Date, a Map or NaN. An
 * `undefined` property is left out, because reading it gives `undefined` again.
 *
 * @returns undefined for `undefined`
 * @throws OutboxError naming the path of the first such value, never the value
 */
export function exactJson(value: unknown, { path, code, sorted }: ExactJsonOptions): string | undefined {
  const ancestors = new Set<object>()
  return value === undefined ? undefined : write(value, path)

  function write(current: unknown, at: string): string {
    if (
      current === null ||
      typeof current === 'string' ||
      typeof current === 'boolean' ||
      Number.isFinite(current)
    )
      return JSON.stringify(current)
    if (!Array.isArray(current) && !isPlainObject(current)) throw refuse(at, describe(current))
    if (ancestors.has(current)) throw refuse(at, 'a reference to an object that contains it')
    if (ancestors.size >= MAX_DEPTH) throw refuse(path, `something nested more than ${MAX_DEPTH} levels deep`)
    ancestors.add(current)
    const text = Array.isArray(current) ? writeArray(current, at) : writeObject(current, at)
    ancestors.delete(current)
    return text
  }

  function writeArray(array: readonly unknown[], at: string): string {
    // Unlike `map`, `from` visits the holes of a sparse array.
    return `[${Array.from(array, (element, index) => write(element, `${at}[${index}]`)).join(',')}]`
  }

  function writeObject(object: Readonly<Record<string, unknown>>, at: string): string {
    const names = Object.keys(object).filter((name) => object[name] !== undefined)
    if (sorted) names.sort()
    return `{${names.map((name) => `${JSON.stringify(name)}:${write(object[name], `${at}.${name}`)}`).join(',')}}`
  }

  function refuse(at: string, found: string): OutboxError {
    return new OutboxError(
      code,
      `Expected \`${at}\` to be a JSON value, got ${found}. With \`idempotency\`, use only plain objects, arrays, ` +
        'strings, finite numbers, booleans and null',
      { path: at },
    )
  }
}

function describe(value: unknown): string {
  if (value === undefined || typeof value === 'number') return `\`${value}\``
  if (typeof value !== 'object') return `a ${typeof value}`
  return `an instance of ${Object.getPrototypeOf(value)?.constructor?.name || 'a class'}`
}
