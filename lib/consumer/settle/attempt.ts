import type { Clock } from '../../util/clock.js'
import type { About, ConsumerReport } from '../consumer-report.js'
import type { Invocation } from '../message/invocation.js'
import { type ReceivedMessage, receiptOf } from '../message/queue-record.js'
import { describeTry, type RetryState, type Try } from '../message/retry-schedule.js'
import type { ConsumedEvent } from '../message/subscription.js'

export interface Failure {
  /** `refused`: no handler can take the message. `notStarted`: there was too little time left, no turn, or no run of its own. */
  readonly kind: 'refused' | 'notStarted' | 'failed'
  readonly error: unknown
  readonly event?: ConsumedEvent
}

/** A message that `waits` must be listed in the response. A `dead` one must not, so that Lambda deletes it. */
export type Disposition = 'waits' | 'dead'

export interface Services {
  readonly report: ConsumerReport
  readonly clock: Clock
  readonly random: () => number
}

/** One delivery of one message. */
export interface Attempt {
  readonly received: ReceivedMessage
  readonly invocation: Invocation
  /** What the log says about the message. */
  readonly about: About
  readonly current: Try
  /** The stored retry state, if failures are counted there. Without `hold` or a rate limit, SQS's receive count is used instead. */
  readonly countedState?: RetryState
  /** Decided before the handler runs, so that the handler's `isLastTry` matches what a failure does. Only set with `retry`. */
  readonly isLastTry?: boolean
  /** Why the message must not run. */
  readonly problem?: Failure
}

export function createAttempt(received: ReceivedMessage, invocation: Invocation, now: number): Attempt {
  const { record, message } = received
  const current = describeTry(receiptOf(record, now))
  const { messageId, body } = record
  const about = { messageId, body, metadata: message?.metadata, attempt: current.attempt }
  return { received, invocation, about, current }
}
