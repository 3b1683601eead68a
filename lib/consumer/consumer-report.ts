import { errorName, isOutboxError, type OutboxError } from '../errors.js'
import { CONSUMER_METRIC } from '../telemetry/names.js'
import type { LogFields, TelemetrySink } from '../telemetry/sink.js'
import type { ConsumedEvent } from './consumer-options.js'
import type { Metadata } from './message.js'
import type { Handled } from './transactional-inbox.js'

/** What is known about the message that is being reported. */
export interface About {
  readonly messageId?: string
  readonly metadata?: Metadata
  readonly event?: ConsumedEvent
}

export type OnError = (error: unknown, event: ConsumedEvent | undefined) => unknown

/** Reports what happened to each message, in metrics and logs. It logs IDs, names and codes, but never event data. */
export class ConsumerReport {
  readonly #telemetry: TelemetrySink
  readonly #onError: OnError | undefined
  readonly #warnedTypes: Set<string> = new Set()

  constructor(telemetry: TelemetrySink, onError: OnError | undefined) {
    this.#telemetry = telemetry
    this.#onError = onError
  }

  flush(): void {
    this.#telemetry.flush()
  }

  handled(handled: Handled, metadata: Metadata): void {
    if (handled.kind === 'duplicate') {
      this.#telemetry.count(CONSUMER_METRIC.duplicate, 1)
      this.#telemetry.info('Skipped a duplicate event', logged(metadata))
    }
    if (handled.kind !== 'handled') return
    this.#telemetry.count(CONSUMER_METRIC.handled, 1)
    if (handled.order === 'gap') this.#telemetry.count(CONSUMER_METRIC.gap, 1)
    if (handled.order === 'old') this.#telemetry.count(CONSUMER_METRIC.late, 1)
  }

  /** Warns once per event type, because the guess may be wrong for every event of that type. */
  guessedTransform({ eventType }: Metadata): void {
    if (this.#warnedTypes.has(eventType)) return
    this.#warnedTypes.add(eventType)
    this.#telemetry.warn(
      "The consumer had to guess whether the writer has already run a transform of its schema. Set `transforms` in the event's " +
        "definition: 'writer' if it has, so that the handler gets the published values, or 'consumer' if the transform is the consumer's own",
      { eventType },
    )
  }

  ignored(): void {
    this.#telemetry.count(CONSUMER_METRIC.ignored, 1)
  }

  held(outcome: 'waits' | 'dead', missing: readonly string[], metadata: Metadata): void {
    if (outcome === 'waits') {
      this.#telemetry.count(CONSUMER_METRIC.held, 1)
      return
    }
    this.#telemetry.count(CONSUMER_METRIC.gapNotFilled, 1)
    this.#telemetry.error(
      `An event was moved to the dead-letter queue: ${missing.join(', ')} did not arrive in time`,
      logged(metadata),
    )
  }

  /** Reports a message that was rejected before any handler ran. */
  refused(error: unknown, of: About): void {
    this.#failed(isSafeToLog(error) ? error.message : this.#messageLeftOut(), error, of)
  }

  /** Only the error's name and stack are logged, because its message could contain event data. */
  failed(error: unknown, of: About): void {
    this.#failed(this.#messageLeftOut(), error, of)
  }

  #messageLeftOut(): string {
    const advice = this.#onError === undefined ? 'pass `onError` to log it' : 'only your `onError` gets it'
    return `The error's message could contain event data: ${advice}`
  }

  #failed(reason: string, error: unknown, { messageId, metadata, event }: About): void {
    const fields = {
      ...(messageId === undefined ? {} : { messageId }),
      ...(metadata === undefined ? {} : logged(metadata)),
    }
    this.#telemetry.count(CONSUMER_METRIC.failed, 1)
    this.#telemetry.error(`An event could not be handled and will be retried. ${reason}`, {
      ...fields,
      ...errorFields(error),
    })
    // If `onError` throws or rejects, the rest of the batch must not fail.
    const onThrown = (thrown: unknown): void =>
      this.#telemetry.error("The consumer's `onError` threw an error", { ...fields, ...errorFields(thrown) })
    try {
      Promise.resolve(this.#onError?.(error, event)).catch(onThrown)
    } catch (thrown) {
      onThrown(thrown)
    }
  }
}

function logged({ eventId, eventType, aggregateType, aggregateId }: Metadata): LogFields {
  return { eventId, eventType, aggregateType, aggregateId }
}

function errorFields(error: unknown): LogFields {
  const errorCode = isOutboxError(error) ? error.code : errorName(error)
  const stack = error instanceof Error ? stackFrames(error) : ''
  return stack === '' ? { errorCode } : { errorCode, stack }
}

const FRAME = /^ {4}at .*:\d+:\d+\)?$/

/** Returns only the stack's frames. The stack starts with the error's message, whose lines could look like frames. */
function stackFrames({ stack, message }: Error): string {
  return String(stack)
    .split('\n')
    .filter((line) => FRAME.test(line) && !String(message).includes(line))
    .map((line) => line.trim())
    .join('\n')
}

/**
 * An OutboxError names paths and never values, so its message is safe to log. Paths inside `data` are the exception,
 * because the keys of a record can be data themselves.
 */
export function isSafeToLog(error: unknown): error is OutboxError {
  return isOutboxError(error) && error.details.path?.startsWith('data') !== true
}
