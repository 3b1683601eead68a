import { AwsError } from '../../../../core/errors.js'
import { exponentialBackoff } from '../../../../time/clock.js'
import { EventCounts, type EventSourceMapping, type MappingEnvironment } from '../event-source-mapping.js'
import type { MappingSettings } from '../mapping-settings.js'
import { BatchCollector } from './batch-collector.js'
import { BatchConcurrency } from './batch-concurrency.js'
import { BatchProcessor } from './batch-processor.js'
import { QueueClient } from './queue-client.js'

/** Milliseconds between receive attempts while the queue cannot be read. */
const FIRST_PAUSE = 1_000
const LONGEST_PAUSE = 60_000

/**
 * Runs one long poll at a time, which feeds several concurrent invocations. A FIFO queue keeps each group in order by
 * itself, because it returns no messages from a group that has a batch in flight.
 */
class QueueMapping implements EventSourceMapping {
  readonly settings: MappingSettings
  readonly #environment: MappingEnvironment
  readonly #collector: BatchCollector
  readonly #processor: BatchProcessor
  #polling: AbortController | undefined
  #ended: Promise<void> = Promise.resolve()

  constructor(settings: MappingSettings, environment: MappingEnvironment, queue: QueueClient) {
    this.settings = settings
    this.#environment = environment
    const counts = new EventCounts(settings, environment)
    this.#collector = new BatchCollector(settings, queue, environment.clock, counts)
    this.#processor = new BatchProcessor(settings, environment, queue, counts)
  }

  get enabled(): boolean {
    return this.#polling !== undefined
  }

  enable(): void {
    if (this.#polling !== undefined) return
    const polling = new AbortController()
    this.#polling = polling
    this.#ended = this.#ended.then(() => this.#poll(polling.signal))
  }

  async disable(): Promise<void> {
    this.#polling?.abort()
    this.#polling = undefined
    await this.#ended
  }

  async #poll(signal: AbortSignal): Promise<void> {
    const { source } = this.settings
    const { clock } = this.#environment
    const concurrency = new BatchConcurrency(source.kind === 'queue' ? source.maximumConcurrency : undefined)
    const inFlight = new Set<Promise<void>>()
    let failures = 0
    while (!signal.aborted) {
      if (concurrency.isFull(inFlight.size, clock.now())) {
        await this.#room(inFlight, concurrency.untilMore(clock.now()), signal)
        continue
      }
      try {
        const batch = await this.#collector.collect(signal)
        failures = 0
        if (batch.length === 0) continue
        const work = this.#processor.process(batch, signal).finally(() => inFlight.delete(work))
        inFlight.add(work)
      } catch (error) {
        failures += 1
        if (failures === 1) this.#warn(error)
        await clock.sleep(exponentialBackoff({ base: FIRST_PAUSE, cap: LONGEST_PAUSE })(failures), signal)
      }
    }
    await Promise.all(inFlight)
  }

  /** Resolves when a batch finishes, or when the concurrency limit rises. */
  async #room(
    inFlight: ReadonlySet<Promise<void>>,
    untilMore: number | undefined,
    signal: AbortSignal,
  ): Promise<void> {
    if (untilMore === undefined) {
      await Promise.race(inFlight)
      return
    }
    const done = new AbortController()
    const more = this.#environment.clock.sleep(untilMore, AbortSignal.any([signal, done.signal]))
    await Promise.race([...inFlight, more])
    done.abort()
  }

  #warn(error: unknown): void {
    const reason = error instanceof Error ? `${error.name}: ${error.message}` : String(error)
    this.#environment.local.spies.warn(
      `The mapping of ${this.settings.functionName} cannot read ${this.settings.eventSourceArn}, and will keep trying: ${reason}`,
    )
  }
}

/**
 * Creates a queue mapping and starts polling, unless the template disables it.
 * https://docs.aws.amazon.com/lambda/latest/dg/with-sqs.html
 * @throws AwsError InvalidParameterValueException if the visibility time-out is shorter than the function's time-out
 */
export async function startQueueMapping(
  settings: MappingSettings,
  environment: MappingEnvironment,
): Promise<EventSourceMapping> {
  const { timeoutSeconds, role } = environment.functions.find(settings.functionName).configuration
  const queue = new QueueClient(settings.eventSourceArn, role, environment.local)
  const visibilitySeconds = await queue.visibilitySeconds()
  if (visibilitySeconds < timeoutSeconds)
    throw new AwsError(
      'InvalidParameterValueException',
      `Queue visibility timeout: ${visibilitySeconds} seconds is less than Function timeout: ${timeoutSeconds} seconds`,
    )
  const mapping = new QueueMapping(settings, environment, queue)
  if (settings.enabled) mapping.enable()
  return mapping
}
