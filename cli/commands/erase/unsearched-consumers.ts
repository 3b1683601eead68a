// The consumers on the bus that no known source leads to. An erasure only counts the messages there. Reading a
// dead-letter queue hides the messages for a while, which could fail another service's commands.

import { mapConcurrently } from '../../../lib/util/collections.js'
import { ignoreDenials } from '../denied-reads.js'
import { type ReadConsumer, readConsumers } from '../shared/consumers/consumer-status.js'
import { queueName } from '../shared/deployment/consumer-queue.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import type { FoundConsumers } from '../shared/deployment/routes.js'
import { listPatternSources } from '../shared/deployment/sources.js'
import { findConsumerStack } from './consumer-flags.js'
import type { Context } from './erasure.js'
import type { Gap } from './finding.js'

export async function countUnsearched(
  { options }: Context,
  deployment: Deployment,
  found: FoundConsumers,
): Promise<Gap[]> {
  const describe = async ({ status, consumer }: ReadConsumer): Promise<Gap> => {
    const { queue, dead, undelivered } = status
    const route = found.routes.find(({ queueArn }) => queueName(queueArn) === queue)
    const stack = consumer && (dead || undelivered) ? await findConsumerStack(deployment, consumer) : null
    const sources = (route && listPatternSources(route.patterns)) ?? null
    return { kind: 'notSearched', consumer: { ...status, stack, sources } }
  }
  const read = await ignoreDenials(() => readConsumers(deployment, found, options))
  // One at a time, because CloudFormation throttles early.
  return mapConcurrently(read, describe, { concurrency: 1 })
}
