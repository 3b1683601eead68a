import type { Clock } from '../../util/clock.js'
import type { About, ConsumerReport } from '../consumer-report.js'
import type { HeldCopies } from '../inbox/held-copies.js'
import type { ConsumerQueue } from '../message/consumer-queue.js'
import { deadLetterAttributes } from '../message/dead-letter.js'
import type { Invocation } from '../message/invocation.js'
import { type ReceivedMessage, receiptOf } from '../message/message.js'
import { type Tried, type Try, tryOf } from '../message/retry-schedule.js'
import type { ConsumedEvent } from '../message/subscription.js'

export interface Failure {
  /** `refused`: no handler can take the message. `notStarted`: there was too little time left. */
  readonly kind: 'refused' | 'notStarted' | 'failed'
  readonly error: unknown
  readonly event?: ConsumedEvent
}

/** A message that `waits` must be listed in the response. A `dead` one must not, so that Lambda deletes it. */
export type Fate = 'waits' | 'dead'

export interface Services {
  readonly report: ConsumerReport
  readonly clock: Clock
  readonly random: () => number
}

/** One delivery of one message. */
export interface Attempt {
  readonly received: ReceivedMessage
  readonly invocation: Invocation
  readonly about: About
  readonly current: Try
  /** Only set if failures are counted. Without `hold`, nearly every receive is a try. */
  readonly counted?: Tried
  /** Decided before the handler runs. */
  readonly isLastTry?: boolean
  /** Why the message must not run. */
  readonly problem?: Failure
}

export function attemptOf(received: ReceivedMessage, invocation: Invocation, now: number): Attempt {
  const { record, message } = received
  const current = tryOf(receiptOf(record, now))
  const { messageId, body } = record
  const about = { messageId, body, metadata: message?.metadata, attempt: current.attempt }
  return { received, invocation, about, current }
}

/** The two ways out for a message that was not handled. If a call fails, the message stays in its queue. */
export function exits(queue: ConsumerQueue, clock: Clock, copies: HeldCopies | undefined): Exits {
  return {
    async postpone({ received, invocation }, seconds, followers = []) {
      // Wait for every call, even if one fails. Lambda would freeze the others, and send them much later.
      const results = await invocation.beforeResponse((signal) =>
        Promise.allSettled([received, ...followers].map((one) => queue.postpone(one, seconds, signal))),
      )
      for (const result of results) if (result.status === 'rejected') throw result.reason
    },
    async deadLetter({ received, invocation, current: receipt, about: { metadata } }, reason, missing) {
      // This comes first, and must succeed. Otherwise the copy could run after an operator has dropped the dead letter.
      if (copies && metadata) await invocation.beforeResponse(() => copies.withdraw(metadata))
      const attributes = deadLetterAttributes({ reason, missing, metadata, receipt, now: clock.now() })
      await invocation.beforeResponse((signal) => queue.sendDeadLetter(received, attributes, signal))
    },
  }
}

export interface Exits {
  postpone(attempt: Attempt, seconds: number, followers?: readonly ReceivedMessage[]): Promise<void>
  deadLetter(attempt: Attempt, reason: string, missing?: readonly string[]): Promise<void>
}
