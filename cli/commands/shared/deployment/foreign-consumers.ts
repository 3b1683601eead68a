// A foreign consumer is in the stack that the user named, but gets no events from an outbox there. It consumes another
// service's events, so the command has no rows for it. In a stack without an outbox, every consumer is foreign.

import { systemClock } from '../../../../lib/util/clock.js'
import { ignoreDenials } from '../../denied-reads.js'
import type { ConsumerOptions } from '../../options.js'
import type { Consumer } from './consumer.js'
import { isSameQueue } from './consumer-queue.js'
import {
  describeRoutes,
  findConsumersInStack,
  listMappingIds,
  readDeployedRoute,
  type StackRoute,
} from './consumers-in-stack.js'
import type { Account, Deployment, Scope } from './deployment.js'
import { type ConsumerSearch, findConsumers, NoSuchConsumer, namedConsumer } from './find-consumers.js'
import { findQueueInStack } from './queue-readers.js'
import type { FoundConsumers } from './routes.js'
import { type ConsumerConstruct, listConsumerConstructs } from './stack-constructs.js'
import type { PageLimit } from './stack-history.js'
import type { StackOptions } from './stacks-to-search.js'
import { hasRoute } from './unconnected-consumers.js'

/**
 * The consumers in the outbox's stack that the search did not count as the outbox's. A consumer inside another outbox's
 * construct is left to that outbox. Never throws, and makes no call if there are none.
 */
export function findForeignConsumers(
  deployment: Deployment,
  search: ConsumerSearch,
  options: StackOptions,
  pageLimit: PageLimit = { stateAt: systemClock.now() },
): Promise<FoundConsumers<StackRoute>> {
  const { outbox } = deployment
  const ownQueues = search.constructs.flatMap(({ undeliveredQueueNames }) => undeliveredQueueNames)
  const isForeign = (construct: ConsumerConstruct): boolean =>
    construct.parent !== 'another outbox' &&
    !hasRoute(search, construct) &&
    !construct.undeliveredQueueNames.some((queue) => ownQueues.includes(queue))
  const listed = search.stacks
    .filter(({ name }) => name === outbox.stack || name === options.stack)
    .flatMap(({ contents }) => contents)
    .flatMap((stack) =>
      listConsumerConstructs(stack, outbox)
        .filter(isForeign)
        .map(({ parts }) => ({ ...parts, stack, historyOptions: { now: systemClock.now(), pageLimit } })),
    )
  return describeRoutes(deployment, listed)
}

/**
 * The outbox's consumer with this name, or else the foreign one.
 *
 * @throws CliError when there is no such consumer, or there are several
 * @throws the SDK's error
 */
export async function findOwnOrForeign(
  scope: Scope,
  name: string,
  options: ConsumerOptions,
): Promise<Consumer> {
  if (scope.outbox === undefined)
    return findInStack(scope, options.consumerStack ?? scope.stackName, name, options)
  try {
    return await namedConsumer(scope, name, options)
  } catch (error) {
    if (!(error instanceof NoSuchConsumer)) throw error
    const { routes } = await ignoreDenials(async () =>
      findForeignConsumers(scope, await findConsumers(scope, options), options),
    )
    const [route, other] = routes.filter((one) => one.name === name)
    if (route === undefined || other !== undefined) throw error
    return { ...(await scope.consumer(route)), foreignStack: route.listed.stack.name }
  }
}

async function findInStack(
  scope: Scope,
  stack: string,
  name: string,
  { toQueue }: ConsumerOptions,
): Promise<Consumer> {
  const queueArn = await findQueueInStack(scope, stack, name, toQueue)
  const mappingIds = await listMappingIds(scope, stack)
  return { ...(await scope.consumer({ name, queueArn, mappingIds })), foreignStack: stack }
}

/** The ARN of a consumer's custom bus, if it has no rule and its stack's events show that bus. @throws the SDK's error */
export async function findCustomBus(
  account: Account,
  stack: string,
  { queueUrl }: Consumer,
): Promise<string | undefined> {
  const { routes } = await findConsumersInStack(account, stack)
  const listed = routes.find(({ queueArn }) => isSameQueue(queueArn, queueUrl))?.listed
  return listed === undefined || listed.rule !== undefined
    ? undefined
    : (await readDeployedRoute(account, listed))?.bus
}
