// Says why a rule that looks meant for an event does not get it.
//
// A pattern is split into alternatives, and each of their conditions is tested alone. If every failed condition has a
// likely cause, such as a misspelling, the miss is a mistake. If the rule names the event's type and only one other
// condition fails, it may just be a filter. Any other rule is meant for other events.
//
// A hint never quotes a value from the event's detail. It does not quote the pattern's values for the detail either,
// because "the same value with another type" would give the event's value away.

import { FLAT_FIELD, metadataIn } from '../../../../lib/event/detail.js'
import { allowsAbsence, expandAlternatives } from '../../../../lib/pattern/alternatives.js'
import { parseJson } from '../../../../lib/util/json.js'
import { type MatchedEvent, matchPatterns } from './pattern-match.js'
import { differsOnlyInPlurals, hasSameWords, isSpeltAlike } from './similar-spelling.js'

export interface ListeningRule {
  /** The subject of a sentence: a consumer's name, or `The rule <name>`. */
  readonly name: string
  readonly isOfConsumer: boolean
  readonly pattern: unknown
  readonly alternatives: readonly (readonly FieldCondition[])[]
}

interface FieldCondition {
  /** Such as `detail.data.floor`. */
  readonly field: string
  readonly entries: readonly unknown[]
  /** A pattern with only this condition. */
  readonly pattern: object
}

/** The enabled rules that could be meant for the events of one bus. */
export interface ListeningRules {
  readonly onBus: readonly ListeningRule[]
  /** Empty if the events are on the default bus. */
  readonly onDefaultBus: readonly ListeningRule[]
  /** The ARNs of a rule's targets, if they were read. */
  readonly targets: ReadonlyMap<ListeningRule, readonly string[]>
}

/** What is known to be published. A rule that asks for it is not mistaken. */
export interface Published {
  /** The sources and types on the event's bus. */
  readonly names: ReadonlySet<string>
  readonly sourcesOnDefaultBus: ReadonlySet<string>
}

interface Cause {
  readonly reason: string
  /** False for what a healthy app has too, such as a filter. Show those only to a user who asks about the event. */
  readonly isMistake: boolean
}

export interface NearMiss {
  readonly rule: ListeningRule
  readonly text: string
  /** The same for all events that a rule misses for one reason. */
  readonly key: string
  readonly isMistake: boolean
}

interface Comparison {
  readonly event: MatchedEvent
  readonly rules: ListeningRules
  readonly published: Published
}

const TYPE = 'detail-type'
const ENVELOPE_FIELD =
  /^(version|id|detail-type|source|account|time|region|resources|detail|replay-name)(\.|$)/
/** A rule that has the event's value for one of these was written for the event. */
const NAMING_FIELDS: readonly string[] = [TYPE, 'detail.metadata.aggregateType']
const MAX_HINTS = 10

export function toListeningRule(
  name: string,
  pattern: unknown,
  isOfConsumer: boolean = false,
): ListeningRule {
  const alternatives = expandAlternatives(pattern, []).map((conditions) =>
    conditions.map(({ path, entries }) => toCondition(path.join('.'), [entries].flat())),
  )
  return { name, isOfConsumer, pattern, alternatives }
}

function toCondition(field: string, entries: readonly unknown[]): FieldCondition {
  return { field, entries, pattern: { [field]: entries } }
}

/** @param event with only a source, it finds the mistakes that concern all events of that source */
export function findNearMisses(rules: ListeningRules, event: MatchedEvent, published: Published): NearMiss[] {
  const comparison = { event, rules, published }
  const describe = (rule: ListeningRule, cause: Cause | undefined): NearMiss[] => {
    if (cause === undefined || isReachedAnyway(rule, comparison)) return []
    const { name } = rule
    const { reason, isMistake } = cause
    const missed = event.type ?? `the events of ${event.source}`
    return [{ rule, text: `${name} does not get ${missed}: ${reason}.`, key: `${name} ${reason}`, isMistake }]
  }
  return [
    ...rules.onBus.flatMap((rule) => describe(rule, explainRule(rule, comparison))),
    ...rules.onDefaultBus.flatMap((rule) => describe(rule, explainWrongBus(rule, comparison))),
  ]
}

