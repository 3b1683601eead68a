import { isOutboxError } from '../../errors.js'
import type { ConsumerReport } from '../consumer-report.js'
import type { HeldCopy } from '../inbox/held-copies.js'
import type { Tries } from '../inbox/tries.js'
import type { ConsumerQueue } from '../message/consumer-queue.js'
import { PermanentError, reasonOf } from '../message/handler-errors.js'
import {
  isFifo,
  type Metadata,
  type QueueRecord,
  type Receipt,
  type ReceivedMessage,
  receiptOf,
} from '../message/message.js'
import {
  isLastReceive,
  isLastTry,
  type RetrySchedule,
  retryWait,
  secondsLeftToTry,
  type Tried,
  type Try,
  tryOf,
  withFailure,
} from '../message/retry-schedule.js'
import type { Attempt, Failure, Fate, Services } from './attempt.js'
import type { Exits } from './exits.js'

export interface Retry extends RetrySchedule {
  readonly queue: ConsumerQueue
  /** A function can have a second mapping. The schedule and the queue's URL don't apply to its messages. */
  readonly isOwnQueue: (queueArn: string) => boolean
  /** @default - each receive counts as a try, and a message that crashes the function uses them all up */
  readonly tries?: Tries
}

interface RetriesParts extends Services {
  readonly exits: Exits
  /** True with `hold`, where most receives are only checks. */
  readonly countsFailures: boolean
  /** Whether the event's handler would run now. @default - it always would */
  readonly isDue?: (metadata: Metadata) => Promise<boolean>
}

/** A FIFO message's neighbours in its batch. Both lists are empty in a standard queue. */
export interface Neighbours {
  readonly isFirst: boolean
  /** Handled, and not yet deleted. `begin` empties the list when it deletes them. */
  readonly finished: ReceivedMessage[]
  readonly followers: readonly ReceivedMessage[]
}

/** One crash proves little, because the process can die for other reasons. */
const MAX_LATE_CRASHES = 5
/** A FIFO batch has at most ten messages. Each of them may need a receive of its own. */
const MAX_FOLLOWERS = 9
/** More than half of the five tries that the construct allows by default. */
const LATE_ATTEMPT = 3

/** Without `retry`, a failed message comes again after the queue's visibility timeout, until SQS moves it. */
export function leaveToSqs(report: ConsumerReport, attempt: Attempt, { kind, error, event }: Failure): Fate {
  const { invocation, about, received, current } = attempt
  invocation.waitFor(report[kind === 'refused' ? kind : 'failed'](error, { ...about, event }))
  // SQS counts each delivery as a try, and the consumer can neither undo that nor allow more.
  if (kind === 'notStarted' && isFifo(received.record) && current.attempt >= LATE_ATTEMPT)
    report.losingTries(about)
  return 'waits'
}

/** Everything about failures and crashes. Only this class reads and writes a message's tries. */
export class Retries {
  readonly schedule: Retry
  readonly #parts: RetriesParts

  constructor(schedule: Retry, parts: RetriesParts) {
    this.schedule = schedule
    this.#parts = parts
  }

