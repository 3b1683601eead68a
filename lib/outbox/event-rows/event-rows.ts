import { OutboxError } from '../../errors.js'
import { expected } from '../../event/check-input.js'
import { ambientCause, type Cause, type ContextSigner, signedText } from '../../event/context.js'
import type { EventPosition } from '../../event/detail.js'
import type { OutboxEvent } from '../../event/event-types.js'
import { type CurrentRequest, withRequestContext } from '../../event/request-context.js'
import { wellFormedTraceparent } from '../../event/trace.js'
import { eventWith, findingsOf, isValidatedEvent } from '../../event/validated-event.js'
import { ITEM_MAX_BYTES, RESERVED_SOURCE } from '../../limits.js'
import { newRow, type RowOrigin } from '../../store/row.js'
import { findCause } from './event-cause.js'
import { type Inheritance, inheritedContext } from './inherited-context.js'

export interface OutboxRowsOptions extends Omit<RowOrigin, 'correlationId' | 'contextSignature'> {
  readonly request: CurrentRequest
  /** @default - any key is allowed, and an event inherits those that it lacks */
  readonly contextKeys?: readonly string[]
  /** @default - unsigned */
  readonly contextSigner?: ContextSigner
}

/**
 * Builds the rows for a transaction's events, in order. Each row records its position among the transaction's events
 * for the same aggregate, so a consumer can tell whether it has them all.
 *
 * @throws OutboxError DUPLICATE_EVENT when an event is given twice
 * @throws OutboxError EVENT_TOO_LARGE when `create` stopped counting an event's bytes
 * @throws OutboxError INVALID_EVENT for a value that does not come from a definition's `create`, has a source of AWS, or has
 * a wrong `cause`, or cannot inherit its cause's context
 */
export async function outboxRows(
  events: readonly OutboxEvent[],
  options: OutboxRowsOptions,
): Promise<Record<string, string>[]> {
  const { request, contextKeys, contextSigner, keys, region, now, traceHeader } = options
  const seen = new Set<string>()
  for (const [index, event] of events.entries()) {
    assertValidatedEvent(event, index)
    assertNotOversized(event)
    assertPublishableSource(event, index)
    if (seen.has(event.eventId))
      throw new OutboxError(
        'DUPLICATE_EVENT',
        `The event \`${event.eventId}\` (\`${event.eventType}\`) is published twice in one transaction: create one event for each fact`,
        { path: `events[${index}]`, eventId: event.eventId, eventType: event.eventType },
      )
    seen.add(event.eventId)
  }

  const chain = events[0]?.correlationId ?? events[0]?.eventId
  const positions = positionsOf(events)
  const rows: Record<string, string>[] = []
  const running = ambientCause.getStore()
  for (const [index, made] of events.entries()) {
    const cause = findCause(made, index, running)
    // Each step only fills in what is missing. The active span is closer to the event than the consumed event's writer.
    const traced = withTraceparent(made, request.traceparent && (cause?.span ?? request.traceparent))
    const inheritance = { index, ofRequest: request.context, contextKeys, signs: contextSigner !== undefined }
    const caused = cause ? causedEvent(traced, cause, inheritance) : traced
    const event = withRequestContext(caused, request)
    assertContextKeys(event, contextKeys, index)
    const position = positions.get(made) as EventPosition
    const startsFlow = findingsOf(made).causeId === null
    const correlationId = event.correlationId ?? (startsFlow ? undefined : chain) ?? event.eventId
    const contextSignature =
      event.context === undefined ? undefined : await signature(contextSigner, event, event.context)
    const { source = options.source } = findingsOf(event)
    const origin = { keys, source, region, now, traceHeader, correlationId, contextSignature }
    rows.push(newRow(event, position, origin))
  }
  return rows
}

/** Events without a version are numbered separately. Otherwise they would leave gaps among the versioned ones. */
function historyOf({ aggregateType, aggregateId, aggregateVersion }: OutboxEvent): string {
  return `${aggregateVersion === undefined ? 'unversioned' : 'versioned'}#${aggregateType}#${aggregateId}`
}

function positionsOf(events: readonly OutboxEvent[]): Map<OutboxEvent, EventPosition> {
  const positions = new Map<OutboxEvent, EventPosition>()
  for (const history of Map.groupBy(events.toSorted(byVersion), historyOf).values()) {
    let firstOfVersion = 0
    for (const [eventIndex, event] of history.entries()) {
      if (event.aggregateVersion !== history[firstOfVersion]?.aggregateVersion) firstOfVersion = eventIndex
      const position = { eventIndex, eventCount: history.length }
      const versionIndex = event.aggregateVersion === undefined ? 0 : eventIndex - firstOfVersion
      positions.set(event, versionIndex === 0 ? position : { ...position, versionIndex })
    }
  }
  return positions
}

