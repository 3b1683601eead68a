// Notices a replay on the consumer's own stack, although the consumer's events come from another service.
// A consumer on a bus to which the events are forwarded looks the same, so the warning says only what was checked.

import { isSameQueue } from '../shared/deployment/consumer-queue.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import { findConsumers } from '../shared/deployment/find-consumers.js'
import { type FoundConsumers, findSubscribedRoutes } from '../shared/deployment/routes.js'

interface Receiver {
  readonly name: string
  /** Empty if the consumer was found through the bus. */
  readonly stack: string
  readonly queueUrl: string
}

/** A warning if the consumer is surely not one of this outbox's. @throws CliError, the SDK's error */
export async function checkPublisher(
  deployment: Deployment,
  { name, stack, queueUrl }: Receiver,
  now: number,
): Promise<string | undefined> {
  const mayInclude = ({ routes, unread }: FoundConsumers): boolean =>
    unread.length > 0 || routes.some(({ queueArn }) => isSameQueue(queueArn, queueUrl))
  // The bus shows most consumers, which saves the search of their stacks.
  if (stack === '' || mayInclude(await findSubscribedRoutes(deployment))) return undefined
  const search = await findConsumers(deployment, { consumerStack: stack }, { stateAt: now })
  if (mayInclude(search) || search.unsearched.some((place) => place.stack === stack)) return undefined
  return `${name} has no rule or subscriber for this outbox's sources on this outbox's bus`
}
