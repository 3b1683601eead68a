// The answer of `outbox verify`, as `--json` prints it. It has no payloads, and its times are ISO 8601 in UTC.

import type { UnknownCode } from './unknown-reasons.js'

export interface Verification {
  readonly outbox: string
  readonly since: string
  readonly until: string
  /** How many events were published in that time. */
  readonly events: number
  /** An event counts once for each consumer that misses it. */
  readonly missing: number
  /**
   * Whether everything was checked, and every event is accounted for. It is false while overdue events wait in the table,
   * and for a range that begins before the table was restored. Events that no consumer has a handler for don't affect it.
   */
  readonly complete: boolean
  /** The stacks that were searched for consumers. */
  readonly stacks: readonly string[]
  readonly consumers: readonly ConsumerResult[]
  /** The stack's consumers that don't take this outbox's sources from its bus, if any. They don't affect `complete`. */
  readonly foreignConsumers?: readonly string[]
  /** The events for whose type no consumer has a handler of its own, except stranded timers. Empty unless all consumers were checked. */
  readonly unwanted: readonly UnwantedType[]
  /** What could not be checked. */
  readonly gaps: readonly string[]
  /** What made the check fail, and how to fix that. Includes each consumer's `error`. */
  readonly errors: readonly string[]
}

export const NO_EVENTS = {
  handled: 0,
  held: 0,
  dead: 0,
  dropped: 0,
  skipped: 0,
  noHandler: 0,
  missing: 0,
  earlier: 0,
  unknown: 0,
} as const

export type Counts = Record<keyof typeof NO_EVENTS, number>

export interface ConsumerResult {
  readonly name: string
  /** Why the consumer was not checked. All counts are 0 then. */
  readonly error: string | null
  readonly counts: Counts
  /** Oldest first, and an aggregate's events in the order of their versions. The timers of `strandedTypes` come last. */
  readonly missing: readonly ListedEvent[]
  /** The rest of `missing` may still be queued. */
  readonly lostAtLeast: number
  /** The types of the missing timers that no consumer takes any more, if any. A resend leaves those timers out. */
  readonly strandedTypes?: readonly string[]
  readonly unknown: readonly UnknownEvents[]
  readonly earlier: readonly EarlierEvents[]
  /** How many events the consumer handled before its `effects` changed. A replay would run them again. */
  readonly withFormerEffects: number
}

export interface ListedEvent {
  readonly eventId: string
  readonly type: string
  readonly aggregateType: string
  readonly aggregateId: string
  readonly aggregateVersion: number | null
  readonly publishedAt: string
}

export interface UnknownEvents {
  readonly code: UnknownCode
  readonly reason: string
  /** What to do about it. */
  readonly next: string
  readonly events: number
  /** The oldest 50,000, oldest first. */
  readonly entries: readonly ListedEvent[]
  /** The IDs of `entries`. */
  readonly eventIds: readonly string[]
}

/** Events of one type that were published before the consumer subscribed to them. */
export interface EarlierEvents {
  /** Null for the events, of any type, that are older than the consumer itself. */
  readonly type: string | null
  readonly events: number
  /** When the first and the last were published. */
  readonly first: string
  readonly last: string
  readonly examples: readonly ListedEvent[]
  /** The command that sends these. Null if it would send dead or unknown events too. */
  readonly replay: string | null
}

export interface UnwantedType {
  readonly type: string
  readonly schemaVersion: number | null
  readonly events: number
}
