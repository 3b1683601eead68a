import { isObject } from '../util/guards.js'
import { isPlainObject } from '../util/json.js'
import { warnOnce } from '../util/warn-once.js'
import type { ConsumedDefinition } from './define-event.js'

/**
 * Upgrades data to the definition's version, one step at a time.
 *
 * An `upcast` without `fromVersion` can be right for several steps, if it only fills in defaults or tells versions by
 * their fields. So it gets a warning only if a later step throws, or overwrites what the step before has written.
 */
export function upcastData(
  { type, version, upcast }: ConsumedDefinition,
  data: unknown,
  fromVersion: number,
): unknown {
  if (upcast === undefined) return data
  const isWatched = upcast.length === 1 && version - fromVersion > 1
  let current = data
  let written: readonly string[] = []
  for (let from = fromVersion; from < version; from += 1) {
    // Taken first, because `upcast` may change its argument.
    const before = isWatched ? valuesByPath(current) : undefined
    try {
      current = upcast(current, from)
    } catch (error) {
      if (isWatched && from > fromVersion) warnOfRepeat(type)
      throw error
    }
    if (before === undefined) continue
    const after = valuesByPath(current)
    const isWritten = (path: string): boolean =>
      after.has(path) && !Object.is(before.get(path), after.get(path))
    if (written.some(isWritten)) warnOfRepeat(type)
    written = [...after.keys()].filter(isWritten)
  }
  return current
}

const OBJECT = Symbol('object')

/** All objects count as the same value, because their members have their own paths. */
function valuesByPath(
  value: unknown,
  path = '',
  values: Map<string, unknown> = new Map(),
): Map<string, unknown> {
  values.set(path, isObject(value) ? OBJECT : value)
  if (Array.isArray(value) || isPlainObject(value))
    for (const [name, member] of Object.entries(value)) valuesByPath(member, `${path}.${name}`, values)
  return values
}

function warnOfRepeat(type: string): void {
  warnOnce(
    'OUTBOX_UPCAST_REPEATED',
    `The \`upcast\` of event \`${type}\` ran again on its own result, so old data may be converted twice. It runs once ` +
      'for each step from a version to the next. Write `upcast: (data, fromVersion) => …`, and convert only that step',
  )
}