/** One hint for each rule and reason, with the mistakes first. Many filters must not bury the rest of the output. */
export function summarizeNearMisses(
  misses: readonly Omit<NearMiss, 'rule'>[],
): Pick<NearMiss, 'text' | 'isMistake'>[] {
  const distinct = [...new Map(misses.map((miss) => [miss.key, miss])).values()]
  const sorted = distinct.sort((a, b) => Number(b.isMistake) - Number(a.isMistake))
  if (sorted.length <= MAX_HINTS + 1) return sorted
  const text = `Left out ${sorted.length - MAX_HINTS} more hints about rules that nearly match.`
  return [...sorted.slice(0, MAX_HINTS), { text, isMistake: false }]
}

export function mayTake({ pattern }: ListeningRule, event: MatchedEvent): boolean {
  return matchPatterns([pattern], event) !== 'no'
}

export function asksFor({ alternatives }: ListeningRule, field: string, value: unknown): boolean {
  return alternatives.flat().some((one) => one.field === field && one.entries.includes(value))
}

/** Whether other rules bring the event to all of this rule's targets, as when there is a rule for each spelling. */
function isReachedAnyway(rule: ListeningRule, { event, rules: { onBus, targets } }: Comparison): boolean {
  const isReached = (arn: string): boolean =>
    onBus.some((other) => other !== rule && targets.get(other)?.includes(arn) && mayTake(other, event))
  const own = targets.get(rule) ?? []
  return own.length > 0 && own.every(isReached)
}

/** The match must be certain, because a rule that names an account or a Region may be meant for events from there. */
function explainWrongBus(rule: ListeningRule, { event, rules, published }: Comparison): Cause | undefined {
  const isMeant = asksFor(rule, 'source', event.source) && matchPatterns([rule.pattern], event) === 'yes'
  if (!isMeant || published.sourcesOnDefaultBus.has(event.source ?? '')) return undefined
  const mayForward = (other: ListeningRule): boolean =>
    rules.targets.get(other)?.some((arn) => arn.includes(':event-bus')) ?? !other.isOfConsumer
  if (rules.onBus.some((other) => mayForward(other) && mayTake(other, event))) return undefined
  return { reason: 'it is on the default bus, and the event is not', isMistake: true }
}

function explainRule({ alternatives }: ListeningRule, comparison: Comparison): Cause | undefined {
  const causes: Cause[] = []
  for (const conditions of alternatives) {
    const failed = conditions.filter((condition) => fails(condition, comparison.event))
    if (failed.length === 0) return undefined
    const passed = conditions.filter((condition) => !failed.includes(condition))
    const cause = explainSlips(failed, passed, comparison) ?? explainFilter(failed, passed, comparison.event)
    if (cause !== undefined) causes.push(cause)
  }
  // If one alternative misses as a filter does, the others may be there for other events.
  return causes.find(({ isMistake }) => !isMistake) ?? causes[0]
}

function fails({ field, entries, pattern }: FieldCondition, event: MatchedEvent): boolean {
  return ENVELOPE_FIELD.test(field) ? matchPatterns([pattern], event) === 'no' : !allowsAbsence(entries)
}

/** Undefined unless each failed condition has a likely cause. */
function explainSlips(
  failed: readonly FieldCondition[],
  passed: readonly FieldCondition[],
  comparison: Comparison,
): Cause | undefined {
  // A rule that asks only about the detail could be meant for anyone's events.
  if ([...failed, ...passed].every(({ field }) => field.startsWith('detail.'))) return undefined
  const causes: Cause[] = []
  for (const condition of failed) {
    const cause = explainCondition(condition, comparison)
    if (cause === undefined) return undefined
    causes.push(cause)
  }
  return {
    reason: causes.map(({ reason }) => reason).join('; '),
    isMistake: causes.every(({ isMistake }) => isMistake),
  }
}

function explainCondition(condition: FieldCondition, comparison: Comparison): Cause | undefined {
  const { field } = condition
  if (!ENVELOPE_FIELD.test(field))
    return {
      reason: `it asks for ${field}, but no event has the field ${field.split('.')[0]}`,
      isMistake: true,
    }
  if (field === 'source' || field === TYPE) return explainSpelling(condition, comparison)
  return explainJsonType(condition, comparison.event) ?? explainLevel(condition, comparison)
}

