// A consumer's subscription does not show every inbox that it had. For example, a deployment can create the consumer
// and be rolled back after the consumer has sent some mails. So a replay asks the former inboxes themselves.

import type { Feedback } from '../operation.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import type { Subscription } from '../shared/deployment/expected-delivery.js'
import { repeatsFor } from '../shared/outcomes/repeats.js'
import type { Candidate } from './candidate.js'

/** Returns the events that a former inbox has recorded, or may have. @throws the SDK's error */
export type FindFormerlyHandled = (events: readonly Candidate[]) => Promise<Candidate[]>

/**
 * Undefined with `effects: 'transaction'`, because a new inbox is how you rebuild a view.
 *
 * @param since the start of the replay's range, in milliseconds since the epoch
 * @throws the SDK's error
 */
export async function openFormerInboxes(
  deployment: Deployment,
  { subscription, consumer }: { readonly subscription: Subscription; readonly consumer: Consumer },
  since: number,
  feedback: Feedback,
): Promise<FindFormerlyHandled | undefined> {
  if (consumer.effects === 'transaction') return undefined
  let isAnyUnreadable = false
  const onUnreadable = (): void => {
    isAnyUnreadable = true
  }
  const options = { consumerStack: subscription.stack }
  const findRepeats = await repeatsFor({ deployment, options, since, onUnreadable }, consumer, feedback)
  return async (events) => {
    const repeats = await findRepeats(events.map(({ eventId }) => eventId))
    return events.filter(
      ({ eventId, publishedAt }) =>
        repeats.has(eventId) || (isAnyUnreadable && isInFailedDeployment(subscription, publishedAt)),
    )
  }
}

/** Whether the consumer's function was part of a deployment at this time that was rolled back, before today's inbox. */
function isInFailedDeployment({ functionDeployments, sameInboxSince }: Subscription, at: number): boolean {
  return functionDeployments.some(
    ({ status = '', startedAt, endedAt = at }) =>
      status.includes('ROLLBACK') && startedAt <= at && at <= Math.min(endedAt, sameInboxSince),
  )
}
