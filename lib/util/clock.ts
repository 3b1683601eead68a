import { setTimeout as delay } from 'node:timers/promises'

/** The source of time. Replace it in tests, so that they don't have to wait. */
export interface Clock {
  /** Milliseconds since the epoch. */
  readonly now: () => number
  /** Resolves after the given milliseconds. */
  readonly sleep: (milliseconds: number) => Promise<void>
}

export const systemClock: Clock = {
  now: () => Date.now(),
  sleep: async (milliseconds) => {
    await delay(milliseconds)
  },
}

/** The part of Lambda's context that says when an invocation ends. */
export interface InvocationContext {
  /** Milliseconds. */
  readonly getRemainingTimeInMillis: () => number
}
