// How every command finds consumers: through the bus, and through the outbox's stack.

import { CliError, isDenied } from '../../errors.js'
import type { ConsumerOptions } from '../../options.js'
import { shellWord } from '../../text.js'
import { queueUrl } from '../aws/queues.js'
import { type Consumer, whyUnseen } from './consumer.js'
import { type ConsumerQueue, describeQueue, queueName } from './consumer-queue.js'
import type { Deployment } from './deployment.js'
import { isQueueOf, readBusRules } from './listeners.js'
import { type ConsumerRoute, type FoundConsumers, subscribedRoutes } from './routes.js'
import { queueInStack, unconnectedRoutes } from './stack-consumers.js'

export interface FoundRoute extends ConsumerRoute {
  /**
   * - `subscribed`: its own rule or subscriber takes the outbox's source.
   * - `shared`: it is another source's consumer, and one of the user's rules also sends it this source's events.
   * - `unconnected`: only the outbox's stack knows it, because its rule is gone or is on another bus.
   */
  readonly link: 'subscribed' | 'shared' | 'unconnected'
  /** Its `patterns`, and those of the user's rules that send it this source's events. */
  readonly allPatterns: readonly unknown[]
}

/**
 * The outbox's consumers in this account.
 *
 * @throws CliError when the bus is not known, the SDK's error when its rules or subscribers cannot be listed
 */
export async function findConsumers(deployment: Deployment): Promise<FoundConsumers<FoundRoute>> {
  const { routes: subscribed, unread: unreadOnBus } = await subscribedRoutes(deployment)
  const unread = [...unreadOnBus]
  const rules = await readBusRules(deployment, ({ getsOurEvents }) => getsOurEvents)
  // A shared bus can have many, so these are read only if something is left to explain.
  const ofAnySource = async (): Promise<readonly ConsumerRoute[]> =>
    (await subscribedRoutes(deployment, null)).routes

  const otherQueues = rules
    .flatMap(({ targets = [] }) => targets.map(({ Arn }) => Arn))
    .filter((arn) => arn?.split(':')[2] === 'sqs' && !isQueueOf(subscribed, arn))
  const shared =
    otherQueues.length === 0
      ? []
      : (await ofAnySource()).filter(({ queueArn }) => otherQueues.includes(queueArn))

  const has = (routes: readonly ConsumerRoute[], queue: string): boolean =>
    routes.some(({ undeliveredArns }) => undeliveredArns.map(queueName).includes(queue))
  const inStack = await unconnectedRoutes(
    deployment,
    async (queue) => has(subscribed, queue) || has(await ofAnySource(), queue),
  ).catch((error: unknown) => {
    unread.push({ name: `stack ${deployment.outbox.stack}`, error })
    return []
  })
  const unconnected = inStack.filter(
    ({ name, queueArn }) =>
      !isQueueOf([...subscribed, ...shared], queueArn) && !unread.some((one) => one.name === name),
  )

  const linked = (link: FoundRoute['link'], routes: readonly ConsumerRoute[]): FoundRoute[] =>
    routes.map((route) => {
      const filling = rules.filter(({ targets = [] }) => targets.some(({ Arn }) => Arn === route.queueArn))
      return { ...route, link, allPatterns: [...route.patterns, ...filling.map(({ pattern }) => pattern)] }
    })
  return {
    routes: [
      ...linked('subscribed', subscribed),
      ...linked('shared', shared),
      ...linked('unconnected', unconnected),
    ],
    unread,
  }
}

/**
 * The outbox's consumer with this name. Being in the outbox's stack is not enough, because another outbox's can be there
 * too. With `--consumer-stack`, it asks only that stack.
 *
 * @throws CliError when there is no such consumer, or there are several
 * @throws the SDK's error
 */
export async function namedConsumer(
  deployment: Deployment,
  name: string,
  options: ConsumerOptions,
): Promise<Consumer> {
  const { consumerStack, toQueue } = options
  const queueArn =
    consumerStack === undefined
      ? await queueOfRoute(deployment, name, options)
      : await queueInStack(deployment, consumerStack, name, toQueue)
  return deployment.consumer({ name, queueArn })
}

/**
 * The queue of the consumer with this name, for a command that only sends to it. It asks the outbox's stack before
 * the bus, because a role that may replay need not be able to read the bus.
 *
 * @returns also the stack, if that is where it was found
 * @throws CliError when there is no such consumer, or there are several
 * @throws the SDK's error
 */
export async function namedQueue(
  deployment: Deployment,
  name: string,
  options: ConsumerOptions,
): Promise<{ readonly queue: ConsumerQueue; readonly stack?: string }> {
  const { clients, outbox } = deployment
  const { consumerStack, toQueue } = options
  const inStack = async (stack: string): Promise<Located> => ({
    arn: await queueInStack(deployment, stack, name, toQueue),
    stack,
  })
  const onBus = async (): Promise<Located> => ({
    arn: await queueOfRoute(deployment, name, options, toQueue),
  })
  const locate = (): Promise<Located> => {
    if (consumerStack !== undefined) return inStack(consumerStack)
    return outbox.stack === undefined ? onBus() : orElse(inStack(outbox.stack), onBus)
  }
  const { arn, stack } = await locate()
  return { queue: await describeQueue(clients, await queueUrl(clients, arn)), stack }
}

interface Located {
  readonly arn: string
  readonly stack?: string
}

/** The bus has the name, but not for exactly one consumer that can be read. Looking elsewhere would be a guess. */
class UnclearName extends CliError {}

/** If neither search finds it, the user gets the first one's advice. */
async function orElse<T>(first: Promise<T>, second: () => Promise<T>): Promise<T> {
  const isMiss = (error: unknown): boolean => error instanceof CliError && !(error instanceof UnclearName)
  try {
    return await first
  } catch (error) {
    if (!isMiss(error)) throw error
    const found = await second().catch((other: unknown): undefined => {
      if (!isMiss(other) && !isDenied(other)) throw other
    })
    if (found === undefined) throw error
    return found
  }
}

/** A consumer that subscribes to the outbox's source comes before any other with its name. */
async function queueOfRoute(
  deployment: Deployment,
  name: string,
  options: ConsumerOptions,
  queue?: string,
): Promise<string> {
  const isWanted = (one: ConsumerRoute): boolean =>
    one.name === name && (queue === undefined || queueName(queue) === queueName(one.queueArn))
  const subscribed = await subscribedRoutes(deployment)
  const { routes, unread }: FoundConsumers = subscribed.routes.some(isWanted)
    ? subscribed
    : await findConsumers(deployment)
  const [route, other] = routes.filter(isWanted)
  const namesake = unread.find((one) => one.name === name)
  if (route !== undefined && (other ?? namesake) !== undefined)
    throw new UnclearName(`Several consumers are named ${name}: choose one with --consumer-stack <name>`)
  if (route !== undefined) return route.queueArn
  if (namesake !== undefined)
    throw new UnclearName(`Cannot read the consumer ${name}: ${whyUnseen(namesake.error, options)}`)
  const names = [...new Set(routes.map((one) => one.name))].join(', ') || 'none'
  const [first] = unread
  throw new CliError(
    `Found no consumer ${shellWord(name)}${queue === undefined ? '' : ` with the queue ${queue}`} on the bus of ${deployment.outbox.name}. Found: ${names}. ` +
      (first === undefined
        ? 'If it listens to another bus, use --consumer-stack <name>'
        : `Cannot read ${unread.map((one) => one.name).join(', ')}: ${whyUnseen(first.error, options)}`),
  )
}
