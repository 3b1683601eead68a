import { setTimeout as delay } from 'node:timers/promises'

/** The source of time. Replace it in tests, so that they don't have to wait. */
export interface Clock {
  /** Milliseconds since the epoch. */
  readonly now: () => number
  /** Resolves after the given milliseconds. */
  readonly sleep: (milliseconds: number) => Promise<void>
}

let shift = 0

/** Sets `systemClock` this far ahead of the machine. Only the CLI calls it, to follow a local cloud's clock. */
export function shiftSystemClock(milliseconds: number): void {
  shift = milliseconds
}

export const systemClock: Clock = {
  now: () => Date.now() + shift,
  sleep: async (milliseconds) => {
    await delay(milliseconds)
  },
}

/** The part of Lambda's context that says when an invocation ends. */
export interface InvocationContext {
  /** Milliseconds. */
  readonly getRemainingTimeInMillis: () => number
}
