// Decides which consumers are part of the outbox's app, without reading them. A consumer counts if one of the app's stacks
// has it, outside any other outbox's construct. If the role may not list a stack, the name of the consumer's undelivered
// queue shows whether it can be there.

import { generatedNamePrefix } from '../../../../lib/deployed-names.js'
import { queueName } from './consumer-queue.js'
import type { ConsumerStacks } from './consumer-stacks.js'
import type { Deployment } from './deployment.js'
import type { ConsumerRoute } from './routes.js'
import { listConsumerConstructs } from './stack-constructs.js'
import { parseStackName } from './stack-history.js'

/** @throws the SDK's error */
export async function selectAppConsumers<Route extends ConsumerRoute>(
  { outbox }: Deployment,
  { stacks, unsearched }: ConsumerStacks,
  routes: readonly Route[],
): Promise<Route[]> {
  const listed = stacks.filter(({ relation }) => relation !== 'possible').flatMap(({ contents }) => contents)
  const constructs = listed.flatMap((stack) => listConsumerConstructs(stack, outbox))
  const nested = await Promise.all(listed.map((stack) => stack.nested()))
  const unreadStacks = [
    ...unsearched.flatMap(({ stack }) => stack ?? []).map(parseStackName),
    ...nested.flatMap(({ denied }) => denied),
  ]
  const isInApp = (queue: string): boolean => {
    const construct = constructs.find(({ undeliveredQueueNames }) => undeliveredQueueNames.includes(queue))
    if (construct !== undefined) return construct.parent !== 'another outbox'
    return unreadStacks.some((stack) => queue.startsWith(generatedNamePrefix(stack)))
  }
  return routes.filter(({ undeliveredArns }) => undeliveredArns.map(queueName).some(isInApp))
}