  /** After `giveUpAfter`, a batch runs one event at a time, so that a crash counts only against its cause. */
  runsAlone(record: QueueRecord): boolean {
    return isLate(this.schedule, receiptOf(record, this.#parts.clock.now()))
  }

  /** Adds what is known of the message's earlier tries, and prepares for a crash. A first delivery costs no call. */
  async begin(attempt: Attempt, neighbours: Neighbours): Promise<Attempt> {
    const { tried, problem } = await this.#guard(attempt, neighbours)
    const counted = this.#parts.countsFailures ? tried : undefined
    const current = tryOf(attempt.current, counted && { tried: counted, now: this.#parts.clock.now() })
    return { ...attempt, current, counted, problem, isLastTry: isLastTry(this.schedule, current) }
  }

  /**
   * A crash sends no response, so the whole batch would come again together, and crash again. So this tells SQS before
   * each further try what a failure would mean. If a call fails, the message runs without the guard.
   */
  async #guard(
    attempt: Attempt,
    { isFirst, finished, followers }: Neighbours,
  ): Promise<{ tried?: Tried; problem?: Failure }> {
    const { received, invocation, current, about } = attempt
    const { report, random } = this.#parts
    const { schedule } = this
    if (current.attempt === 1) return { tried: schedule.tries && {} }
    if (isFifo(received.record) && isFirst && mustMakeWay(schedule, current)) return noTriesLeft()
    if (!invocation.hasTimeForEvent()) return {}
    const [isDue, tried] = await this.#look(attempt)
    if (!isDue) return { tried }
    const lateTries = (tried?.lateTries ?? 0) + 1
    if (lateTries > MAX_LATE_CRASHES) return noTriesLeft()
    report.tryingAgain(about)
    // The message stays hidden while the function can still run. The jitter separates it from the rest of its batch.
    const toTimeout = invocation.getRemainingTimeInMillis() / 1000
    const wait = retryWait(schedule, current, undefined, random) ?? toTimeout * random()
    const plan = {
      finished: [...finished],
      waiting: [received, ...followers],
      seconds: Math.ceil(toTimeout + wait),
    }
    await invocation
      .beforeEvent(async (signal) => {
        await schedule.queue.prepareForCrash(plan, signal)
        finished.splice(0, plan.finished.length)
        if (tried !== undefined && isLate(schedule, current))
          await this.#write(received, { ...tried, lateTries })
      })
      .catch((error) => report.unguarded(error, about))
    return { tried }
  }

  /** An event that only has to wait, or is a duplicate, needs no guard. It can still be refused, so its tries matter. */
  async #look({
    received: { record, message },
    invocation,
  }: Attempt): Promise<[isDue: boolean, tried?: Tried]> {
    const { isDue, report } = this.#parts
    if (isDue === undefined || message === undefined) return [true]
    try {
      return await invocation.beforeEvent(() =>
        Promise.all([isDue(message.metadata), this.schedule.tries?.read(record.messageId)]),
      )
    } catch (error) {
      report.unguarded(error, { messageId: record.messageId, metadata: message.metadata })
      return [true]
    }
  }

  /** Postpones the message, with the later ones of its FIFO group, or makes it a dead letter. */
  async fail(attempt: Attempt, failure: Failure, followers: readonly ReceivedMessage[]): Promise<Fate> {
    const { report, random, exits } = this.#parts
    const { kind, error, event } = failure
    let { current } = attempt
    let next = nextTry(this.schedule, current, failure, isFifo(attempt.received.record), random)
    const failures = attempt.counted && kind !== 'notStarted' ? current.number : undefined
    const about = { ...attempt.about, event, failures, isLastTry: next === 'never' }
    attempt.invocation.waitFor(report[kind === 'refused' ? kind : 'failed'](error, about))
    if (next === 'visibilityTimeout') return 'waits'
    try {
      if (next === 'never') {
        await exits.deadLetter(attempt, reasonOf(error, about.body))
        report.deadLetter(error, about)
        return 'dead'
      }
      if (failures !== undefined && !(await this.#count(attempt))) {
        // Otherwise each failure would look like the first: it would use up the receives, and raise no alarm.
        current = tryOf(current)
        next = Math.max(
          next,
          retryWait(this.schedule, current, undefined, random) ?? this.schedule.capSeconds,
        )
      }
      // A FIFO group is blocked while any of its messages is hidden, so the followers need the same wait.
      await exits.postpone(attempt, next, followers)
    } catch (sqsError) {
      report.queueFailed(sqsError, attempt.about)
    }
    if (kind !== 'notStarted') report.retrying(current.secondsSinceFirstTry)
    return 'waits'
  }

  /** Returns false if the inbox could not store the count. */
  async #count({ received, invocation, about, counted = {} }: Attempt): Promise<boolean> {
    try {
      await invocation.beforeResponse(() =>
        this.#write(received, withFailure(counted, this.#parts.clock.now())),
      )
      return true
    } catch (error) {
      this.#parts.report.uncounted(error, about)
      return false
    }
  }

  /** An event can fail before its turn, for example while its type is unknown. That must not keep its copy from running. */
  async forgive({ received, counted }: Attempt): Promise<void> {
    if (counted?.failures) await this.#write(received, {})
  }

  /** Every held message of an aggregate starts a drain. They must not all try an event that has just failed. */
  async copyMustWait({ messageId }: HeldCopy): Promise<boolean> {
    const tried = messageId === undefined ? undefined : await this.schedule.tries?.read(messageId)
    return tried?.failures !== undefined && (tried.copyDueAt ?? Infinity) > this.#parts.clock.now()
  }

  /** Counts the failure. Returns false if only the event's own message may try again: it alone can become a dead letter. */
  async copyFailed({ messageId, attempt }: HeldCopy, error: unknown): Promise<boolean> {
    const { tries } = this.schedule
    if (tries === undefined || messageId === undefined) return false
    const now = this.#parts.clock.now()
    const tried = await tries.read(messageId)
    const receipt = { attempt, firstReceivedAt: now, secondsSinceFirstReceive: 0, secondsSinceSent: 0 }
    const wait = retryWait(this.schedule, tryOf(receipt, { tried, now }), error, this.#parts.random)
    await tries.write(messageId, { ...withFailure(tried, now), copyDueAt: wait && now + wait * 1000 })
    return wait !== undefined
  }

  async #write({ record }: ReceivedMessage, tried: Tried): Promise<void> {
    await this.schedule.tries?.write(record.messageId, tried)
  }
}

/** A number is in seconds. */
function nextTry(
  schedule: RetrySchedule,
  current: Try,
  { kind, error }: Failure,
  fifo: boolean,
  random: () => number,
): number | 'visibilityTimeout' | 'never' {
  if (kind === 'notStarted') {
    if (isLastReceive(schedule, current)) return 'never'
    // It blocks its FIFO group. In a standard queue it blocks nothing, and a batch can have thousands like it.
    return fifo ? 0 : 'visibilityTimeout'
  }
  // An unknown type or version is worth retrying, because a rolling deployment causes those.
  if (kind === 'refused' && isOutboxError(error, 'INVALID_EVENT')) return 'never'
  return retryWait(schedule, current, error, random) ?? 'never'
}

/**
 * Whether the first message of a FIFO group must become a dead letter without another try. Its followers are received
 * with it, so SQS would move them all. The construct allows so many receives that only crashes lead here.
 *
 * This holds at one count only. At a later one, the first message may be a follower that has not run yet.
 */
function mustMakeWay(retry: RetrySchedule, receipt: Receipt): boolean {
  return receipt.attempt === retry.maxReceiveCount - MAX_FOLLOWERS && isLate(retry, receipt)
}

function isLate(retry: RetrySchedule, receipt: Receipt): boolean {
  return receipt.attempt > 1 && secondsLeftToTry(retry, tryOf(receipt)) <= 0
}

function noTriesLeft(): { problem: Failure } {
  return { problem: { kind: 'failed', error: new PermanentError('NoTriesLeft') } }
}
