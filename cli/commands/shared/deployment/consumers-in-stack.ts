// Reads the consumers that a stack deploys, whichever bus and sources they listen to. This needs no outbox, and no
// permission beyond a consumer's own grants.

import { PART } from '../../../../lib/deployed-names.js'
import { systemClock } from '../../../../lib/util/clock.js'
import { CliError, goOnIfDenied } from '../../errors.js'
import type { StackContents } from '../aws/stack-contents.js'
import { queueName } from './consumer-queue.js'
import type { DeployedRoute } from './deployed-route.js'
import type { Account } from './deployment.js'
import { findQueueReaders, MAPPING } from './queue-readers.js'
import type { ConsumerRoute, FoundConsumers } from './routes.js'
import { type ConsumerParts, isPart, listConsumerParts } from './stack-constructs.js'
import type { HistoryOptions } from './stack-history.js'

export interface ListedConsumer extends ConsumerParts {
  readonly stack: StackContents
  /** How far to search the stack's events for the consumer's route. */
  readonly historyOptions: HistoryOptions
}

export interface StackRoute extends ConsumerRoute {
  readonly listed: ListedConsumer
}

/** A stack and its nested stacks. @throws the SDK's error */
async function listStackTree(account: Account, name: string): Promise<StackContents[]> {
  const root = await account.stack(name)
  return [root, ...(await root.nested()).stacks]
}

/** They let a role read a consumer without listing mappings. @throws the SDK's error */
export async function listMappingIds(account: Account, stack: string): Promise<string[]> {
  return (await listStackTree(account, stack)).flatMap((one) => one.physicalIds(MAPPING))
}

/** Every consumer in a stack and its nested stacks. @throws the SDK's error when the stack cannot be listed */
export async function findConsumersInStack(
  account: Account,
  name: string,
): Promise<FoundConsumers<StackRoute>> {
  const now = systemClock.now()
  const historyOptions = { now, pageLimit: { stateAt: now } }
  const stacks = await listStackTree(account, name)
  return describeRoutes(
    account,
    stacks.flatMap((stack) => listConsumerParts(stack).map((parts) => ({ ...parts, stack, historyOptions }))),
  )
}

/** Never throws. A consumer that cannot be read goes by the prefix of its logical IDs. */
export async function describeRoutes(
  account: Account,
  consumers: readonly ListedConsumer[],
): Promise<FoundConsumers<StackRoute>> {
  const routes: StackRoute[] = []
  const unread: { name: string; error: unknown }[] = []
  for (const listed of consumers) {
    const { stack, prefix } = listed
    const ownIds = stack.physicalIds(MAPPING, isPart(prefix, PART.mapping))
    const mappingIds = ownIds.length > 0 ? ownIds : stack.physicalIds(MAPPING)
    await describeRoute(account, listed).then(
      (route) => routes.push({ ...route, mappingIds, listed }),
      (error: unknown) => unread.push({ name: prefix, error }),
    )
  }
  return { routes: routes.sort((a, b) => a.name.localeCompare(b.name)), unread }
}

/** The mapping leads to the consumer's name and queue. If the mapping is gone or is the app's own, the deployed route does. */
export async function describeRoute(account: Account, consumer: ListedConsumer): Promise<ConsumerRoute> {
  const { stack, prefix, undeliveredQueueNames } = consumer
  const [reader] = await findQueueReaders(account.clients, stack, isPart(prefix, PART.mapping))
  const deployed = reader === undefined ? await readDeployedRoute(account, consumer) : undefined
  const name = reader?.consumer ?? deployed?.consumer
  const queueArn = reader?.queueArns[0] ?? deployed?.targets[0]?.arn
  if (name === undefined || queueArn === undefined)
    throw new CliError(
      `found no route to the consumer ${prefix}, and its mapping is gone or cannot be read: see docs/operations.md#reconnect-a-consumer`,
    )
  const undeliveredArns = undeliveredQueueNames.map((queue) => queueArn.replace(/[^:]+$/, queue))
  return { name, queueArn, undeliveredArns, patterns: [undefined] }
}

/**
 * Undefined if the route was last deployed beyond the page limit, or the role may not read the stack's events.
 *
 * @param onBus chooses between the two routes of a migration
 */
export async function readDeployedRoute(
  account: Account,
  { stack, undeliveredQueueNames, historyOptions }: ListedConsumer,
  onBus?: string,
): Promise<DeployedRoute | undefined> {
  const history = await account.history(stack.name, historyOptions).catch(goOnIfDenied)
  return history?.changes
    .flatMap(({ route, status }) =>
      route?.consumer === undefined || status.startsWith('DELETE_') ? [] : route,
    )
    .filter(({ bus }) => bus === (onBus ?? bus))
    .find(({ targets }) => undeliveredQueueNames.includes(queueName(targets[0]?.undeliveredArn ?? '')))
}
