import { LAMBDA_MAX_TIMEOUT_SECONDS } from '../../limits.js'
import type { Clock } from '../../util/clock.js'

/** Fewer failures than this, beyond the successes between them, can be chance. */
const MIN_SURPLUS = 3
/** After this many more successes than failures, any outage counts as over. */
const MAX_SURPLUS = 20
/** Failures that are further apart than these milliseconds belong to different outages. A try can hang until its timeout. */
const MAX_GAP = (LAMBDA_MAX_TIMEOUT_SECONDS + 300) * 1000
/** A message that was handed back comes again within these milliseconds, unless a backlog is before it. */
const MAX_RETURN_GAP = 30 * 60_000

/** Pauses that no successful call has followed yet. */
export interface Pauses {
  /** Since the first of them. */
  readonly seconds: number
  /** What the provider asked for in the last of them. */
  readonly askedSeconds: number
}

/**
 * Remembers for how long this process has seen trouble. With a rate limit, no event's own age can show that, because the
 * event may only have waited behind a backlog. The methods that note trouble return its seconds so far.
 */
export class Outage {
  readonly #clock: Pick<Clock, 'now'>
  #failures = { since: 0, last: 0, surplus: 0 }
  #errors = { since: 0, last: 0 }
  #pauses = { since: 0, last: 0, messageId: '', askedSeconds: 0, isOver: true }
  #hasSucceeded = false

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock
  }

  /** Whether a call has succeeded in this process. Otherwise any trouble may have begun before the process did. */
  get hasSucceeded(): boolean {
    return this.#hasSucceeded
  }

  get pauses(): Pauses | undefined {
    const { since, askedSeconds, isOver } = this.#pauses
    return isOver ? undefined : { seconds: (this.#clock.now() - since) / 1000, askedSeconds }
  }

  noteSuccess(): void {
    this.#hasSucceeded = true
    this.#failures.surplus = Math.max(0, this.#failures.surplus - 1)
    this.#pauses.isOver = true
  }

  /** Failures last while they outnumber the successes. @param took the milliseconds of this try */
  noteFailure(took: number): number {
    const now = this.#clock.now()
    const before = now - this.#failures.last > MAX_GAP ? 0 : this.#failures.surplus
    const since = before === 0 ? now - took : this.#failures.since
    const surplus = Math.min(MAX_SURPLUS, before + 1)
    this.#failures = { since, last: now, surplus }
    return surplus < MIN_SURPLUS ? 0 : (now - since) / 1000
  }

  /** Errors that keep events from starting last while they keep coming, because other events may not be affected. */
  noteError(): number {
    const now = this.#clock.now()
    const since = now - this.#errors.last > MAX_RETURN_GAP ? now : this.#errors.since
    this.#errors = { since, last: now }
    return (now - since) / 1000
  }

  /** Pauses last until a call succeeds, or while the same message causes all of them. */
  notePause(messageId: string, askedSeconds: number): void {
    const now = this.#clock.now()
    const before = this.#pauses
    const isRepeated = messageId === before.messageId && now - before.last <= MAX_RETURN_GAP
    const since = before.isOver && !isRepeated ? now : before.since
    this.#pauses = { since, last: now, messageId, askedSeconds, isOver: false }
  }
}
