import {
  type EventBridgeV2Client,
  PutEventsCommand,
  type PutEventsRequestEntry,
  type PutEventsResultEntry,
} from '@aws-sdk/client-eventbridgev2'
import { entryBytes } from '../event/detail.js'
import { CUSTOM_BUS_MAX_ENTRIES, CUSTOM_BUS_MAX_EVENT_BYTES, PUT_EVENTS_MAX_BYTES } from '../limits.js'
import { HEARTBEAT, METRIC } from '../telemetry/names.js'
import type { TelemetrySink } from '../telemetry/sink.js'
import { safeId } from './custom-bus-ids.js'
import { classifyCallError, classifyCustomBusEntry, sendError } from './event-bridge-errors.js'
import type {
  EntryResult,
  EventDestination,
  OutgoingEvent,
  SendError,
  SendResult,
} from './event-destination.js'

export interface CustomBusDestinationOptions {
  /** Needs `maxAttempts: 1`, because delivery does the retries. */
  readonly client: EventBridgeV2Client
  readonly eventBusArn: string
  /** The outbox's name, for the heartbeat event. */
  readonly name: string
  /** The longest that one call may last. Milliseconds. */
  readonly callTimeout: number
  readonly telemetry: Pick<TelemetrySink, 'count'>
}

/**
 * EventBridge's custom event bus. It drops an event that it already accepted in the last five minutes, and keeps each
 * aggregate's events in order. Unlike a classic bus, it returns an error if it does not exist, so there is no need to
 * check that first.
 */
export class CustomBusDestination implements EventDestination {
  readonly maxEntries: number = CUSTOM_BUS_MAX_ENTRIES
  readonly maxBytes: number = PUT_EVENTS_MAX_BYTES
  readonly #options: CustomBusDestinationOptions

  constructor(options: CustomBusDestinationOptions) {
    this.#options = options
  }

  bytesOf(event: OutgoingEvent): number {
    return entryBytes(event) + ENTRY_OVERHEAD_BYTES
  }

  async send(events: readonly OutgoingEvent[]): Promise<SendResult> {
    const rejections = events.map(rejectOversized)
    const sendable = events.filter((_, index) => rejections[index] === undefined)
    try {
      const responses = sendable.length === 0 ? [] : await this.#put(sendable.map(customBusEntry))
      const repeats = responses.filter(({ SuccessCode }) => SuccessCode === 'DEDUPLICATED')
      this.#options.telemetry.count(METRIC.deduplicated, repeats.length)
      const entries = rejections.map((rejection) => rejection ?? classifyCustomBusEntry(responses.shift()))
      return { kind: 'answered', entries }
    } catch (error) {
      return classifyCallError(error)
    }
  }

  /** The heartbeat has no deduplication ID and no group, so the bus has to store each one. */
  async healthCheck(): Promise<SendError | undefined> {
    const Detail = JSON.stringify({ outbox: this.#options.name })
    try {
      const [response] = await this.#put([
        { Source: HEARTBEAT.source, DetailType: HEARTBEAT.detailType, Detail },
      ])
      const result = classifyCustomBusEntry(response)
      return result.kind === 'accepted' ? undefined : result.error
    } catch (error) {
      return sendError(error)
    }
  }

  /** Results are matched to entries by position, so a list of the wrong length is discarded. */
  async #put(entries: PutEventsRequestEntry[]): Promise<PutEventsResultEntry[]> {
    const { client, eventBusArn, callTimeout } = this.#options
    const command = new PutEventsCommand({ EventBusArn: eventBusArn, Entries: entries })
    const { Entries } = await client.send(command, { abortSignal: AbortSignal.timeout(callTimeout) })
    return Entries?.length === entries.length ? Entries : []
  }
}

/**
 * The request limit also counts both IDs (128 bytes each at most) and the envelope that the bus adds.
 * https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-custom-bus-publish.html
 */
const ENTRY_OVERHEAD_BYTES = 600

/** The API has no field for the X-Ray header. `traceparent` still travels in the event's metadata. */
export function customBusEntry(event: OutgoingEvent): PutEventsRequestEntry {
  return {
    Source: event.source,
    DetailType: event.type,
    Detail: event.detail,
    Time: new Date(event.time),
    SystemMetadata: { DeduplicationId: safeId(event.id), EventGroupId: safeId(event.aggregate) },
  }
}

/**
 * Writers reject oversized events, but a row may have been written before the move to a v2 bus. Sending it could
 * block every FIFO consumer.
 */
function rejectOversized(event: OutgoingEvent): EntryResult | undefined {
  const bytes = entryBytes(event)
  if (bytes <= CUSTOM_BUS_MAX_EVENT_BYTES) return undefined
  const message = `The event has ${bytes} bytes, and the limit on a v2 bus is ${CUSTOM_BUS_MAX_EVENT_BYTES}. Publish a smaller event, or send this one through a classic bus.`
  return { kind: 'malformed', error: { code: 'EventTooLarge', message } }
}
