import {
  DescribeEventBusCommand,
  type EventBridgeClient,
  PutEventsCommand,
  type PutEventsRequestEntry,
} from '@aws-sdk/client-eventbridge'
import { entryBytes } from '../event/detail.js'
import { PUT_EVENTS_MAX_BYTES, PUT_EVENTS_MAX_ENTRIES } from '../limits.js'
import { HEARTBEAT } from '../telemetry/names.js'
import type { Clock } from '../util/clock.js'
import { classifyCallError, classifyEntry, sendError } from './event-bridge-errors.js'
import type { EventDestination, OutgoingEvent, SendError, SendResult } from './event-destination.js'

export interface EventBridgeDestinationOptions {
  /** Needs `maxAttempts: 1`. The `Sender` retries single entries, whereas the SDK would resend accepted ones too. */
  readonly client: EventBridgeClient
  readonly eventBusArn: string
  /** The outbox's name, for the heartbeat event. */
  readonly name: string
  /** The time limit for one call, including the check that the bus exists. Milliseconds. */
  readonly callTimeout: number
  readonly clock: Clock
}

/** How long a check of the bus stays valid. PutEvents to a missing bus reports success and drops the events. */
const BUS_CHECK_VALID_FOR = 60_000
/** The least time from the start of a failed check to the start of the next. */
const BUS_CHECK_RETRY_AFTER = 1_000

/** A classic EventBridge bus. https://docs.aws.amazon.com/eventbridge/latest/APIReference/API_PutEvents.html */
export class EventBridgeDestination implements EventDestination {
  readonly maxEntries: number = PUT_EVENTS_MAX_ENTRIES
  readonly maxBytes: number = PUT_EVENTS_MAX_BYTES
  readonly #options: EventBridgeDestinationOptions
  #busCheckedAt = Number.NEGATIVE_INFINITY
  #busCheckFailedAt = Number.NEGATIVE_INFINITY
  #busCheck: Promise<SendError | undefined> | undefined

  constructor(options: EventBridgeDestinationOptions) {
    this.#options = options
  }

  bytesOf(event: OutgoingEvent): number {
    return entryBytes(event)
  }

  async send(events: readonly OutgoingEvent[]): Promise<SendResult> {
    const limit = this.#limit()
    const busError = await this.#checkBusExists(limit)
    if (busError !== undefined) return { kind: 'unavailable', error: busError }
    try {
      const entries = events.map((event) => this.#entry(event))
      const answer = await this.#put(entries, limit)
      return { kind: 'answered', entries: events.map((_, index) => classifyEntry(answer[index])) }
    } catch (error) {
      return classifyCallError(error)
    }
  }

  async healthCheck(): Promise<SendError | undefined> {
    const limit = this.#limit()
    const busError = await this.#checkBusExists(limit)
    if (busError !== undefined) return busError
    try {
      const heartbeat = {
        EventBusName: this.#options.eventBusArn,
        Source: HEARTBEAT.source,
        DetailType: HEARTBEAT.detailType,
        Detail: JSON.stringify({ outbox: this.#options.name }),
      }
      const [entry] = await this.#put([heartbeat], limit)
      const result = classifyEntry(entry)
      return result.kind === 'accepted' ? undefined : result.error
    } catch (error) {
      return sendError(error)
    }
  }

  /** The bus check and the call share one time limit. */
  #limit(): AbortSignal {
    return AbortSignal.timeout(this.#options.callTimeout)
  }

  async #put(entries: PutEventsRequestEntry[], abortSignal: AbortSignal) {
    const command = new PutEventsCommand({ Entries: entries })
    const { Entries } = await this.#options.client.send(command, { abortSignal })
    return Entries ?? []
  }

  #entry(event: OutgoingEvent): PutEventsRequestEntry {
    return {
      EventBusName: this.#options.eventBusArn,
      Source: event.source,
      DetailType: event.type,
      Detail: event.detail,
      Time: new Date(event.time),
      TraceHeader: event.traceHeader,
    }
  }

  /** Whether the last check of the bus will still be valid when a call that starts now ends. */
  #isBusChecked(): boolean {
    const { clock, callTimeout } = this.#options
    // If the clock was set back, the last check is in the future and proves nothing.
    const age = clock.now() - this.#busCheckedAt
    return age >= 0 && age + callTimeout <= BUS_CHECK_VALID_FOR
  }

  /** Checks that the bus exists, unless a recent check already showed that. Returns undefined if it exists. */
  async #checkBusExists(limit: AbortSignal): Promise<SendError | undefined> {
    if (this.#isBusChecked()) return undefined
    // Concurrent calls share one check.
    this.#busCheck ??= this.#describeBus(limit).finally(() => {
      this.#busCheck = undefined
    })
    return this.#busCheck
  }

  async #describeBus(abortSignal: AbortSignal): Promise<SendError | undefined> {
    const { client, eventBusArn, clock } = this.#options
    // Calls wait for a new answer. Reusing the failure could make an outage that has ended look like an event's fault.
    const wait = BUS_CHECK_RETRY_AFTER - Math.max(0, clock.now() - this.#busCheckFailedAt)
    if (wait > 0) await clock.sleep(wait)
    // The check's age is measured from the request, not from the response.
    const askedAt = clock.now()
    try {
      await client.send(new DescribeEventBusCommand({ Name: eventBusArn }), { abortSignal })
      this.#busCheckedAt = askedAt
      return undefined
    } catch (error) {
      this.#busCheckFailedAt = askedAt
      return sendError(error)
    }
  }
}
