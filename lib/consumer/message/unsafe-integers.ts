// A sender in another language can write an integer that JavaScript rounds when it parses the JSON, such as a 64-bit ID.

import { isObject } from '../../util/guards.js'

/** The keys of a record can be data, such as addresses or IDs. So only a key that looks like a field's name is logged. */
const FIELD_NAME: RegExp = /^[A-Za-z_-]{1,40}\d{0,2}$/
const MAX_PATH_CHARACTERS: number = 200

/** Returns the path of one integer beyond the safe range, such as `data.lines[].id`. The path is safe to log. */
export function findUnsafeInteger(data: object): string | undefined {
  // The loop also visits the entries that it adds, so deep data cannot overflow the stack.
  const paths = new Map<object, string>([[data, 'data']])
  for (const [parent, path] of paths)
    for (const [key, value] of Object.entries(parent)) {
      if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER)
        return (path + nameStep(parent, key)).slice(0, MAX_PATH_CHARACTERS)
      if (isObject(value)) paths.set(value, path + nameStep(parent, key))
    }
  return undefined
}

function nameStep(parent: object, key: string): string {
  if (Array.isArray(parent)) return '[]'
  return FIELD_NAME.test(key) ? `.${key}` : '.*'
}
