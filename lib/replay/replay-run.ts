import type { PublishPace } from '../delivery/publish-pace.js'
import type { SendError } from '../destination/event-destination.js'
import { sanitise } from '../errors.js'
import type { Clock } from '../util/clock.js'
import { matchesFilters, type ReplayFilters } from './filters.js'
import { replayCall, type SendOutcome } from './replay-call.js'
import { type FailedEvent, NO_PROGRESS, type ReplayProgress, type RowCounts } from './replay-plan.js'
import type { ReplayedEvent, ReplaySource, SourceItem } from './source.js'
import type { ReplayTarget } from './targets.js'

/** Save the position after this many events or milliseconds. Events sent after the last checkpoint may arrive twice. */
export const EVENTS_PER_CHECKPOINT = 1_000
export const TIME_PER_CHECKPOINT = 5_000

interface ReplayRunOptions {
  readonly source: ReplaySource
  readonly filters: ReplayFilters
  readonly target: ReplayTarget
  readonly pace: PublishPace
  readonly clock: Clock
  readonly random: () => number
  /** Skip invalid events instead of stopping. */
  readonly skipMalformed: boolean
  /** Skip denied events instead of stopping. */
  readonly skipDenied: boolean
  /** Skip any event that fails while others succeed. Otherwise, stop at a temporary error or at many failures in a row. */
  readonly skipFailing: boolean
  /** The events counted at planning time, in position order. @default - not known */
  readonly counted?: RowCounts
  /** The progress of an earlier run to continue from. @default - start from the beginning */
  readonly progress?: ReplayProgress
  /** Once this returns true, the run ends after the current call. */
  readonly isInterrupted: () => boolean
  /** Saves the progress. @throws when another run has taken over */
  readonly checkpoint: (progress: ReplayProgress) => Promise<void>
  /** Called for each event that failed permanently. */
  readonly onFailed: (event: FailedEvent) => void
  /** Called for each event that was denied and skipped. */
  readonly onDenied: (event: FailedEvent) => void
  /** Called when a call has to wait for longer than a moment. */
  readonly onWait: (error: SendError) => void
  readonly onMalformed: (item: Extract<SourceItem, { kind: 'malformed' }>) => void
}

export type ReplayEnd =
  | { readonly kind: 'done'; readonly progress: ReplayProgress }
  | { readonly kind: 'interrupted'; readonly progress: ReplayProgress }
  /** Stopped early without skipping the cause. It can be resumed. */
  | { readonly kind: 'stopped'; readonly progress: ReplayProgress; readonly reason: string }

interface Waiting {
  readonly event: ReplayedEvent
  readonly position: string
}

/** Sends a source's events one call at a time, and saves its progress. */
export class ReplayRun {
  readonly #options: ReplayRunOptions
  #progress: ReplayProgress
  #checkpointAt: number
  #sinceCheckpoint = 0
  #call: Waiting[] = []
  #bytes = 0
  /** The position after the call that is being filled. */
  #readUntil: string | undefined
  #reason: string | undefined
  readonly #streak: FailingStreak = new FailingStreak()
  /** The position after the failing streak. It becomes the saved position once the streak is skipped. */
  #behindStreak: Pick<ReplayProgress, 'position' | 'reached'> = {}
  /** Accepted events that come after the position. */
  readonly #taken: Set<string>
  /** The accepted events that the source has yielded since the position last moved. */
  #met: string[] = []
  #isCounted: boolean

  constructor(options: ReplayRunOptions) {
    this.#options = options
    this.#progress = options.progress ?? NO_PROGRESS
    this.#checkpointAt = options.clock.now()
    this.#taken = new Set(options.progress?.taken)
    const { position } = this.#progress
    this.#isCounted =
      options.counted === undefined || (position !== undefined && position > options.counted.last)
  }

