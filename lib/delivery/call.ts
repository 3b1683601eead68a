/**
 * Sends one call, and decides whether a failure is caused by an event or by the bus. The relay, the sweeper and replay
 * all send through here.
 *
 * There is one rule: a failure counts against an event only if the bus accepted something in the same response, or
 * both just before and just after it. A health check (the heartbeat event) provides that evidence when no event does.
 * Without it, the events are `held`. The reasons are in docs/decisions/0006-whole-call-failures.md.
 */
import type { SendError, SendResult } from '../destination/event-destination.js'
import {
  behindFailures,
  type Followers,
  mayPassSoon,
  OUT_OF_TIME,
  type Outcome,
  outcomeOf,
} from './outcome.js'
import type { TimeBudget } from './time-budget.js'

export interface CallOptions<Event> {
  readonly send: (events: readonly Event[]) => Promise<SendResult>
  /** Resolves to undefined if the destination accepts anything at all. */
  readonly healthCheck: () => Promise<SendError | undefined>
  /** Events with the same key must not overtake each other. */
  readonly aggregateOf: (event: Event) => string
  readonly followers: Followers
  readonly time: TimeBudget
  /** How long to retry a failure that may pass, before it can count against the event. Milliseconds. */
  readonly patience: number
  /** Splits a call that failed as a whole into the parts to send next. */
  readonly split: <Item>(items: readonly Item[]) => readonly (readonly Item[])[]
}

export interface CallResult<Event> {
  readonly outcomes: ReadonlyMap<Event, Outcome>
  /** How many entries were sent again. */
  readonly retried: number
  /** The destination accepts nothing at present, so the caller should stop sending. */
  readonly outage: SendError | undefined
}

/** An aggregate's rate limit is per second, so its retries last at least this many milliseconds. */
const RATE_LIMIT_PERIOD = 1_000

/** Sends the events, and returns an outcome for each one. */
export async function sendCall<Event>(
  events: readonly Event[],
  { send, healthCheck, aggregateOf, followers, time, patience, split }: CallOptions<Event>,
): Promise<CallResult<Event>> {
  /** An outcome is written once, and never taken back. */
  const outcomes = new Map<Event, Outcome>()
  /** What is left of calls that failed as a whole. A part gets `ifUnsent` if there is no time for it and a health check. */
  const parts: { readonly events: readonly Event[]; readonly ifUnsent: Outcome | undefined }[] = []
  let retried = 0
  let outage: SendError | undefined
  /** Whether the bus accepted something in the latest request. */
  let isBusUp = false

  await deliver(events)
  for (let part = parts.shift(); part !== undefined; part = parts.shift()) {
    const unsent = withoutFollowers(part.events)
    if (outage !== undefined) hold(unsent, outage)
    else if (!time.allowsCalls(2)) for (const event of unsent) outcomes.set(event, part.ifUnsent ?? held())
    else if (unsent.length > 0) await deliver(unsent)
  }
  return { outcomes, retried, outage }

  async function deliver(part: readonly Event[]): Promise<void> {
    const startedAt = time.now()
    for (let tries = 1, pending = part; ; tries += 1) {
      // 1. Send, and save what the response settles by itself.
      const wasBusUp = isBusUp
      if (tries > 1) retried += pending.length
      const result = await send(pending)
      const results = new Map(pending.map((event, index) => [event, outcomeOf(result, index)]))
      isBusUp = [...results.values()].some(({ kind }) => kind === 'published')
      const failed = settle(
        results,
        (outcome) => outcome.kind === 'rejected' || (isBusUp && !mayPassSoon(outcome)),
      )
      pending = [...failed.keys()]
      if (pending.length === 0) return

      // 2. Retry what looks like an outage, but leave time to find out whether it is one.
      const failures = [...failed.values()]
      const throttled = failures.find((failure) => failure.kind === 'held')?.error
      const unanswered = result.kind === 'unavailable' ? result.error : undefined
      const delay = time.delay(tries)
      if ((throttled ?? unanswered) && time.allowsRetry(delay) && time.allowsCalls(3, delay)) {
        await time.sleep(delay)
        continue
      }
      if (throttled !== undefined) return hold(pending, throttled)

      // 3. Give an event's failure time to pass. A slow first response must not use that time up.
      const mustSplit = result.kind !== 'answered' && pending.length > 1
      const isRateLimited = failures.some((failure) => failure.kind === 'postponed' && failure.isThrottled)
      const patientUntil = startedAt + Math.max(patience, isRateLimited ? RATE_LIMIT_PERIOD : 0)
      const isPatient = time.now() < patientUntil || (tries === 1 && result.kind === 'answered')
      if (isPatient && !mustSplit && failures.some(mayPassSoon)) {
        if (!time.allowsCalls(1, delay)) return hold(pending, unanswered)
        await time.sleep(delay)
        continue
      }

      // 4. Apply the rule. If only the health check passed, an outage may have just ended, so the events are sent again.
      const isEventsFault = isBusUp || wasBusUp
      if (!isBusUp) {
        if (!time.allowsCalls(1)) return hold(pending, unanswered)
        const checkError = await healthCheck()
        if (checkError !== undefined) return hold(pending, checkError)
        isBusUp = true
      }
      // A slow event would use up every invocation. If time runs out, its part backs off, which counts no attempt.
      if (mustSplit) return queueParts(pending, isEventsFault && unanswered ? failures[0] : undefined)
      if (isEventsFault) return void settle(failed, () => true)
      if (!time.allowsCalls(1)) return hold(pending)
    }
  }

  /** Saves the final outcomes, and returns the events that can be sent again without overtaking one of those. */
  function settle(
    results: ReadonlyMap<Event, Outcome>,
    isFinal: (outcome: Outcome) => boolean,
  ): Map<Event, Outcome> {
    const earlier = new Map<Event, Outcome>()
    const open = new Map<Event, Outcome>()
    for (const [event, outcome] of results) {
      const final = isFinal(outcome)
        ? outcome
        : behindFailures(earlier, aggregateOf, followers).get(aggregateOf(event))
      if (final === undefined) open.set(event, outcome)
      else earlier.set(event, final)
    }
    for (const [event, outcome] of earlier) outcomes.set(event, outcome)
    return open
  }

  /**
   * Splits between aggregates first, and sends large parts before small ones, because a slow event costs a timeout in
   * each. The parts of a single aggregate go next and in order.
   */
  function queueParts(part: readonly Event[], ifUnsent: Outcome | undefined): void {
    const groups =
      followers === 'queue-behind'
        ? [...Map.groupBy(part, aggregateOf).values()]
        : part.map((event) => [event])
    if (groups.length > 1) parts.push(...split(groups).map((some) => ({ events: some.flat(), ifUnsent })))
    else parts.unshift(...split(part).map((some) => ({ events: some, ifUnsent })))
  }

  /** Saves the outcome of events that follow a failed one of their aggregate, and returns the others. */
  function withoutFollowers(part: readonly Event[]): Event[] {
    const behind = behindFailures(outcomes, aggregateOf, followers)
    for (const event of part) {
      const outcome = behind.get(aggregateOf(event))
      if (outcome !== undefined) outcomes.set(event, outcome)
    }
    return part.filter((event) => !outcomes.has(event))
  }

  /** Nothing counts against these events. With a cause there is an outage, and without one, time has run out. */
  function hold(part: readonly Event[], cause?: SendError): void {
    outage = cause
    for (const event of part) outcomes.set(event, held(cause))
  }
}

function held(error: SendError = OUT_OF_TIME): Outcome {
  return { kind: 'held', error }
}
