// Decides how many events share a run, and whether a run that has failed is split.

import { isOutboxError } from '../../errors.js'
import { isRetryable } from '../../outbox/commit.js'
import { mayHaveCommitted } from '../../outbox/commit-attempts.js'
import { isPermanent, isRetryLater } from '../message/handler-errors.js'

/**
 * Returns how many of the waiting events the next run takes, from the front.
 *
 * A timeout or a crash ends the invocation, so no split can follow it. Instead, each redelivery halves the largest run
 * that an event may join. An outage also causes redeliveries, so a commit allows twice its size again.
 *
 * @param largestCommit the most events that one run of this invocation has committed
 */
export function nextRunSize(
  waiting: readonly { readonly attempt: number }[],
  maxEvents: number,
  largestCommit: number,
): number {
  let limit = maxEvents
  let size = 0
  for (const { attempt } of waiting) {
    limit = Math.min(limit, Math.max(1, maxEvents / 2 ** (attempt - 1), 2 * largestCommit))
    if (size + 1 > limit) break
    size += 1
  }
  return size
}

/**
 * The names of throttling errors: the SDK's, for any service that a handler calls, and the inbox's own. `isRetryable`
 * cannot share this list, because it matches the reason codes inside a cancelled transaction, which have other names.
 */
const THROTTLED =
  /^((Request)?Throttl(ed|ing)|ProvisionedThroughputExceeded|RequestLimitExceeded|SlowDown|UnprocessedKeys)(Exception)?$/

/** Whether one event can have caused this error. If an item or a service is busy, more calls would only make it busier. */
export function canBlameOneEvent(error: unknown): boolean {
  // These decide an event's next try, whatever their cause is. So they may only count for an event that ran alone.
  if (isPermanent(error) || isRetryLater(error)) return true
  if (isOutboxError(error, 'CONFLICT') || isRetryable(error) || mayHaveCommitted(error)) return false
  const { name, $metadata: call } = Object(error)
  const hasNoAnswer = call?.httpStatusCode === undefined && call?.attempts > 1
  return !(
    THROTTLED.test(String(name)) ||
    call?.httpStatusCode === 429 ||
    call?.httpStatusCode >= 500 ||
    hasNoAnswer
  )
}