function explainSpelling(
  { field, entries }: FieldCondition,
  { event, rules, published }: Comparison,
): Cause | undefined {
  const actual = (field === TYPE ? event.type : event.source) ?? ''
  const asked = entries
    .filter((entry) => typeof entry === 'string')
    .find((name) => !published.names.has(name) && (isSpeltAlike(name, actual) || hasSameWords(name, actual)))
  if (asked === undefined) return undefined
  // An app may well have both `ItemAdded` and `ItemsAdded`, each with its own rules. An ordered consumer's rule names no types.
  const wantsActual = (rule: ListeningRule): boolean =>
    asksFor(rule, TYPE, actual) ||
    (rule.isOfConsumer && differsOnlyInPlurals(asked, actual) && mayTake(rule, event))
  const mayBeAnotherType = field === TYPE && !isSpeltAlike(asked, actual) && rules.onBus.some(wantsActual)
  return { reason: describeOtherName(field, [asked], actual), isMistake: !mayBeAnotherType }
}

function describeOtherName(field: string, asked: readonly unknown[], actual: string | undefined): string {
  const choices = asked.map((entry) => JSON.stringify(entry)).join(' or ')
  return `it asks for ${field} ${choices}, but the event has ${JSON.stringify(actual)}`
}

function explainJsonType({ field, entries }: FieldCondition, event: MatchedEvent): Cause | undefined {
  const unquoted = entries.filter((entry) => typeof entry === 'string').map((text) => parseJson(text))
  const has = (values: readonly unknown[]): boolean => values.length > 0 && meets(event, field, values)
  const describe = (asked: string, actual: string): Cause => ({
    reason: `it asks for ${field} as ${asked}, but the event has that value as ${actual}`,
    isMistake: true,
  })
  for (const type of ['number', 'boolean']) {
    const isOfType = (value: unknown): boolean => typeof value === type
    if (has(unquoted.filter(isOfType))) return describe('a string', `a ${type}`)
    if (has(entries.filter(isOfType).map(String))) return describe(`a ${type}`, 'a string')
  }
  return undefined
}

/** Looks only through the outbox's own levels. The names of other levels could be data, as in a map of addresses. */
function explainLevel({ field }: FieldCondition, { event, rules }: Comparison): Cause | undefined {
  if (hasField(event, field)) return undefined
  const deeper = ['data', 'metadata', FLAT_FIELD].map((level) =>
    field.replace(/^detail\./, `detail.${level}.`),
  )
  const higher = field.replace(/^detail\.data\./, 'detail.')
  const actual = [...deeper, higher].find((other) => hasField(event, other))
  if (actual === undefined) return undefined
  // An app that publishes an event in two shapes has a rule for each. One shape may come from code without an outbox.
  const hasTwoShapes =
    metadataIn(event.detail)['eventId'] === undefined ||
    rules.onBus.some(({ alternatives }) => alternatives.flat().some((other) => other.field === actual))
  return {
    reason: `it asks for ${field}, but the event has that field at ${actual}`,
    isMistake: !hasTwoShapes,
  }
}

function explainFilter(
  failed: readonly FieldCondition[],
  passed: readonly FieldCondition[],
  event: MatchedEvent,
): Cause | undefined {
  const [only] = failed
  if (only === undefined || failed.length > 1 || NAMING_FIELDS.includes(only.field)) return undefined
  const namesEvent = ({ field, entries }: FieldCondition): boolean =>
    NAMING_FIELDS.includes(field) &&
    meets(
      event,
      field,
      entries.filter((entry) => typeof entry === 'string'),
    )
  if (!passed.some(namesEvent)) return undefined
  const { field, entries } = only
  if (field === 'source') return { reason: describeOtherName(field, entries, event.source), isMistake: false }
  const actual = hasField(event, field)
    ? "the event's value does not match"
    : 'the event does not have that field'
  return { reason: `it filters on ${field}, and ${actual}`, isMistake: false }
}

function hasField(event: MatchedEvent, field: string): boolean {
  return meets(event, field, [{ exists: true }])
}

function meets(event: MatchedEvent, field: string, entries: readonly unknown[]): boolean {
  return matchPatterns([{ [field]: entries }], event) === 'yes'
}
