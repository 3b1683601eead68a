import { isObject } from '../util/guards.js'
import { sharedState } from '../util/shared-state.js'
import type { EventDefinition, OutboxEvent } from './event-types.js'
import type { FieldHashes } from './second-run.js'

// The mark is not enumerable, so an unvalidated copy (`{ ...event, … }`) loses it. It is a registered symbol, because a
// bundle can contain two copies of this package.
const VALIDATED = Symbol.for('serverless-outbox.made-event')

/** What `create` found out about an event, beyond its public fields. */
export interface Findings {
  /** Present if the schema changes the published data again. */
  readonly hashes?: FieldHashes
  /** Present if no transaction could hold the data: the bytes that were counted before the checks stopped. */
  readonly oversizedBytes?: number
  /** The definition's `shape`. */
  readonly shape?: EventDefinition['shape']
  /** The definition's `source`. */
  readonly source?: string
  /** The ID of the input's `cause`. It is null for `cause: null`. */
  readonly causeId?: string | null
  /** Its place among the events that this process has created, from 1. */
  readonly serial?: number
}

function created(): { count: number } {
  return sharedState('created events', () => ({ count: 0 }))
}

export function countCreatedEvents(): number {
  return created().count
}

/** Marks an event as one that its definition has validated. */
export function markValidated<Event extends OutboxEvent>(event: Event, findings: Findings): Event {
  const { hashes, oversizedBytes, shape, source, causeId, serial = ++created().count } = findings
  // A spread that adds a member is slow.
  const value: Record<keyof Findings, unknown> = { hashes, oversizedBytes, shape, source, causeId, serial }
  return Object.freeze(Object.defineProperty(event, VALIDATED, { value }))
}

/** Empty for a copy of an event. */
export function findingsOf(event: OutboxEvent): Findings {
  const findings: unknown = Reflect.get(event, VALIDATED)
  return isObject(findings) ? findings : {}
}

/** Returns a copy of an event with some other values, which keeps what `create` found out. */
export function eventWith(event: OutboxEvent, values: Partial<OutboxEvent>): OutboxEvent {
  return markValidated({ ...event, ...values }, findingsOf(event))
}

export function isValidatedEvent(value: unknown): value is OutboxEvent {
  return isObject(value) && Object.hasOwn(value, VALIDATED)
}
