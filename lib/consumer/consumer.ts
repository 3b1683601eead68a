import { errorName, OutboxError, OutOfTime } from '../errors.js'
import { ambientCause } from '../event/context.js'
import { LAMBDA_MAX_TIMEOUT_SECONDS } from '../limits.js'
import type { InvocationContext } from '../util/clock.js'
import { mapConcurrently } from '../util/collections.js'
import type { ConsumedEvent } from './consumer-options.js'
import { type ConsumerReport, isSafeToLog } from './consumer-report.js'
import type { BatchFailer } from './fail-batch.js'
import type { Hold } from './hold.js'
import type { Interpreter, Task } from './interpreter.js'
import {
  type BatchResponse,
  isFifo,
  isQueueBatch,
  type Message,
  type Metadata,
  type QueueRecord,
  type ReceivedMessage,
  readMessage,
} from './message.js'
import { byAggregate, byMessageGroup } from './order.js'
import type { OutsideEffects } from './outside-effects.js'
import type { Effect, Handled, TransactionalInbox } from './transactional-inbox.js'

export interface ConsumerParts {
  readonly interpreter: Interpreter
  readonly report: ConsumerReport
  /** How many aggregates, or FIFO message groups, are handled in parallel. */
  readonly concurrency: number
  /** Set at most one of `inbox` and `outsideEffects`. @default - neither: an event is handled at each delivery */
  readonly inbox?: TransactionalInbox
  readonly outsideEffects?: Pick<OutsideEffects, 'handle'>
  /** @default - an early event is handled when it comes */
  readonly hold?: Pick<Hold, 'hold'>
  /** @default - failed messages are only listed in the response */
  readonly batchFailer?: BatchFailer
  /** Whether events of unknown types are part of the aggregate's history. The inbox then records them as seen. */
  readonly getsAllEvents: boolean
  /** Whether contexts are verified before a handler sees them. */
  readonly verifiesContext: boolean
}

/** Milliseconds reserved for the response. Without a response, SQS would also redeliver the successful messages. */
const ANSWER_RESERVE = 1_000

/**
 * Handles an SQS batch, or a single event from EventBridge. Messages that fail or run out of time are retried, without
 * affecting the ones that succeeded.
 */
export class Consumer {
  readonly #parts: ConsumerParts

  constructor(parts: ConsumerParts) {
    this.#parts = parts
  }

  /**
   * Failures in a batch are listed in the response.
   *
   * @throws if a single event fails, or if a message fails and the mapping may ignore the response. Lambda then retries.
   */
  async handle(event: unknown, context: Partial<InvocationContext> | undefined): Promise<BatchResponse> {
    const invocation = {
      // Tests often pass no context, or an empty one.
      getRemainingTimeInMillis: () =>
        context?.getRemainingTimeInMillis?.() ?? LAMBDA_MAX_TIMEOUT_SECONDS * 1000,
    }
    try {
      if (isQueueBatch(event)) return await this.#handleBatch(event.Records, invocation)
      await this.#handleSingle(event, invocation)
      return { batchItemFailures: [] }
    } finally {
      this.#parts.report.flush()
    }
  }

