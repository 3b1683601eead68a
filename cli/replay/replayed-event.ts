import type { ArchivedEvent } from '../../lib/archive/archived-event.js'

/** A delivered event to send again: what EventBridge received, plus the event's identity. */
export type ReplayedEvent = Pick<
  ArchivedEvent,
  | 'eventId'
  | 'eventType'
  | 'source'
  | 'aggregateType'
  | 'aggregateId'
  | 'occurredAt'
  | 'detail'
  | 'traceHeader'
> & {
  /** ISO 8601, UTC. */
  readonly publishedAt?: string
  /** Set when the event is recovered from a subscriber's record of a failed replay. It is that replay's ID. */
  readonly replayId?: string
}
