import { sendCall } from '../../lib/delivery/call.js'
import { mayPassSoon, type Outcome, outcomeOf } from '../../lib/delivery/outcome.js'
import { timeBudget } from '../../lib/delivery/time-budget.js'
import type { SendError, SendResult } from '../../lib/destination/event-destination.js'
import type { Clock } from '../../lib/util/clock.js'
import type { ReplayedEvent } from './replayed-event.js'
import { isThrottling } from './target-errors.js'
import type { ReplayTarget } from './targets.js'

/** What happened to an event. */
export type SendOutcome =
  | { readonly kind: 'sent' }
  /** This event failed, but the target accepts others. */
  | { readonly kind: 'failed'; readonly error: SendError }
  /** The target now denies this event but accepts others. The event was skipped because of `--skip-denied`. */
  | { readonly kind: 'denied'; readonly error: SendError }
  /** The event was not accepted, and does not seem to be the cause. The replay stops so that an operator can decide. */
  | { readonly kind: 'stopped'; readonly error: SendError; readonly skipFlag?: SkipFlag }
  /** The target had not accepted the event when the run was interrupted. */
  | { readonly kind: 'unsent' }

/** The flags that let a replay skip the event that stopped it. */
export type SkipFlag = '--skip-denied' | '--skip-failing'

export interface ReplayCallOptions {
  readonly target: ReplayTarget
  readonly clock: Clock
  readonly random: () => number
  /** Called before each try. */
  readonly onTry: () => Promise<void>
  /** Called once if a call has to wait for more than a moment. */
  readonly onWait: (error: SendError) => void
  /** Checked before each wait. If true, events that were not accepted yet stay unsent. */
  readonly isInterrupted: () => boolean
  /** Skip events that the target denies while it accepts others. */
  readonly skipDenied: boolean
  /** Skip events that fail for minutes while the target accepts others. */
  readonly skipFailing: boolean
}

/** After this many failed tries (about 6 seconds), we check the target and tell the operator why the replay waits. */
const TRIES_BEFORE_HEALTH_CHECK = 6
/** How long a call is retried, and then each event of a call that had to be split. Milliseconds. */
const RETRY_BUDGET: number = 3 * 60_000
const BASE_DELAY = 200

/**
 * Sends one call through the same code as the relay. The difference is that a person is watching and there is no
 * sweeper behind it: a replay retries for minutes, and stops where the relay would leave an event for later.
 */
export async function replayCall(
  events: readonly ReplayedEvent[],
  options: ReplayCallOptions,
): Promise<SendOutcome[]> {
  const { target, clock, random } = options
  const watch = new CallWatch(options)
  const deadlines = { retryUntil: clock.now() + RETRY_BUDGET, sendUntil: Number.POSITIVE_INFINITY }
  const { outcomes } = await sendCall(events, {
    send: (part) => watch.send(part),
    healthCheck: () => target.healthCheck(),
    aggregateOf: ({ aggregateId }) => aggregateId,
    followers: 'overtake',
    time: {
      ...timeBudget({ ...deadlines, clock, random, callTimeout: 0, baseDelay: BASE_DELAY }),
      allowsCalls: () => watch.earlyEnd === undefined,
    },
    // An unknown error code is retried for this long too, before its event counts as rejected.
    patience: RETRY_BUDGET,
    // Send the events one at a time, to keep them in order.
    split: (part) => part.map((event) => [event]),
  })
  return events.map((event) => replayOutcome(outcomes.get(event), watch.earlyEnd, options))
}

/** @param stop replaces every outcome that is not final */
function replayOutcome(
  outcome: Outcome | undefined,
  stop: SendOutcome | undefined,
  { target, skipDenied, skipFailing }: ReplayCallOptions,
): SendOutcome {
  if (outcome === undefined || outcome.kind === 'queued-behind') return { kind: 'unsent' }
  if (outcome.kind === 'published') return { kind: 'sent' }
  const { kind, error } = outcome
  if (kind === 'rejected') return { kind: 'failed', error }
  if (stop !== undefined) return stop
  switch (kind) {
    case 'held':
      return { kind: 'stopped', error }
    case 'attempt-failed':
      return { kind: 'failed', error }
    case 'postponed':
      if (isThrottling(error)) return { kind: 'stopped', error }
      return skipFailing ? { kind: 'failed', error } : { kind: 'stopped', error, skipFlag: '--skip-failing' }
    case 'denied':
      if (!target.mayDenyOne(error)) return { kind: 'stopped', error }
      return skipDenied ? { kind: 'denied', error } : { kind: 'stopped', error, skipFlag: '--skip-denied' }
  }
}

/** Tells the operator why a call waits, and knows when to stop waiting. It does not change any result. */
class CallWatch {
  readonly #options: ReplayCallOptions
  #failedTries = 0
  #lastingOutage: SendError | undefined

  constructor(options: ReplayCallOptions) {
    this.#options = options
  }

  /** Set after Ctrl-C, and in an outage that only a person can fix. */
  get earlyEnd(): SendOutcome | undefined {
    if (this.#lastingOutage !== undefined) return { kind: 'stopped', error: this.#lastingOutage }
    return this.#options.isInterrupted() ? { kind: 'unsent' } : undefined
  }

  async send(events: readonly ReplayedEvent[]): Promise<SendResult> {
    const { target, onTry, onWait } = this.#options
    await onTry()
    const result = await target.send(events)
    const waitingFor = events.map((_, index) => outcomeOf(result, index)).find(mayPassSoon)
    if (waitingFor === undefined || this.earlyEnd !== undefined) return result
    this.#failedTries += 1
    if (this.#failedTries !== TRIES_BEFORE_HEALTH_CHECK) return result
    const outage = await target.healthCheck()
    if (outage === undefined || target.isTemporary(outage)) onWait(outage ?? waitingFor.error)
    else this.#lastingOutage = outage
    return result
  }
}
