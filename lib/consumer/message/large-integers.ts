// A sender in another language can write an integer that JavaScript rounds when it parses the JSON, such as a 64-bit ID.

import { shownKey } from '../../util/field-name.js'
import { isObject } from '../../util/guards.js'

/**
 * Returns a field that holds an integer beyond the safe range, such as `data.lines`. Keys can be data, such as addresses or
 * names. So for the log, it only has the first key, and only if that looks like a field's name.
 */
export function findUnsafeInteger(data: object): string | undefined {
  const [key] = Object.entries(data).find(([, value]) => hasUnsafeInteger(value)) ?? []
  return key === undefined ? undefined : `data.${shownKey(key)}`
}

function hasUnsafeInteger(field: unknown): boolean {
  // The loop also visits the values that it adds, so deep data cannot overflow the stack.
  const values = [field]
  for (const value of values) {
    if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER) return true
    if (isObject(value)) for (const inner of Object.values(value)) values.push(inner)
  }
  return false
}
