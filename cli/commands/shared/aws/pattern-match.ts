// Compares an event with a consumer's pattern.
// https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-event-patterns.html

import { groupBy } from '../../../../lib/util/collections.js'
import { isPlainObject } from '../../../../lib/util/json.js'
import { entryTest, every, type Match, some, type Test, UNDECIDED } from './pattern-operators.js'

export type { Match }

/** What is known of an event. A field that is undefined could have any value. */
export interface MatchedEvent {
  readonly source?: string
  readonly type?: string
  readonly detail?: unknown
}

type EventTest = (event: MatchedEvent) => Match

/** The list that a pattern has for one field. */
interface Condition {
  readonly path: readonly string[]
  readonly entries: unknown
}

const compiled = new WeakMap<object, EventTest>()

/** Whether any of the patterns takes the event, when it is not a replay. A pattern is compiled on its first use. */
export function matchPatterns(patterns: readonly unknown[], event: MatchedEvent): Match {
  return some(patterns, (pattern) => {
    if (!isPlainObject(pattern)) return 'maybe'
    if (!compiled.has(pattern)) compiled.set(pattern, compile(pattern))
    return compiled.get(pattern)?.(event) ?? 'maybe'
  })
}

const ENVELOPE: ReadonlyMap<string, keyof MatchedEvent> = new Map([
  ['source', 'source'],
  ['detail-type', 'type'],
  ['detail', 'detail'],
])

/** Only a replay has these fields. */
const REPLAY_MARKS: readonly string[] = ['replay-name', 'resources']

function compile(pattern: object): EventTest {
  const alternatives = alternativesOf(pattern, []).map((conditions) =>
    fieldTests(conditions).map(([name, test]): EventTest => {
      if (REPLAY_MARKS.includes(name) && test(undefined) === 'yes') return () => 'yes'
      const field = ENVELOPE.get(name)
      return (event) => (field === undefined || event[field] === undefined ? 'maybe' : test(event[field]))
    }),
  )
  return (event) => some(alternatives, (tests) => every(tests, (test) => test(event)))
}

/** Multiplies out each `$or`. EventBridge treats the name `a.b` like `b` inside `a`, in patterns and in events. */
function alternativesOf(pattern: unknown, path: readonly string[]): Condition[][] {
  if (!isPlainObject(pattern)) return [[{ path, entries: pattern }]]
  let alternatives: Condition[][] = [[]]
  for (const [name, inner] of Object.entries(pattern)) {
    const choices =
      name === '$or' && Array.isArray(inner)
        ? inner.flatMap((branch) => alternativesOf(branch, path))
        : alternativesOf(inner, [...path, ...name.split('.')])
    alternatives = alternatives.flatMap((earlier) => choices.map((choice) => [...earlier, ...choice]))
  }
  return alternatives
}

function fieldTests(conditions: readonly Condition[]): [name: string, test: Test][] {
  return [...groupBy(conditions, ({ path }) => path[0] ?? '')].map(([name, its]) => {
    const inner = its.map(({ path, entries }) => ({ path: path.slice(1), entries }))
    if (inner.every(({ path }) => path.length > 0)) return [name, objectTest(inner)]
    // Of two lists for one field, EventBridge uses the last. A stack's events need not keep their order.
    return [name, inner.length === 1 ? listTest(inner[0]?.entries) : UNDECIDED]
  })
}

/** In a list of objects, one element must meet all conditions. */
function objectTest(conditions: readonly Condition[]): Test {
  const tests = fieldTests(conditions)
  const asksForAbsence = conditions.some(({ entries }) => allowsAbsence(entries))
  const test: Test = (value) => {
    if (!Array.isArray(value) || value.length === 0)
      return every(tests, ([name, inner]) => matchField(value, name, inner))
    const match = some(value, test)
    // Whether a field must be absent from one element or from all depends on the other fields' names.
    return asksForAbsence && match !== every(value, test) ? 'maybe' : match
  }
  return test
}

function matchField(object: unknown, name: string, test: Test): Match {
  if (!isPlainObject(object)) return test(undefined)
  const own = Object.hasOwn(object, name) ? object[name] : undefined
  const dotted = Object.keys(object).filter((key) => key[name.length] === '.' && key.startsWith(name))
  if (dotted.length === 0) return test(own)
  if (own !== undefined) return 'maybe'
  return test(Object.fromEntries(dotted.map((key) => [key.slice(name.length + 1), object[key]])))
}

/** Only leaves count, so a field that holds an object or an empty list is absent. */
function listTest(entries: unknown): Test {
  if (!Array.isArray(entries)) return UNDECIDED
  const exact = new Set(entries.filter((entry) => !isPlainObject(entry)))
  const operators = entries.filter(isPlainObject).map(entryTest)
  const ifAbsent = allowsAbsence(entries) ? 'yes' : 'no'
  const isLeaf = (value: unknown): boolean => value !== undefined && !isPlainObject(value)
  return (value) => {
    const leaves = (Array.isArray(value) ? value.flat(Number.POSITIVE_INFINITY) : [value]).filter(isLeaf)
    if (leaves.length === 0) return ifAbsent
    return some(leaves, (leaf) => (exact.has(leaf) ? 'yes' : some(operators, (test) => test(leaf))))
  }
}

function allowsAbsence(entries: unknown): boolean {
  return Array.isArray(entries) && entries.some((entry) => isPlainObject(entry) && entry['exists'] === false)
}
