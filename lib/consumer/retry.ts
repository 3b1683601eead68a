import { backoff } from '../util/backoff.js'
import { isPermanent, isRetryLater } from './handler-errors.js'
import type { Receipt } from './message.js'

export interface QueueLimits {
  readonly retentionSeconds: number
  /** After this many receives, SQS moves a message to the dead-letter queue, without a reason. */
  readonly maxReceiveCount: number
}

/** The construct's `retry` prop, and the limits of the queue. */
export interface RetrySchedule extends QueueLimits {
  /** Counted from the first receive. */
  readonly giveUpSeconds: number
  readonly baseSeconds: number
  readonly capSeconds: number
}

/** SQS refuses to hide a message beyond 12 hours after its receive, and some of that time has already passed. */
export const MAX_WAIT_SECONDS: number = 11 * 60 * 60
/**
 * The share of the queue's retention for which a failing message is retried. In a FIFO group, each message starts its
 * tries after the one before it. Without this limit, SQS would delete the last ones.
 */
const FAILING_SHARE = 0.5
/** The same for a message that only had to wait. It gets longer, because nothing is known to be wrong with it. */
const WAITING_SHARE = 0.9

/** Returns the seconds until the next try of a message that has just failed, or undefined to give up. */
export function retryWait(
  schedule: RetrySchedule,
  receipt: Receipt,
  error: unknown,
  random: () => number,
): number | undefined {
  const { baseSeconds, capSeconds, maxReceiveCount } = schedule
  const { attempt, secondsSinceFirstReceive } = receipt
  const secondsLeft = secondsLeftToTry(schedule, receipt)
  if (isPermanent(error) || secondsLeft <= 0 || attempt >= maxReceiveCount) return undefined
  // Failures alone never reach this cap. It keeps the wait short for a young message whose count rose for other reasons.
  const cap = Math.min(capSeconds, baseSeconds + 2 * secondsSinceFirstReceive)
  const usual = backoff({ tries: attempt, base: baseSeconds, cap, random })
  // A RetryLaterError can only lengthen a wait, so that the tries always fit `maxReceiveCount`.
  const wanted = isRetryLater(error) ? Math.max(usual, error.seconds) : usual
  return Math.ceil(Math.min(wanted, secondsLeft, MAX_WAIT_SECONDS))
}

/**
 * The seconds until the next try if this one crashes the function. The message must stay hidden while the function can
 * still run. The jitter keeps it from coming back with the same messages.
 */
export function crashWait(
  schedule: RetrySchedule,
  receipt: Receipt,
  secondsToTimeout: number,
  random: () => number,
): number {
  const wait = retryWait(schedule, receipt, undefined, random) ?? secondsToTimeout * random()
  return Math.ceil(secondsToTimeout + wait)
}

/** A FIFO batch has at most ten messages. Each of them may need a receive of its own. */
const MAX_FOLLOWERS = 9

/**
 * Whether the first message of a FIFO group must become a dead letter without another try. Its followers are received
 * with it, so SQS would move them all. The construct allows so many receives that only crashes lead here.
 *
 * This holds at one count only. At a later one, the first message may be a follower that has not run yet.
 */
export function mustMakeWay(schedule: RetrySchedule, receipt: Receipt): boolean {
  return (
    receipt.attempt === schedule.maxReceiveCount - MAX_FOLLOWERS && secondsLeftToTry(schedule, receipt) <= 0
  )
}

/** Time decides, because the receive count also rises while a message is held, throttled or behind another. */
export function secondsLeftToTry(
  { giveUpSeconds, retentionSeconds }: RetrySchedule,
  { secondsSinceFirstReceive, secondsSinceSent }: Receipt,
): number {
  return Math.min(
    giveUpSeconds - secondsSinceFirstReceive,
    retentionSeconds * FAILING_SHARE - secondsSinceSent,
  )
}

/** Whether SQS may move or delete a waiting message before the consumer sees it again. */
export function isLastReceive(limits: QueueLimits, receipt: Receipt): boolean {
  return receipt.attempt >= limits.maxReceiveCount || secondsLeftToWait(limits, receipt) <= 0
}

/** How much longer a message can safely stay in the queue. */
export function secondsLeftToWait({ retentionSeconds }: QueueLimits, { secondsSinceSent }: Receipt): number {
  return retentionSeconds * WAITING_SHARE - secondsSinceSent
}