  /** Also saves its progress at the end. @throws errors from the source or `checkpoint`; earlier checkpoints stay valid */
  async run(): Promise<ReplayEnd> {
    const { source, isInterrupted } = this.#options
    let end: ReplayEnd['kind'] = 'done'
    try {
      for await (const item of source.read(this.#progress.position)) {
        if (!isInterrupted() && (await this.#take(item))) continue
        end = this.#reason === undefined ? 'interrupted' : 'stopped'
        break
      }
      if (end === 'done' && !((await this.#flush()) && this.#hasAllCounted()))
        end = this.#reason === undefined ? 'interrupted' : 'stopped'
      if (this.#reason === undefined) this.#passStreak()
    } catch (error) {
      // Save the progress so far. If that fails too, the first error is the one to report.
      await this.#checkpoint().catch(() => undefined)
      throw error
    }
    await this.#checkpoint()
    if (end === 'stopped') return { kind: end, progress: this.#progress, reason: this.#reason ?? '' }
    return { kind: end, progress: this.#progress }
  }

  /** Processes one item from the source. Returns false if the run must end here. */
  async #take(item: SourceItem): Promise<boolean> {
    const { filters, skipMalformed, onMalformed, counted } = this.#options
    if (!this.#isCounted && counted !== undefined && item.position > counted.last) {
      if (!(await this.#flush()) || !this.#hasAllCounted()) return false
    }
    if (item.kind === 'malformed') {
      if (!skipMalformed) {
        if (!(await this.#flush())) return false
        this.#stop(
          `${item.place} is not a valid event: ${item.reason}. Nothing after it was sent. Use --skip-malformed to skip it`,
        )
        return false
      }
      onMalformed(item)
      this.#count('malformed')
    } else if (item.kind === 'duplicate') this.#count('duplicates')
    else if (item.kind === 'unpublished') this.#count('unpublished')
    else if (item.kind === 'event' && this.#taken.has(item.event.eventId)) this.#met.push(item.event.eventId)
    else if (item.kind === 'event' && matchesFilters(item.event, filters) && !(await this.#add(item)))
      return false
    this.#readUntil = item.position
    if (this.#call.length === 0) this.#advance({ position: item.position })
    await this.#checkpointIfDue()
    return true
  }

  /** Adds the event to the next call. Returns false if the run must end before this event. */
  async #add({ event, position }: Extract<SourceItem, { kind: 'event' }>): Promise<boolean> {
    const bytes = this.#options.target.bytesOf(event)
    if (!this.#hasRoom(event, bytes) && !(await this.#flush())) return false
    this.#call.push({ event, position })
    this.#bytes += bytes
    return true
  }

  #hasRoom(event: ReplayedEvent, bytes: number): boolean {
    const { target, pace } = this.#options
    const call = this.#call.map((waiting) => waiting.event)
    return (
      call.length === 0 ||
      // Send the event that stopped the last run on its own. If it fails again, no more events have overtaken it.
      (this.#taken.size === 0 &&
        call.length < Math.min(target.maxEntries, pace.burst) &&
        this.#bytes + bytes < target.maxBytes &&
        target.mayJoin(event, call))
    )
  }

  /** Sends the events collected for the next call. Returns false if the run must not send any more. */
  async #flush(): Promise<boolean> {
    const call = this.#call
    if (call.length === 0) return true
    const { target, pace, clock, random, isInterrupted, skipDenied, skipFailing, onWait } = this.#options
    await pace.turn(call.length, Number.POSITIVE_INFINITY)
    if (isInterrupted()) return false
    const onTry = (): Promise<void> => this.#checkpointIfDue()
    const outcomes = await replayCall(
      call.map(({ event }) => event),
      { target, clock, random, onTry, onWait, isInterrupted, skipDenied, skipFailing },
    )
    this.#call = []
    this.#bytes = 0
    const isPassed = this.#settle(call, outcomes)
    await this.#checkpointIfDue()
    return isPassed
  }

  /** Records the outcomes of a call. Returns false if the run must end before one of its events. */
  #settle(call: readonly Waiting[], outcomes: readonly SendOutcome[]): boolean {
    let isEnded = false
    for (const [index, { event, position }] of call.entries()) {
      const outcome = outcomes[index] ?? { kind: 'unsent' }
      if (outcome.kind === 'sent') this.#count('sent')
      // A resumed run retries the events that were rejected after the stopping point.
      if (isEnded) {
        if (outcome.kind === 'sent') this.#taken.add(event.eventId)
        continue
      }
      isEnded = !this.#pass(event, outcome)
      if (!isEnded) this.#advance({ position, reached: event.occurredAt })
    }
    if (!isEnded) this.#advance({ position: this.#readUntil })
    this.#sinceCheckpoint += call.length
    return !isEnded
  }

  /** Records one event's outcome. Returns false if the run must end before this event. */
  #pass(event: ReplayedEvent, outcome: SendOutcome): boolean {
    const { onDenied, skipFailing } = this.#options
    switch (outcome.kind) {
      case 'unsent':
        return false
      case 'stopped': {
        const { error, skipFlag } = outcome
        const hint = skipFlag === undefined ? '' : `. Use ${skipFlag} to skip such events`
        this.#stop(`Stopped before event ${event.eventId}: ${errorText(error)}${hint}`)
        return false
      }
      case 'sent':
        this.#passStreak()
        return true
      case 'denied':
        this.#passStreak()
        onDenied(failedEvent(event, outcome.error))
        this.#count('denied')
        return true
      case 'failed': {
        const failed = failedEvent(event, outcome.error)
        if (!this.#streak.add(failed)) {
          this.#passStreak()
          this.#streak.add(failed)
        }
        if (skipFailing) this.#passStreak()
        if (!this.#streak.isTooLong) return true
        const first = this.#streak.first ?? failed
        this.#reason =
          `Stopped before event ${first.eventId}: ` +
          `it and the next ${STREAK_LIMIT - 1} failed with ${errorText(outcome.error)}. ` +
          'If the events themselves are the cause, use --skip-failing to skip them'
        return false
      }
    }
  }

  /** Stops here, and skips the failures before this point. */
  #stop(reason: string): void {
    this.#passStreak()
    this.#reason = reason
  }

  /** Skips the failing streak, because the events themselves were the cause. */
  #passStreak(): void {
    const failed = this.#streak.take()
    if (failed.length === 0) return
    for (const event of failed) {
      this.#count('failed')
      this.#options.onFailed(event)
    }
    this.#advance(this.#behindStreak)
  }

  #advance(to: Pick<ReplayProgress, 'position' | 'reached'>): void {
    if (this.#streak.first !== undefined) {
      this.#behindStreak = { ...this.#behindStreak, ...to }
      return
    }
    this.#behindStreak = {}
    this.#progress = { ...this.#progress, ...to }
    for (const eventId of this.#met) this.#taken.delete(eventId)
    this.#met = []
  }

  /** Checks that all counted events were found. False if the run ends because some are missing. */
  #hasAllCounted(): boolean {
    const { counted, skipMalformed } = this.#options
    if (this.#isCounted || counted === undefined) return true
    this.#passStreak()
    const { sent, failed, denied = 0 } = this.#progress
    const missing = counted.events - sent - failed - denied
    if (missing > 0 && !skipMalformed) {
      this.#reason =
        `${missing} of the ${counted.events} planned events are no longer in the table, ` +
        'because they were archived or have expired. If you have an archive, ' +
        'replay them with --from archive. Use --skip-malformed to continue without them'
      return false
    }
    this.#isCounted = true
    if (missing > 0) this.#count('malformed', missing)
    return true
  }

  #count(what: 'sent' | 'failed' | 'denied' | 'malformed' | 'duplicates' | 'unpublished', more = 1): void {
    this.#progress = { ...this.#progress, [what]: (this.#progress[what] ?? 0) + more }
  }

  async #checkpointIfDue(): Promise<void> {
    const age = this.#options.clock.now() - this.#checkpointAt
    if (this.#sinceCheckpoint >= EVENTS_PER_CHECKPOINT || age >= TIME_PER_CHECKPOINT || age < 0)
      await this.#checkpoint()
  }

  async #checkpoint(): Promise<void> {
    const { taken: _, ...progress } = this.#progress
    this.#progress = this.#taken.size === 0 ? progress : { ...progress, taken: [...this.#taken] }
    await this.#options.checkpoint(this.#progress)
    this.#checkpointAt = this.#options.clock.now()
    this.#sinceCheckpoint = 0
  }
}

function failedEvent({ eventId, eventType }: ReplayedEvent, { code, message }: SendError): FailedEvent {
  return { eventId, eventType, errorCode: code, errorMessage: sanitise(message) }
}

function errorText({ code, message }: SendError): string {
  return sanitise(`${code}: ${message}`)
}

/** When this many events in a row fail permanently with the same code, we stop blaming the events. */
const STREAK_LIMIT = 10

/** Consecutive events that failed with the same code and have not been skipped yet. */
class FailingStreak {
  #failed: FailedEvent[] = []

  get first(): FailedEvent | undefined {
    return this.#failed[0]
  }

  get isTooLong(): boolean {
    return this.#failed.length >= STREAK_LIMIT
  }

  /** Returns false without adding the event if its code differs, which ends the streak. */
  add(failed: FailedEvent): boolean {
    if (this.first !== undefined && this.first.errorCode !== failed.errorCode) return false
    this.#failed.push(failed)
    return true
  }

  /** Ends the streak. @returns the events that were in it */
  take(): readonly FailedEvent[] {
    const failed = this.#failed
    this.#failed = []
    return failed
  }
}
