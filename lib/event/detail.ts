import type { OutboxEvent } from './define-event.js'
import { findingsOf } from './validated-event.js'

/** An event's position among its transaction's events for the same aggregate. */
export interface EventPosition {
  /** Starts at 0. */
  readonly eventIndex: number
  readonly eventCount: number
  /** The index among the events of the same version. Left out when it is 0, to keep rows small. */
  readonly versionIndex?: number
}

/**
 * Builds the exact text that EventBridge receives as `Detail`: `{ "metadata": …, "data": … }`. It is built once, when
 * the event is written. Every redelivery, redrive and replay sends the same bytes.
 */
export function detailText(
  event: OutboxEvent,
  position: EventPosition,
  correlationId: string,
  contextSignature?: string,
): string {
  // JSON.stringify drops undefined values, so optional fields that are not set are left out.
  const metadata = JSON.stringify({
    eventId: event.eventId,
    eventType: event.eventType,
    schemaVersion: event.schemaVersion,
    aggregateType: event.aggregateType,
    aggregateId: event.aggregateId,
    aggregateVersion: event.aggregateVersion,
    eventIndex: position.eventIndex,
    eventCount: position.eventCount,
    versionIndex: position.versionIndex,
    occurredAt: event.occurredAt,
    correlationId,
    causationId: event.causationId,
    traceparent: event.traceparent,
    context: event.context,
    contextSignature,
  })
  const { hashes } = findingsOf(event)
  const secondRun = hashes === undefined ? '' : `,"secondRun":${escapeNoncharacters(JSON.stringify(hashes))}`
  return `{"metadata":${escapeNoncharacters(metadata)},"data":${event.dataText}${secondRun}}`
}

/**
 * Escapes U+FFFE and U+FFFF in JSON text. SQS rejects a message that contains them, so the event would be lost between
 * the bus and every queue. JSON.stringify has already escaped control characters and lone surrogates.
 * https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_SendMessage.html
 */
export function escapeNoncharacters(json: string): string {
  return json.replaceAll('\ufffe', '\\ufffe').replaceAll('\uffff', '\\uffff')
}

/** The parts of an event that EventBridge counts. */
export interface EntryParts {
  readonly source: string
  readonly type: string
  readonly detail: string
  readonly time?: string
  readonly resources?: readonly string[]
}

/**
 * Size of a PutEvents entry by EventBridge's own formula: 14 bytes for the time, and the UTF-8 bytes of source,
 * detail-type, detail and resources. Bus name and trace header do not count.
 * https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-putevents.html#eb-putevent-size
 */
export function entryBytes(entry: EntryParts): number {
  let bytes = entry.time === undefined ? 0 : 14
  bytes += Buffer.byteLength(entry.source) + Buffer.byteLength(entry.type) + Buffer.byteLength(entry.detail)
  for (const resource of entry.resources ?? []) bytes += Buffer.byteLength(resource)
  return bytes
}
