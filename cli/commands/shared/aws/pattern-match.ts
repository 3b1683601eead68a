// Compares an event with a consumer's pattern.
// https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-event-patterns.html
//
// A match is `yes`, `no` or `maybe`. `some` and `every` are the "or" and "and" of this three-valued logic: one `yes`
// decides `some`, and one `no` decides `every`. Otherwise, one `maybe` makes the result `maybe`.
//
// A pattern is compiled into alternatives, one for each combination of its `$or` branches. An event matches the pattern
// if it matches every field of some alternative.

import { allowsAbsence, type Condition, expandAlternatives } from '../../../../lib/pattern/alternatives.js'
import {
  entryTest,
  every,
  type Match,
  some,
  type Test,
  UNDECIDED,
} from '../../../../lib/pattern/operators.js'
import { isPlainObject } from '../../../../lib/util/json.js'

export type { Match }

/** What is known of an event. A field that is undefined could have any value. */
export interface MatchedEvent {
  readonly source?: string
  readonly type?: string
  readonly detail?: unknown
}

interface CompiledField {
  readonly name: string
  readonly test: Test
}

/** The envelope's fields that must all match. */
type Alternative = readonly CompiledField[]

/** The conditions on the fields inside an object. */
interface CompiledObject {
  readonly fields: readonly CompiledField[]
  readonly asksForAbsence: boolean
}

/** A pattern's list, of which one entry must match. */
interface CompiledList {
  readonly exactValues: ReadonlySet<unknown>
  readonly operators: readonly Test[]
  readonly ifAbsent: Match
}

const ENVELOPE: ReadonlyMap<string, keyof MatchedEvent> = new Map([
  ['source', 'source'],
  ['detail-type', 'type'],
  ['detail', 'detail'],
])

/** Only a replay has these fields. */
const REPLAY_MARKS: readonly string[] = ['replay-name', 'resources']

const compiledPatterns: WeakMap<object, readonly Alternative[]> = new WeakMap()

/** Whether any of the patterns takes the event, when it is not a replay. A pattern is compiled on its first use. */
export function matchPatterns(patterns: readonly unknown[], event: MatchedEvent): Match {
  return some(patterns, (pattern) => matchPattern(pattern, event))
}

function matchPattern(pattern: unknown, event: MatchedEvent): Match {
  if (!isPlainObject(pattern)) return 'maybe'
  const alternatives = compiledPatterns.get(pattern) ?? compilePattern(pattern)
  compiledPatterns.set(pattern, alternatives)
  return some(alternatives, (alternative) => matchAlternative(alternative, event))
}

function matchAlternative(alternative: Alternative, event: MatchedEvent): Match {
  return every(alternative, (field) => matchEnvelopeField(field, event))
}

function matchEnvelopeField({ name, test }: CompiledField, event: MatchedEvent): Match {
  const key = ENVELOPE.get(name)
  return key === undefined || event[key] === undefined ? 'maybe' : test(event[key])
}

/** In a list of objects, one element must meet all conditions. */
function matchObject(compiled: CompiledObject, value: unknown): Match {
  if (!Array.isArray(value) || value.length === 0)
    return every(compiled.fields, (field) => matchField(field, value))
  const someElement = some(value, (element) => matchObject(compiled, element))
  if (!compiled.asksForAbsence) return someElement
  // Whether a field must be absent from one element or from all depends on the other fields' names.
  const everyElement = every(value, (element) => matchObject(compiled, element))
  return someElement === everyElement ? someElement : 'maybe'
}

function matchField({ name, test }: CompiledField, object: unknown): Match {
  if (!isPlainObject(object)) return test(undefined)
  const own = Object.hasOwn(object, name) ? object[name] : undefined
  const dotted = Object.keys(object).filter((key) => key[name.length] === '.' && key.startsWith(name))
  if (dotted.length === 0) return test(own)
  if (own !== undefined) return 'maybe'
  return test(Object.fromEntries(dotted.map((key) => [key.slice(name.length + 1), object[key]])))
}

/** Only leaves count, so a field that holds an object or an empty list is absent. */
function matchList(list: CompiledList, value: unknown): Match {
  const leaves = (Array.isArray(value) ? value.flat(Number.POSITIVE_INFINITY) : [value]).filter(isLeaf)
  return leaves.length === 0 ? list.ifAbsent : some(leaves, (leaf) => matchLeaf(list, leaf))
}

function matchLeaf({ exactValues, operators }: CompiledList, leaf: unknown): Match {
  return exactValues.has(leaf) ? 'yes' : some(operators, (matchOperator) => matchOperator(leaf))
}

function isLeaf(value: unknown): boolean {
  return value !== undefined && !isPlainObject(value)
}

function compilePattern(pattern: object): Alternative[] {
  return expandAlternatives(pattern, []).map((conditions) =>
    compileFields(conditions).filter((field) => !acceptsEveryLiveEvent(field)),
  )
}

/** The event is not a replay, so a condition that lets a replay's field be absent needs no check. */
function acceptsEveryLiveEvent({ name, test }: CompiledField): boolean {
  return REPLAY_MARKS.includes(name) && test(undefined) === 'yes'
}

function compileFields(conditions: readonly Condition[]): CompiledField[] {
  const byField = Map.groupBy(conditions, ({ path }) => path[0] ?? '')
  return [...byField].map(([name, onField]) => ({ name, test: compileField(onField) }))
}

/** @param conditions their paths all start with the field's name */
function compileField(conditions: readonly Condition[]): Test {
  const relative = conditions.map(({ path, entries }) => ({ path: path.slice(1), entries }))
  if (relative.every(({ path }) => path.length > 0)) return compileObject(relative)
  // Of two lists for one field, EventBridge uses the last. A stack's events need not keep their order.
  return relative.length === 1 ? compileList(relative[0]?.entries) : UNDECIDED
}

function compileObject(conditions: readonly Condition[]): Test {
  const compiled: CompiledObject = {
    fields: compileFields(conditions),
    asksForAbsence: conditions.some(({ entries }) => allowsAbsence(entries)),
  }
  return (value) => matchObject(compiled, value)
}

function compileList(entries: unknown): Test {
  if (!Array.isArray(entries)) return UNDECIDED
  const list: CompiledList = {
    exactValues: new Set(entries.filter((entry) => !isPlainObject(entry))),
    operators: entries.filter(isPlainObject).map(entryTest),
    ifAbsent: allowsAbsence(entries) ? 'yes' : 'no',
  }
  return (value) => matchList(list, value)
}
