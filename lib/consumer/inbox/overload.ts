import { isRetryable } from '../../outbox/commit.js'
import { mayHaveCommitted } from '../../outbox/commit-attempts.js'

/**
 * The names of throttling errors: the SDK's, for any service that a handler calls, and the inbox's own. `isRetryable`
 * cannot share this list, because it matches the reason codes inside a cancelled transaction, which have other names.
 */
const THROTTLED =
  /^((Request)?Throttl(ed|ing)|ProvisionedThroughputExceeded|RequestLimitExceeded|SlowDown|UnprocessedKeys)(Exception)?$/

/** Whether an item or a service is throttled or down. */
export function isOverload(error: unknown): boolean {
  const { name, $metadata: call } = Object(error)
  const status = call?.httpStatusCode
  const isDown = status === undefined ? call?.attempts > 1 : status === 429 || status >= 500
  return isDown || THROTTLED.test(String(name)) || isRetryable(error) || mayHaveCommitted(error)
}
