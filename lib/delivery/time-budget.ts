import { backoff } from '../util/backoff.js'
import type { Clock } from '../util/clock.js'

/** The deadlines of a delivery. Milliseconds since the epoch. */
export interface DeliveryTimes {
  /** Retries during an outage must finish by this time. */
  readonly retryUntil: number
  /** All calls must finish by this time. */
  readonly sendUntil: number
}

export interface TimeBudgetOptions extends DeliveryTimes {
  readonly clock: Clock
  readonly random: () => number
  /** The longest that one call can last. Milliseconds. */
  readonly callTimeout: number
  /** The wait before the first retry. Milliseconds. */
  readonly baseDelay: number
}

/** Decides what still fits before the deadlines. It assumes that each call takes its full timeout. */
export interface TimeBudget {
  readonly now: () => number
  /** Whether this many calls can finish, after an optional wait in milliseconds. */
  readonly allowsCalls: (calls: number, delay?: number) => boolean
  /** Whether there is still time to wait for the end of an outage. */
  readonly allowsRetry: (delay: number) => boolean
  /** The wait in milliseconds after this many failed tries. */
  readonly delay: (tries: number) => number
  readonly sleep: (delay: number) => Promise<void>
}

const MAX_DELAY = 5_000

export function timeBudget(options: TimeBudgetOptions): TimeBudget {
  const { clock, random, callTimeout, baseDelay, retryUntil, sendUntil } = options
  return {
    now: () => clock.now(),
    allowsCalls: (calls, delay = 0) => clock.now() + delay + calls * callTimeout <= sendUntil,
    allowsRetry: (delay) => clock.now() + delay + callTimeout <= Math.min(retryUntil, sendUntil),
    delay: (tries) => backoff({ tries, base: baseDelay, cap: MAX_DELAY, random }),
    sleep: (delay) => clock.sleep(delay),
  }
}