function byVersion(a: OutboxEvent, b: OutboxEvent): number {
  return (a.aggregateVersion ?? 0) - (b.aggregateVersion ?? 0)
}

function assertValidatedEvent(event: unknown, index: number): void {
  if (isValidatedEvent(event)) return
  throw expected(
    `events[${index}]`,
    "be an event returned by a definition's `create`, not a copy",
    undefined,
    undefined,
    Array.isArray(event) ? 'an array. Spread it: `tx.publish(...events)`' : `a value of type ${typeof event}`,
  )
}

function assertNotOversized(event: OutboxEvent): void {
  const { oversizedBytes: actual } = findingsOf(event)
  if (actual === undefined) return
  const { eventId, eventType } = event
  throw new OutboxError(
    'EVENT_TOO_LARGE',
    `The event \`${eventType}\` has at least ${actual} bytes of data; a DynamoDB item holds at most ${ITEM_MAX_BYTES}. Store the payload elsewhere (S3) and publish a reference`,
    { path: 'data', eventId, eventType, actual, maximum: ITEM_MAX_BYTES },
  )
}

/** `create` accepts a source of AWS, so that a consumer's test can make such an event. */
function assertPublishableSource(event: OutboxEvent, index: number): void {
  const { source } = findingsOf(event)
  if (source === undefined || !RESERVED_SOURCE.test(source)) return
  const { eventId, eventType } = event
  throw new OutboxError(
    'INVALID_EVENT',
    `The event \`${eventType}\` has the source \`${source}\`, which only AWS can publish under. Define an event with a source of your own`,
    { path: `events[${index}].source`, eventId, eventType },
  )
}

const SIGNATURE_MAX_CHARACTERS = 512

/** @throws OutboxError INVALID_CONFIGURATION if the signer does not return a valid signature */
async function signature(
  signer: ContextSigner | undefined,
  event: OutboxEvent,
  context: NonNullable<OutboxEvent['context']>,
): Promise<string | undefined> {
  if (signer === undefined) return undefined
  const signed: unknown = await signer.sign(signedText(event, context))
  if (typeof signed === 'string' && signed !== '' && signed.length <= SIGNATURE_MAX_CHARACTERS) return signed
  throw new OutboxError(
    'INVALID_CONFIGURATION',
    `Expected \`contextSigner.sign\` to return a string of 1 to ${SIGNATURE_MAX_CHARACTERS} ` +
      `characters, got a value of type ${typeof signed}`,
    { path: 'contextSigner', eventId: event.eventId, eventType: event.eventType },
  )
}

function withTraceparent(event: OutboxEvent, traceparent: string | undefined): OutboxEvent {
  return traceparent === undefined
    ? event
    : eventWith(event, { traceparent: event.traceparent ?? traceparent })
}

/**
 * Adds what an event inherits from the event being handled: correlation ID, cause, trace and context.
 * Values that the caller set take precedence.
 */
function causedEvent(event: OutboxEvent, cause: Cause, inheritance: Inheritance): OutboxEvent {
  const context = { ...inheritedContext(event, cause, inheritance), ...event.context }
  return eventWith(event, {
    correlationId: event.correlationId ?? cause.correlationId,
    causationId: event.causationId ?? cause.eventId,
    traceparent: event.traceparent ?? wellFormedTraceparent(cause.traceparent),
    context: Object.keys(context).length === 0 ? event.context : context,
  })
}

/** @throws OutboxError INVALID_EVENT naming the key that the outbox does not allow */
function assertContextKeys(event: OutboxEvent, allowed: readonly string[] | undefined, index: number): void {
  if (allowed === undefined) return
  for (const key of Object.keys(event.context ?? {}))
    if (!allowed.includes(key))
      throw new OutboxError(
        'INVALID_EVENT',
        `The event \`${event.eventType}\` has \`context.${key}\`, which is not in the outbox's ` +
          `\`contextKeys\` (${allowed.join(', ') || 'none'}): add it there, or leave it out`,
        { path: `events[${index}].context.${key}`, eventId: event.eventId, eventType: event.eventType },
      )
}
