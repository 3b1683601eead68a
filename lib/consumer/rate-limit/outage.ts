/** Fewer failures than this, beyond the successes between them, can be chance. */
const MIN_SURPLUS = 3
/** After this many more successes than failures, any outage counts as over. */
const MAX_SURPLUS = 20
/** Failures that are further apart than these milliseconds belong to different outages. A try can hang for 15 minutes. */
const MAX_GAP = 20 * 60_000

/**
 * Notices when most tries in this process fail. No event's own age can show that, because its retry waits behind the
 * backlog. An outage begins with a failure, and lasts while it has had more failures than successes.
 */
export class Outage {
  #since = 0
  #lastFailure = 0
  #surplus = 0

  noteSuccess(): void {
    this.#surplus = Math.max(0, this.#surplus - 1)
  }

  /** Returns the seconds for which most tries have been failing, or 0. @param took the milliseconds of this try */
  noteFailure(now: number, took: number): number {
    if (now - this.#lastFailure > MAX_GAP) this.#surplus = 0
    if (this.#surplus === 0) this.#since = now - took
    this.#lastFailure = now
    this.#surplus = Math.min(MAX_SURPLUS, this.#surplus + 1)
    return this.#surplus < MIN_SURPLUS ? 0 : (now - this.#since) / 1000
  }
}
