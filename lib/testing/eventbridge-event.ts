import { randomUUID } from 'node:crypto'
import { expected } from '../event/check-input.js'
import { detailText } from '../event/detail.js'
import type { OutboxEvent } from '../event/event-types.js'
import { findingsOf } from '../event/validated-event.js'
import { REPLAY_MARK } from '../store/layout.js'

/** The details of a delivery that a consumer can see. */
export interface DeliveredAs {
  /** The event's index among the transaction's events for this aggregate, from 0. @default 0 */
  readonly eventIndex?: number
  /** How many events the transaction held for this aggregate. @default 1 */
  readonly eventCount?: number
  /**
   * How many earlier events have the same `aggregateVersion`. An ordered consumer needs it to tell transactions apart.
   * @default - left out, as for the first event of a version
   */
  readonly versionIndex?: number
  /** An ID shared by a whole chain of events. @default - the event's correlation ID, or else its ID */
  readonly correlationId?: string
  /** EventBridge's `source`. @default - the definition's `source`, or else 'test' */
  readonly source?: string
  /** Marks the event as a replay. @default false */
  readonly isReplay?: boolean
}

/** EventBridge's envelope around an event of an outbox. */
export interface EventBridgeEvent {
  /** The version of the envelope format. */
  readonly version: '0'
  /** EventBridge's own ID, which changes with each delivery. Use `detail.metadata.eventId` to identify an event. */
  readonly id: string
  /** The type of the event. */
  readonly 'detail-type': string
  /** The `source` that the event was published under. */
  readonly source: string
  /** The AWS account of the bus: `111122223333`. */
  readonly account: string
  /** When the event occurred: ISO 8601, UTC, seconds. */
  readonly time: string
  /** The Region of the bus: `us-east-1`. */
  readonly region: string
  /** The resources that the event is about. The outbox marks its replays here. */
  readonly resources: readonly string[]
  /** The event: `{ metadata, data }`, unless its definition has a `shape`. */
  readonly detail: Readonly<Record<string, unknown>>
}

/**
 * Builds the input that EventBridge passes to a function, for unit tests of consumers.
 *
 * Each call gives the envelope a new `id`, as a real delivery does.
 * https://docs.aws.amazon.com/eventbridge/latest/ref/overiew-event-structure.html
 *
 * @example
 * ```ts
 * await handler(eventBridgeEvent(orderPaid.create({ aggregateId: 'o-1', data: { total: 20 } })))
 * ```
 */
export function eventBridgeEvent(event: OutboxEvent, as: DeliveredAs = {}): EventBridgeEvent {
  if (typeof event?.dataText !== 'string')
    throw expected('event', 'be what `create` of a definition returns', event)
  const { eventIndex = 0, eventCount = 1, versionIndex, isReplay = false } = as
  const source = as.source ?? findingsOf(event).source ?? 'test'
  const correlationId = as.correlationId ?? event.correlationId ?? event.eventId
  return {
    version: '0',
    id: randomUUID(),
    'detail-type': event.eventType,
    source,
    account: '111122223333',
    time: `${event.occurredAt.slice(0, 19)}Z`,
    region: 'us-east-1',
    resources: isReplay ? [REPLAY_MARK] : [],
    detail: JSON.parse(detailText(event, { eventIndex, eventCount, versionIndex }, correlationId)),
  }
}
