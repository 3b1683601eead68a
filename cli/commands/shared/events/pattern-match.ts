// Compares an event with a consumer's pattern. It only decides exact values, `exists`, `anything-but` and `numeric`.
// For a filter's other operators the answer is `maybe`, because a wrong guess would mislead.
// https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-event-patterns.html

import { chunk } from '../../../../lib/util/collections.js'
import { isPlainObject } from '../../../../lib/util/json.js'

export type Match = 'yes' | 'no' | 'maybe'

/** What is known of an event. A field that is undefined could have any value. */
export interface MatchedEvent {
  readonly source?: string
  readonly type?: string
  readonly detail?: unknown
}

/** Whether any of the patterns takes the event. It ignores what a pattern says about replays. */
export function matchPatterns(patterns: readonly unknown[], { source, type, detail }: MatchedEvent): Match {
  const fields = Object.entries({ source, 'detail-type': type, detail })
  return some(
    patterns.map((pattern) => {
      if (!isPlainObject(pattern) || '$or' in pattern) return 'maybe'
      return every(
        fields
          .filter(([name]) => name in pattern)
          .map(([name, value]) => (value === undefined ? 'maybe' : matchValue(pattern[name], value))),
      )
    }),
  )
}

function matchValue(pattern: unknown, value: unknown): Match {
  if (Array.isArray(value)) return 'maybe'
  if (Array.isArray(pattern)) return some(pattern.map((allowed) => matchAllowed(allowed, value)))
  if (!isPlainObject(pattern)) return 'maybe'
  const fields = isPlainObject(value) ? value : {}
  return every(
    Object.entries(pattern).map(([name, inner]) => {
      // EventBridge treats the name `a.b` like `b` inside `a`, both in patterns and in events.
      const isDotted = name.includes('.') || Object.keys(fields).some((key) => key.startsWith(`${name}.`))
      if (isDotted || name === '$or') return 'maybe'
      return matchValue(inner, Object.hasOwn(fields, name) ? fields[name] : undefined)
    }),
  )
}

function matchAllowed(allowed: unknown, value: unknown): Match {
  if (!isPlainObject(allowed)) return allowed === value ? 'yes' : 'no'
  if (Array.isArray(allowed['numeric'])) return matchRange(allowed['numeric'], value)
  const excluded = [allowed['anything-but']].flat()
  if ([value, ...excluded].every((text) => typeof text === 'string'))
    return excluded.includes(value) ? 'no' : 'yes'
  if (typeof allowed['exists'] !== 'boolean' || isPlainObject(value)) return 'maybe'
  return allowed['exists'] === (value !== undefined) ? 'yes' : 'no'
}

/** @param range pairs of an operator and a limit, such as `['>', 0, '<=', 5]` */
function matchRange(range: readonly unknown[], value: unknown): Match {
  return every(
    chunk(range, 2).map(([operator, limit]) => {
      if (!isComparable(value) || !isComparable(limit)) return 'maybe'
      const relation = value === limit ? '=' : value < limit ? '<' : '>'
      return String(operator).includes(relation) ? 'yes' : 'no'
    }),
  )
}

/** EventBridge compares numbers only within five billion, and to six decimal places. */
function isComparable(value: unknown): value is number {
  return typeof value === 'number' && Math.abs(value) <= 5e9 && Number(value.toFixed(6)) === value
}

function some(matches: readonly Match[]): Match {
  if (matches.includes('yes')) return 'yes'
  return matches.includes('maybe') ? 'maybe' : 'no'
}

function every(matches: readonly Match[]): Match {
  if (matches.includes('no')) return 'no'
  return matches.includes('maybe') ? 'maybe' : 'yes'
}