  async #handleBatch(records: readonly QueueRecord[], invocation: InvocationContext): Promise<BatchResponse> {
    const fifo = records.some(isFifo)
    if (fifo && this.#parts.hold !== undefined)
      throw new OutboxError(
        'INVALID_CONFIGURATION',
        'Expected the queue of a consumer with `hold` to be a standard one: a FIFO queue cannot hold one message and go on with the next',
        { path: 'hold' },
      )
    const deliveries = records.map((record) => this.#read(record))
    const groups = fifo ? byMessageGroup(deliveries) : byAggregate(deliveries)
    const failed = new Set<QueueRecord>()
    await mapConcurrently(
      groups,
      async (group) => {
        for (const delivery of group) {
          // To keep a message group in order, nothing after a failed message may be handled.
          const isBehind = fifo && group.some(({ record }) => failed.has(record))
          if (isBehind || !(await this.#processMessage(delivery, invocation))) failed.add(delivery.record)
        }
      },
      { concurrency: this.#parts.concurrency },
    )
    await this.#parts.batchFailer?.failIfNeeded(records, failed, invocation)
    return {
      batchItemFailures: records
        .filter((record) => failed.has(record))
        .map(({ messageId }) => ({ itemIdentifier: messageId })),
    }
  }

  #read(record: QueueRecord): ReceivedMessage {
    try {
      return { record, message: readMessage(record.body) }
    } catch (error) {
      return { record, error }
    }
  }

  /** Returns false if the message must be retried. */
  async #processMessage(delivery: ReceivedMessage, invocation: InvocationContext): Promise<boolean> {
    const { report } = this.#parts
    const { record, message } = delivery
    const { messageId } = record
    if (message === undefined) {
      report.refused(delivery.error, { messageId })
      return false
    }
    const { metadata } = message
    const task = await this.#interpret(message, messageId)
    if (task === undefined) return false
    try {
      return await within(invocation.getRemainingTimeInMillis() - ANSWER_RESERVE, async () => {
        const handled = await this.#run(task, invocation)
        if (handled?.kind !== 'early') return true
        return await this.#holdBack(record, metadata, handled.missing)
      })
    } catch (error) {
      report.failed(error, { messageId, metadata, event: eventOf(task) })
      return false
    }
  }

  /** If the message is rejected, this reports it and returns undefined. */
  async #interpret(message: Message, messageId: string): Promise<Task | undefined> {
    try {
      return await this.#parts.interpreter.interpret(message)
    } catch (error) {
      this.#parts.report.refused(error, { messageId, metadata: message.metadata })
      return undefined
    }
  }

  async #handleSingle(body: unknown, invocation: InvocationContext): Promise<void> {
    const { report, interpreter } = this.#parts
    let metadata: Metadata | undefined
    let task: Task
    try {
      const message = readMessage(body)
      metadata = message.metadata
      task = await interpreter.interpret(message)
    } catch (error) {
      report.refused(error, { metadata })
      throw asLogged(error)
    }
    try {
      const handled = await this.#run(task, invocation)
      if (handled?.kind === 'early')
        throw new OutboxError(
          'INVALID_CONFIGURATION',
          'Expected the events of a consumer with `hold` to come through an SQS queue, got ' +
            'a direct invocation by EventBridge, which cannot wait: put a queue in between',
          { path: 'hold' },
        )
    } catch (error) {
      report.failed(error, { metadata, event: eventOf(task) })
      throw asLogged(error)
    }
  }

  /** Returns undefined if there was nothing to do. */
  async #run(task: Task, invocation: InvocationContext): Promise<Handled | undefined> {
    const { inbox, outsideEffects, report, getsAllEvents, verifiesContext } = this.#parts
    const { metadata } = task
    if (task.kind === 'ignore') {
      report.ignored()
      return getsAllEvents && task.reason === 'unknown' ? inbox?.handle(metadata, () => undefined) : undefined
    }
    if (task.guessedTransform) report.guessedTransform(metadata)
    const effect: Effect = (tx, order) =>
      task.handler(order === undefined ? task.event : { ...task.event, order }, tx)
    const cause = { ...metadata, context: metadata.context ?? {}, isVerified: verifiesContext }
    const handled = await ambientCause.run(cause, async (): Promise<Handled> => {
      if (inbox !== undefined) return inbox.handle(metadata, effect)
      if (outsideEffects !== undefined) return outsideEffects.handle(metadata, effect, invocation)
      await effect()
      return { kind: 'handled' }
    })
    report.handled(handled, metadata)
    return handled
  }

  async #holdBack(record: QueueRecord, metadata: Metadata, missing: readonly string[]): Promise<boolean> {
    const { hold, report } = this.#parts
    if (hold === undefined) return false
    const outcome = await hold.hold(record, metadata, missing)
    report.held(outcome, missing, metadata)
    return outcome === 'dead'
  }
}

function eventOf(task: Task): ConsumedEvent | undefined {
  return task.kind === 'handle' ? task.event : undefined
}

/** Lambda logs thrown errors. If the message could contain event data, only the error's name is kept. */
function asLogged(error: unknown): Error {
  if (isSafeToLog(error)) return error
  const safe = new Error("An event could not be handled; see the consumer's log, or use `onError`", {
    cause: error,
  })
  safe.name = errorName(error)
  return safe
}

/**
 * Returns the result of `work` if it finishes in time. Otherwise the work keeps running, but is no longer awaited.
 *
 * @throws whatever the work throws, and OutOfTime
 */
async function within<Result>(milliseconds: number, work: () => Promise<Result>): Promise<Result> {
  if (milliseconds <= 0) throw new OutOfTime('There was no time left to start the handler')
  let timer: NodeJS.Timeout | undefined
  const over = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new OutOfTime('The handler did not finish in time')), milliseconds)
  })
  try {
    return await Promise.race([work(), over])
  } finally {
    clearTimeout(timer)
  }
}
