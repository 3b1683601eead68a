import type { SendError, SendResult } from '../destination/event-destination.js'

/** How an event's delivery ended. */
export type Outcome =
  /** The destination has it. */
  | { readonly kind: 'published' }
  /** It can never be delivered, and becomes a dead letter immediately. */
  | { readonly kind: 'rejected'; readonly error: SendError }
  /** This event fails while others succeed. It counts as an attempt, and the event backs off. */
  | { readonly kind: 'attempt-failed'; readonly error: SendError; readonly isUnknown?: true }
  /**
   * This event is denied while others succeed, and an operator must fix the cause. The event backs off, but no attempt
   * is counted, and it never becomes a dead letter.
   */
  | { readonly kind: 'denied'; readonly error: SendError }
  /** The destination has errors on this event only, or throttles its aggregate. It backs off, but no attempt is counted. */
  | { readonly kind: 'postponed'; readonly error: SendError; readonly isThrottled?: true }
  /** Not sent. It follows an earlier event of its aggregate to the sweeper. */
  | { readonly kind: 'queued-behind' }
  /** An outage, throttling, or no time left. It is not the event's fault, and the row stays where it is. */
  | { readonly kind: 'held'; readonly error: SendError }

type Failure = Extract<Outcome, { readonly kind: 'attempt-failed' | 'postponed' | 'held' }>

/** Why an event is held when there was no time to send it, or to find out why it failed. */
export const OUT_OF_TIME: SendError = { code: 'OutOfTime', message: 'The invocation was about to end' }

const NO_ANSWER: Outcome = { kind: 'postponed', error: { code: 'NoAnswer', message: 'No response' } }

/** What a response means for the event at this index, if the event turns out to be the cause of its failure. */
export function outcomeOf(result: SendResult, index: number): Outcome {
  const entry = result.kind === 'answered' ? result.entries[index] : result
  switch (entry?.kind) {
    case undefined:
      return NO_ANSWER
    case 'accepted':
      return { kind: 'published' }
    case 'malformed':
      return { kind: 'rejected', error: entry.error }
    case 'denied':
      return { kind: 'denied', error: entry.error }
    case 'refused':
    case 'too-large':
      return { ...entry, kind: 'attempt-failed' }
    case 'internal':
    case 'unavailable':
      return { kind: 'postponed', error: entry.error }
    case 'aggregate-throttled':
      return { kind: 'postponed', error: entry.error, isThrottled: true }
    case 'throttled':
      return { kind: 'held', error: entry.error }
  }
}

/** Whether the failure may be gone in a moment, so that an immediate retry is worth it. */
export function mayPassSoon(outcome: Outcome): outcome is Failure {
  return outcome.kind === 'attempt-failed'
    ? outcome.isUnknown === true
    : outcome.kind === 'postponed' || outcome.kind === 'held'
}

/**
 * What happens to the later events of an aggregate when an earlier one fails. The relay keeps the order, so they
 * `queue-behind` it at the sweeper. In the sweeper the order is already lost, so they `overtake` it.
 */
export type Followers = 'queue-behind' | 'overtake'

/**
 * Returns the outcome for the unsent events of each aggregate that has a failed event. If the failed event is held,
 * they are held too. If it goes to the sweeper, they follow it. If both apply, they are held, because otherwise the
 * retry of the held event would overtake them. A rejected event blocks nothing.
 */
export function behindFailures<Event>(
  outcomes: ReadonlyMap<Event, Outcome>,
  aggregateOf: (event: Event) => string,
  followers: Followers,
): ReadonlyMap<string, Outcome> {
  const behind = new Map<string, Outcome>()
  for (const [event, outcome] of outcomes) {
    const aggregate = aggregateOf(event)
    if (outcome.kind === 'held') behind.set(aggregate, outcome)
    else if (followers === 'queue-behind' && isRetriedLater(outcome) && !behind.has(aggregate))
      behind.set(aggregate, { kind: 'queued-behind' })
  }
  return behind
}

/** The sweeper will try the event again, after a back-off. */
export function isRetriedLater({ kind }: Outcome): boolean {
  return kind === 'attempt-failed' || kind === 'denied' || kind === 'postponed' || kind === 'queued-behind'
}
