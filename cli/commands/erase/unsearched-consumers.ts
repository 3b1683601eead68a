// The consumers on the bus that no known source leads to. An erasure only counts their messages. Reading a dead-letter queue
// hides its messages for a while, which could fail another service's commands.

import { mapConcurrently } from '../../../lib/util/collections.js'
import { aggregateWord, outboxCommand } from '../printed-command.js'
import { type ConsumerStatus, type ReadConsumer, readConsumers } from '../shared/consumers/consumer-status.js'
import { queueName } from '../shared/deployment/consumer-queue.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import type { FoundConsumers } from '../shared/deployment/routes.js'
import { listPatternSources } from '../shared/deployment/sources.js'
import { findConsumerStack, formatConsumerFlags } from './consumer-flags.js'
import type { Erasure } from './place.js'

/** The counts are of all aggregates. Null means unknown. */
export interface UnsearchedConsumer extends ConsumerStatus {
  /** Looked up only if the consumer has dead letters or undelivered events. */
  readonly stack: string | null
  readonly sources: readonly string[] | null
  /** Lists the aggregate's dead letters there. Null unless the consumer is known to have dead letters. */
  readonly command: string | null
}

/** Never throws. */
export async function countUnsearched(
  { aggregate, options }: Erasure,
  deployment: Deployment,
  found: FoundConsumers,
): Promise<UnsearchedConsumer[]> {
  const describe = async ({ status, consumer }: ReadConsumer): Promise<UnsearchedConsumer> => {
    const { name, queue, dead, undelivered } = status
    const route = found.routes.find(({ queueArn }) => queueName(queueArn) === queue)
    const stack = consumer && (dead || undelivered) ? await findConsumerStack(deployment, consumer) : null
    const list = `list --status dead --aggregate ${aggregateWord(aggregate)} ${formatConsumerFlags(name, stack)}`
    return {
      ...status,
      stack,
      sources: (route && listPatternSources(route.patterns)) ?? null,
      command: dead ? outboxCommand(list) : null,
    }
  }
  // One at a time, because CloudFormation throttles early.
  return mapConcurrently(await readConsumers(deployment, found, options), describe, { concurrency: 1 })
}
