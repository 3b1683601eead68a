import { type FailedEvent, type LeftOut, NO_PROGRESS, type ReplayProgress, sumOf } from './replay-plan.js'

/** When this many events in a row fail permanently with the same code, we stop blaming the events. */
export const STREAK_LIMIT = 10

type Position = Pick<ReplayProgress, 'position' | 'reached' | 'leftOut'>
type Counter = 'sent' | 'failed' | 'denied' | 'malformed' | 'duplicates' | 'unpublished'

/** Consecutive events that failed with the same code and have not been skipped yet. */
interface FailureStreak {
  readonly events: [FailedEvent, ...FailedEvent[]]
  /** The position to move to once the streak is skipped. */
  end: Position
}

/**
 * Keeps a replay's counts, and the position that a resumed run starts from. The position stays before a streak of
 * failures until the streak is skipped, so that a resumed run retries those events.
 */
export class ProgressTracker {
  readonly #onFailed: (event: FailedEvent) => void
  #progress: Omit<ReplayProgress, 'taken'>
  #streak: FailureStreak | undefined
  /** The IDs of events after the position that the target has already accepted. They are stored as `taken`. */
  readonly #sentAhead: Set<string>
  /** The IDs in `#sentAhead` that the source has yielded again. They are removed when the position next moves. */
  #readAgain: string[] = []

  /** @param onFailed called for each failed event when it is skipped */
  constructor(earlier: ReplayProgress | undefined, onFailed: (event: FailedEvent) => void) {
    const { taken, ...progress } = earlier ?? NO_PROGRESS
    this.#progress = progress
    this.#sentAhead = new Set(taken)
    this.#onFailed = onFailed
  }

  /** The progress in the form in which it is stored. */
  get current(): ReplayProgress {
    return this.hasSentAhead ? { ...this.#progress, taken: [...this.#sentAhead] } : this.#progress
  }

  count(counter: Counter, amount = 1): void {
    this.#progress = { ...this.#progress, [counter]: (this.#progress[counter] ?? 0) + amount }
  }

  /** Moves the position. During a streak of failures, the move takes effect only when the streak is skipped. */
  advance(position: Position, passed?: LeftOut): void {
    const before = this.#streak?.end.leftOut ?? this.#progress.leftOut
    const to = { ...position, ...(passed && { leftOut: sumOf(before, passed) }) }
    if (this.#streak !== undefined) {
      this.#streak.end = { ...this.#streak.end, ...to }
      return
    }
    this.#progress = { ...this.#progress, ...to }
    for (const eventId of this.#readAgain) this.#sentAhead.delete(eventId)
    this.#readAgain = []
  }

  /** Adds the event to the streak. A different error code skips the streak and starts a new one. */
  addFailure(event: FailedEvent): void {
    if (this.#streak?.events[0].errorCode !== event.errorCode) this.skipFailures()
    if (this.#streak === undefined) this.#streak = { events: [event], end: {} }
    else this.#streak.events.push(event)
  }

  /** The streak's first event, once the streak has reached `STREAK_LIMIT`. */
  get startOfLongStreak(): FailedEvent | undefined {
    const events = this.#streak?.events ?? []
    return events.length >= STREAK_LIMIT ? events[0] : undefined
  }

  /** Counts and reports the streak's events, and moves past them, because the events themselves were the cause. */
  skipFailures(): void {
    if (this.#streak === undefined) return
    const { events, end } = this.#streak
    this.#streak = undefined
    for (const event of events) {
      this.count('failed')
      this.#onFailed(event)
    }
    this.advance(end)
  }

  get hasSentAhead(): boolean {
    return this.#sentAhead.size > 0
  }

  /** Remembers an event that was accepted in the same call as an earlier one that ended the run. */
  addSentAhead(eventId: string): void {
    this.#sentAhead.add(eventId)
  }

  wasSentAhead(eventId: string): boolean {
    return this.#sentAhead.has(eventId)
  }

  /** Notes that the source has reached an event that was sent ahead. */
  skipSentAhead(eventId: string): void {
    this.#readAgain.push(eventId)
  }
}
