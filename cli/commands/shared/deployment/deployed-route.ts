// Reads a rule or subscriber from the properties in a stack's event. A manual change cannot alter those.
//
// CloudFormation may record a pattern's numbers and booleans as text. An operator such as `numeric` shows its operand's
// type, so that type is restored. A plain value such as "1" is marked `UNTYPED`, until the live pattern shows its type.
// A character outside ASCII may be recorded as `?`, and the live pattern shows that character too.

import { consumerIn } from '../../../../lib/deployed-names.js'
import { UNTYPED } from '../../../../lib/pattern/operators.js'
import { isPlainObject, parseJson } from '../../../../lib/util/json.js'
import { busName } from '../aws/outbox-buses.js'

export const RULE = 'AWS::Events::Rule'
export const SUBSCRIBER = 'AWS::EventsV2::Subscriber'

export interface DeployedRoute {
  /** Absent for the app's own rule or subscriber. */
  readonly consumer?: string
  /** A classic bus's name, or a v2 bus's ARN. */
  readonly bus: string
  readonly isOn: boolean
  readonly pattern: unknown
  readonly targets: readonly { readonly arn?: string; readonly undeliveredArn?: string }[]
}

/** Undefined for any other resource, and if the properties cannot be read. */
export function parseDeployedRoute(type: string, json: string | undefined): DeployedRoute | undefined {
  const properties = type === RULE || type === SUBSCRIBER ? parseJson(json) : undefined
  if (!isPlainObject(properties)) return undefined
  const route = type === RULE ? parseRule(properties) : parseSubscriber(properties)
  if (route.pattern === undefined) return undefined
  return {
    ...route,
    consumer: consumerIn(getText(properties, 'Description')),
    isOn: !['DISABLED', 'STOPPED'].includes(String(properties['State'])),
  }
}

type RouteProperties = Pick<DeployedRoute, 'bus' | 'pattern' | 'targets'>

function parseRule(rule: unknown): RouteProperties {
  const pattern = getValue(rule, 'EventPattern')
  return {
    bus: busName(getText(rule, 'EventBusName') ?? 'default'),
    pattern: typeof pattern === 'string' ? parseJson(pattern) : ensureTypes(pattern),
    targets: [getValue(rule, 'Targets')].flat().map((target) => ({
      arn: getText(target, 'Arn'),
      undeliveredArn: getText(target, 'DeadLetterConfig', 'Arn'),
    })),
  }
}

function parseSubscriber(subscriber: unknown): RouteProperties {
  const filters = [getValue(subscriber, 'FilterConfiguration', 'Filters')].flat()
  const patterns = new Map(filters.map((filter) => [getText(filter, 'Scope'), getText(filter, 'Pattern')]))
  return {
    bus: getText(subscriber, 'EventBusArn') ?? '',
    pattern: asRulePattern(patterns.get('SYSTEM_METADATA'), patterns.get('DATA')),
    targets: [
      {
        arn: getText(subscriber, 'InvokeConfiguration', 'TargetArn'),
        undeliveredArn: getText(subscriber, 'OnFailureConfiguration', 'Arn'),
      },
    ],
  }
}

/** A subscriber's filters, in the shape of a rule's pattern. */
export function asRulePattern(systemFilter: string = '{}', dataFilter: string = '{}'): unknown {
  const [system, data] = [parseJson(systemFilter), parseJson(dataFilter)]
  if (!isPlainObject(system) || !isPlainObject(data)) return undefined
  const { 'aws:Source': source, 'aws:DetailType': type } = system
  return {
    ...data,
    ...(source === undefined ? {} : { source }),
    ...(type === undefined ? {} : { 'detail-type': type }),
  }
}

/** A pattern that still has a number or a boolean was recorded with its types. */
function ensureTypes(pattern: unknown): unknown {
  return hasTypes(pattern) ? pattern : restoreTypes(pattern)
}

function hasTypes(value: unknown): boolean {
  if (typeof value === 'object') return Object.values(value ?? {}).some(hasTypes)
  return typeof value !== 'string'
}

