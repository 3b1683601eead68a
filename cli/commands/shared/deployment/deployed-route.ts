// Reads a rule or subscriber from the properties in a stack's event. A manual change cannot alter those.

import { consumerIn } from '../../../../lib/deployed-names.js'
import { isPlainObject, parseJson } from '../../../../lib/util/json.js'
import { busName } from '../aws/outbox-buses.js'
import { UNTYPED } from '../aws/pattern-operators.js'

export const RULE = 'AWS::Events::Rule'
export const SUBSCRIBER = 'AWS::EventsV2::Subscriber'

export interface DeployedRoute {
  /** Absent for one of the app's own. */
  readonly consumer?: string
  /** A classic bus's name, or a custom bus's ARN. */
  readonly bus: string
  readonly isOn: boolean
  readonly pattern: unknown
  readonly targets: readonly { readonly arn?: string; readonly undeliveredArn?: string }[]
}

/** Undefined for any other resource, and if the properties cannot be read. */
export function deployedRoute(type: string, json: string | undefined): DeployedRoute | undefined {
  const properties = type === RULE || type === SUBSCRIBER ? parseJson(json) : undefined
  if (!isPlainObject(properties)) return undefined
  const route = type === RULE ? ofRule(properties) : ofSubscriber(properties)
  if (route.pattern === undefined) return undefined
  return {
    ...route,
    consumer: consumerIn(textAt(properties, 'Description')),
    isOn: !['DISABLED', 'STOPPED'].includes(String(properties['State'])),
  }
}

type Parts = Pick<DeployedRoute, 'bus' | 'pattern' | 'targets'>

function ofRule(rule: unknown): Parts {
  const pattern = valueAt(rule, 'EventPattern')
  return {
    bus: busName(textAt(rule, 'EventBusName') ?? 'default'),
    pattern: typeof pattern === 'string' ? parseJson(pattern) : withTypes(pattern),
    targets: [valueAt(rule, 'Targets')].flat().map((target) => ({
      arn: textAt(target, 'Arn'),
      undeliveredArn: textAt(target, 'DeadLetterConfig', 'Arn'),
    })),
  }
}

function ofSubscriber(subscriber: unknown): Parts {
  const filters = [valueAt(subscriber, 'FilterConfiguration', 'Filters')].flat()
  const patterns = new Map(filters.map((filter) => [textAt(filter, 'Scope'), textAt(filter, 'Pattern')]))
  return {
    bus: textAt(subscriber, 'EventBusArn') ?? '',
    pattern: asRulePattern(patterns.get('SYSTEM_METADATA'), patterns.get('DATA')),
    targets: [
      {
        arn: textAt(subscriber, 'InvokeConfiguration', 'TargetArn'),
        undeliveredArn: textAt(subscriber, 'OnFailureConfiguration', 'Arn'),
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

/** CloudFormation may record numbers and booleans as text. If the pattern still has one, it did not. */
function withTypes(pattern: unknown): unknown {
  return hasTypes(pattern) ? pattern : restored(pattern)
}

function hasTypes(value: unknown): boolean {
  if (typeof value === 'object') return Object.values(value ?? {}).some(hasTypes)
  return typeof value !== 'string'
}

function restored(pattern: unknown): unknown {
  if (!isPlainObject(pattern)) return Array.isArray(pattern) ? pattern.map(restoredEntry) : pattern
  return Object.fromEntries(
    Object.entries(pattern).map(([name, inner]) => [
      name,
      name === '$or' && Array.isArray(inner) ? inner.map(restored) : restored(inner),
    ]),
  )
}

/** An operator shows which type its operand had. A plain value does not. */
function restoredEntry(entry: unknown): unknown {
  const typed = (text: unknown): unknown => {
    const value = parseJson(String(text))
    return typeof value === 'number' || typeof value === 'boolean' ? value : text
  }
  if (!isPlainObject(entry)) return typed(entry) === entry ? entry : { [UNTYPED]: entry }
  const { exists, numeric, 'anything-but': excluded } = entry
  if (exists !== undefined) return { exists: typed(exists) }
  if (Array.isArray(numeric)) return { numeric: numeric.map(typed) }
  if (excluded === undefined) return entry
  return { 'anything-but': Array.isArray(excluded) ? excluded.map(restoredEntry) : restoredEntry(excluded) }
}

/** If the live pattern differs only in the types that the stack's event has lost, it shows what they were. */
export function withTypesOf(live: unknown, route: DeployedRoute): DeployedRoute {
  const lacksTypes = (value: unknown): boolean =>
    typeof value === 'object' && value !== null && (UNTYPED in value || Object.values(value).some(lacksTypes))
  return lacksTypes(route.pattern) && isSamePattern(route.pattern, live) ? { ...route, pattern: live } : route
}

/** It ignores the order of fields and values, and whether a value is text. */
export function isSamePattern(deployed: unknown, live: unknown): boolean {
  return canonical(deployed) === canonical(live)
}

function canonical(value: unknown): string {
  if (Array.isArray(value)) return `[${[...new Set(value.map(canonical))].sort()}]`
  if (!isPlainObject(value)) return JSON.stringify(String(value))
  if (typeof value[UNTYPED] === 'string') return canonical(value[UNTYPED])
  return `{${Object.entries(value)
    .map(([name, inner]) => `${name}:${canonical(inner)}`)
    .sort()}}`
}

function valueAt(value: unknown, ...path: string[]): unknown {
  return path.reduce((outer, name) => (isPlainObject(outer) ? outer[name] : undefined), value)
}

function textAt(value: unknown, ...path: string[]): string | undefined {
  const text = valueAt(value, ...path)
  return typeof text === 'string' ? text : undefined
}
