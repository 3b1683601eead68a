/** The inputs of `backoff`. Times are in milliseconds. */
export interface Backoff {
  /** How many tries have failed so far, starting at 1. */
  readonly tries: number
  readonly base: number
  readonly cap: number
  /** From 0 (inclusive) to 1 (exclusive). */
  readonly random: () => number
}

/**
 * Exponential backoff that is half fixed and half random. The fixed half gives the service time to recover. The random
 * half stops callers that failed together from retrying together.
 */
export function backoff({ tries, base, cap, random }: Backoff): number {
  const full = Math.min(cap, base * 2 ** (tries - 1))
  return full / 2 + random() * (full / 2)
}