function restoreTypes(pattern: unknown): unknown {
  if (!isPlainObject(pattern)) return Array.isArray(pattern) ? pattern.map(restoreEntryType) : pattern
  return Object.fromEntries(
    Object.entries(pattern).map(([name, inner]) => [
      name,
      name === '$or' && Array.isArray(inner) ? inner.map(restoreTypes) : restoreTypes(inner),
    ]),
  )
}

/** An operator shows which type its operand had. A plain value does not. */
function restoreEntryType(entry: unknown): unknown {
  const parseScalar = (text: unknown): unknown => {
    const value = parseJson(String(text))
    return typeof value === 'number' || typeof value === 'boolean' ? value : text
  }
  if (!isPlainObject(entry)) return parseScalar(entry) === entry ? entry : { [UNTYPED]: entry }
  const { exists, numeric, 'anything-but': excluded } = entry
  if (exists !== undefined) return { exists: parseScalar(exists) }
  if (Array.isArray(numeric)) return { numeric: numeric.map(parseScalar) }
  if (excluded === undefined) return entry
  return {
    'anything-but': Array.isArray(excluded) ? excluded.map(restoreEntryType) : restoreEntryType(excluded),
  }
}

/**
 * Replaces each value that CloudFormation may have altered with the live value of the same field that would be recorded
 * like that. It works field by field, so that it also restores a pattern from before the consumer gained a type.
 */
export function restoreValues(deployed: unknown, live: unknown): unknown {
  if (Array.isArray(deployed) && Array.isArray(live))
    return [...new Set(deployed.flatMap((entry) => restoreEntry(entry, deployed, live)))]
  if (!isPlainObject(deployed) || !isPlainObject(live)) return deployed
  return Object.fromEntries(
    Object.entries(deployed).map(([recorded, inner]) => {
      const name = String(restoreEntry(recorded, [recorded], Object.keys(live))[0])
      return [name, restoreValues(inner, live[name])]
    }),
  )
}

/** Several values can be recorded alike. They are restored only if the live list has just as many. */
function restoreEntry(entry: unknown, deployed: readonly unknown[], live: readonly unknown[]): unknown[] {
  if (!lacksTypes(entry) && !mayBeMasked(entry)) return [entry]
  const isAlike = (other: unknown): boolean =>
    isSamePattern(entry, other) || isSamePattern(entry, maskNonAscii(other))
  const originals = live.filter(isAlike)
  return originals.length === deployed.filter(isAlike).length ? originals : [entry]
}

function lacksTypes(value: unknown): boolean {
  return (
    typeof value === 'object' && value !== null && (UNTYPED in value || Object.values(value).some(lacksTypes))
  )
}

function maskNonAscii(value: unknown): unknown {
  return parseJson(JSON.stringify(value).replace(/\P{ASCII}/gu, '?'))
}

/** Whether a recorded pattern may stand for a character outside ASCII, a dynamic reference or a hidden parameter. */
export function mayBeMasked(pattern: unknown): boolean {
  return /\?|\{\{resolve:|\*{4}/.test(JSON.stringify(pattern))
}

/** Ignores the order of fields and values, and whether a value is text. */
export function isSamePattern(deployed: unknown, live: unknown): boolean {
  return canonicalize(deployed) === canonicalize(live)
}

function canonicalize(value: unknown): string {
  if (Array.isArray(value)) return `[${[...new Set(value.map(canonicalize))].sort()}]`
  if (!isPlainObject(value)) return JSON.stringify(String(value))
  if (typeof value[UNTYPED] === 'string') return canonicalize(value[UNTYPED])
  return `{${Object.entries(value)
    .map(([name, inner]) => `${name}:${canonicalize(inner)}`)
    .sort()}}`
}

function getValue(value: unknown, ...path: string[]): unknown {
  return path.reduce((outer, name) => (isPlainObject(outer) ? outer[name] : undefined), value)
}

function getText(value: unknown, ...path: string[]): string | undefined {
  const text = getValue(value, ...path)
  return typeof text === 'string' ? text : undefined
}
