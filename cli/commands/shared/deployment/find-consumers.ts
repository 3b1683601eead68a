// The search for consumers that every command uses. The bus leads to each consumer whose rule or subscriber works,
// whatever its stack. For the others, `stacks-to-search.ts` finds the stacks that can have one, and
// `unconnected-consumers.ts` decides which of their consumers are this outbox's.

import { systemClock } from '../../../../lib/util/clock.js'
import { ignoreDenials } from '../../denied-reads.js'
import { CliError, isDenied } from '../../errors.js'
import type { ConsumerOptions } from '../../options.js'
import { shellWord } from '../../text.js'
import { outboxBuses } from '../aws/outbox-buses.js'
import { queueUrl } from '../aws/queues.js'
import { type Consumer, explainReadError } from './consumer.js'
import { type ConsumerQueue, describeQueue, isSameQueue, queueName } from './consumer-queue.js'
import type { Deployment } from './deployment.js'
import { type BusRule, hasQueue, listAllPatterns, readBusRules } from './listeners.js'
import { findQueueInStack } from './queue-readers.js'
import { type ConsumerRoute, type FoundConsumers, findSubscribedRoutes } from './routes.js'
import { type ConsumerConstruct, listConsumerConstructs } from './stack-constructs.js'
import type { PageLimit } from './stack-history.js'
import {
  type ConsumerStacks,
  findStacksToSearch,
  type StackOptions,
  type Unsearched,
} from './stacks-to-search.js'
import { findUnconnected } from './unconnected-consumers.js'

export interface FoundRoute extends ConsumerRoute {
  /**
   * - `subscribed`: its own rule or subscriber takes the outbox's source.
   * - `shared`: it is another source's consumer, and one of the user's rules also sends it this source's events.
   * - `unconnected`: only its stack leads to the consumer, because its rule is gone, edited or on another bus.
   */
  readonly link: 'subscribed' | 'shared' | 'unconnected'
  /** Its `patterns`, and those of the user's rules that send it this source's events. */
  readonly allPatterns: readonly unknown[]
}

/** `unread` has consumers that are known to exist. `unsearched` has places that may or may not have more. */
export interface ConsumerSearch extends FoundConsumers<FoundRoute>, ConsumerStacks {
  /** The outbox's consumers, as the searched stacks list them. */
  readonly constructs: readonly ConsumerConstruct[]
}

/**
 * The outbox's consumers in this account.
 *
 * @param options more stacks to search
 * @param pageLimit how far to read a stack's events, to learn which outbox a consumer without a rule belongs to
 * @throws CliError when the bus is not known, the SDK's error when its rules or subscribers cannot be listed
 */
export async function findConsumers(
  deployment: Deployment,
  options: StackOptions = {},
  pageLimit: PageLimit = 'glance',
): Promise<ConsumerSearch> {
  const { outbox } = deployment
  const { routes: subscribed, unread } = await findSubscribedRoutes(deployment)
  const rules = await readBusRules(deployment, ({ getsOurEvents }) => getsOurEvents)
  const shared = await findSharedConsumers(deployment, rules, subscribed)
  const connected = [...subscribed, ...shared]

  // During a migration, a consumer that has only one route may have lost the other.
  const busCount = outboxBuses(outbox).migration === undefined ? 1 : 2
  const intact = [...subscribed.filter(({ patterns }) => patterns.length >= busCount), ...shared]
  const { stacks, unsearched } = await findStacksToSearch(
    deployment,
    intact.map(({ queueArn }) => queueName(queueArn)),
    options,
  )
  const inStacks = await findUnconnected(
    deployment,
    stacks,
    { routes: connected, unread },
    { now: systemClock.now(), pageLimit },
  )
  const unconnected = inStacks.routes.filter(({ queueArn }) => !hasQueue(connected, queueArn))

  // Every grant can list the outbox's own stack, so a call that fails there makes the result incomplete.
  const failures = [...unsearched, ...inStacks.unsearched]
  const ownFailures = failures.filter(
    ({ stack, error }) => stack === outbox.stack && !(error instanceof CliError),
  )
  return {
    routes: [
      ...linkRoutes('subscribed', subscribed, rules),
      ...linkRoutes('shared', shared, rules),
      ...linkRoutes('unconnected', unconnected, rules),
    ],
    unread: [...unread, ...ownFailures.map(({ place, error }) => ({ name: place, error }))],
    stacks,
    constructs: inStacks.constructs,
    unsearched: failures.filter((failure) => !ownFailures.includes(failure)),
  }
}

/** Like `findConsumers`, but reads further, and reports a consumer that may still be another outbox's as `unsearched`. */
export async function findProvenConsumers(
  deployment: Deployment,
  options: StackOptions,
  pageLimit: PageLimit = { stateAt: systemClock.now() },
): Promise<ConsumerSearch> {
  const found = await findConsumers(deployment, options, pageLimit)
  const presumed = found.routes.flatMap(({ name, presumedInStack: stack }): Unsearched[] => {
    const why = `${name} has lost its rule or subscriber, and the stack events that could be read do not show its outbox: see docs/operations.md#reconnect-a-consumer`
    return stack === undefined ? [] : [{ place: `stack ${stack}`, stack, error: new CliError(why) }]
  })
  return { ...withoutPresumed(found), unsearched: [...found.unsearched, ...presumed] }
}

export function withoutPresumed(found: ConsumerSearch): ConsumerSearch {
  return { ...found, routes: found.routes.filter(({ presumedInStack }) => presumedInStack === undefined) }
}

async function findSharedConsumers(
  deployment: Deployment,
  rules: readonly BusRule[],
  subscribed: readonly ConsumerRoute[],
): Promise<ConsumerRoute[]> {
  const otherQueues = rules
    .flatMap(({ targets = [] }) => targets.map(({ Arn }) => Arn))
    .filter((arn) => arn?.split(':')[2] === 'sqs' && !hasQueue(subscribed, arn))
  // A shared bus can have many consumers of other sources, so they are read only if a queue is unexplained.
  if (otherQueues.length === 0) return []
  const { routes } = await findSubscribedRoutes(deployment, null)
  return routes.filter(({ queueArn }) => otherQueues.includes(queueArn))
}

function linkRoutes(
  link: FoundRoute['link'],
  routes: readonly ConsumerRoute[],
  rules: readonly BusRule[],
): FoundRoute[] {
  return routes.map((route) => ({ ...route, link, allPatterns: listAllPatterns(route, rules) }))
}

export interface NotSearched {
  /** For example `consumers without a rule in stack Mailing`. */
  readonly place: string
  readonly why: string
}

/** @param stackGrant the grant that lets the command list a consumer's stack */
export function explainUnsearched(
  { place, stack, error }: Unsearched,
  options: ConsumerOptions,
  stackGrant?: string,
): NotSearched {
  return {
    place: `consumers without a rule in ${place}`,
    why: explainReadError(error, options, stack === undefined ? 'outbox.grantOperate' : stackGrant),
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
      ? await findQueueByRoute(deployment, name, options)
      : await findQueueInStack(deployment, consumerStack, name, toQueue)
  return deployment.consumer({ name, queueArn })
}

/**
 * The queue of the consumer with this name, for a command that only sends to it. Unlike `namedConsumer`, it also
 * asks the outbox's stack, because a role that may replay need not be able to read the bus.
 *
 * @returns also the stack, if that is where it was found
 * @throws CliError when there is no such consumer, or there are several
 * @throws the SDK's error
 */
export async function namedQueue(
  deployment: Deployment,
  name: string,
  options: ConsumerOptions,
): Promise<Located & { readonly queue: ConsumerQueue }> {
  const { clients, outbox } = deployment
  const { consumerStack, toQueue } = options
  const inStack = async (stack: string): Promise<Required<Located>> => ({
    arn: await findQueueInStack(deployment, stack, name, toQueue),
    stack,
  })
  const onBus = async (): Promise<Located> => ({
    arn: await findQueueByRoute(deployment, name, options, toQueue),
  })
  const locate = (): Promise<Located> => {
    if (consumerStack !== undefined) return inStack(consumerStack)
    if (outbox.stack === undefined) return onBus()
    const beside = inStack(outbox.stack)
    // A queue's URL leaves no doubt about the consumer.
    return orElse(
      toQueue === undefined ? beside.then((one) => chooseOwn(deployment, name, options, one)) : beside,
      onBus,
    )
  }
  const { arn, stack } = await locate()
  return { queue: await describeQueue(clients, await queueUrl(clients, arn)), arn, stack }
}

interface Located {
  readonly arn: string
  readonly stack?: string
}

/**
 * A consumer in the outbox's stack can be another outbox's, so the bus decides. If the bus does not lead to the name, or
 * cannot be read, the consumer must be inside the outbox's construct.
 *
 * @param beside the consumer with this name in the outbox's stack
 */
async function chooseOwn(
  deployment: Deployment,
  name: string,
  options: ConsumerOptions,
  beside: Required<Located>,
): Promise<Located> {
  const arn = await findQueueByRoute(deployment, name, options).catch((error: unknown): undefined => {
    if (error instanceof SeveralConsumers || !(error instanceof CliError || isDenied(error))) throw error
  })
  if (arn !== undefined && isSameQueue(arn, beside.arn)) return beside
  if (await isInsideOutbox(deployment, beside)) {
    if (arn !== undefined) throw new SeveralConsumers(name)
    return beside
  }
  if (arn !== undefined) return { arn }
  throw new UnclearName(
    `Found no rule or subscriber that sends this outbox's events to the consumer ${name}, so it may be another outbox's. ` +
      `If its events come from another service, pass the publisher's stack as --stack. If you mean it, use --consumer-stack ${shellWord(beside.stack)}`,
  )
}

async function isInsideOutbox(deployment: Deployment, { arn, stack }: Required<Located>): Promise<boolean> {
  const contents = await deployment.stack(stack)
  const queue = contents.resources.find(
    ({ ResourceType, PhysicalResourceId = '' }) =>
      ResourceType === 'AWS::SQS::Queue' && isSameQueue(PhysicalResourceId, arn),
  )
  return listConsumerConstructs(contents, deployment.outbox).some(
    ({ prefix, parent }) => parent === 'this outbox' && queue?.LogicalResourceId?.startsWith(prefix),
  )
}

/** None of the outbox's consumers has the name. */
export class NoSuchConsumer extends CliError {}

/** The bus has the name, but not for exactly one consumer that can be read. Looking elsewhere would be a guess. */
class UnclearName extends CliError {}

class SeveralConsumers extends UnclearName {
  constructor(name: string) {
    super(`Several consumers are named ${name}: choose one with --consumer-stack <name>`)
  }
}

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

/** A consumer that subscribes to the outbox's source comes before any other with its name. The role need not read the rest. */
async function findQueueByRoute(
  deployment: Deployment,
  name: string,
  options: ConsumerOptions,
  queue?: string,
): Promise<string> {
  const isWanted = (one: ConsumerRoute): boolean =>
    one.name === name && (queue === undefined || isSameQueue(queue, one.queueArn))
  const subscribed = await ignoreDenials(() => findSubscribedRoutes(deployment))
  const { routes, unread }: FoundConsumers = subscribed.routes.some(isWanted)
    ? subscribed
    : await ignoreDenials(() => findConsumers(deployment, options))
  const [route, other] = routes.filter(isWanted)
  const namesake = unread.find((one) => one.name === name)
  if (route !== undefined && (other ?? namesake) !== undefined) throw new SeveralConsumers(name)
  if (route?.presumedInStack !== undefined)
    throw new UnclearName(
      `The consumer ${name} has lost its rule or subscriber, and may be another outbox's. If you mean it, use --consumer-stack ${shellWord(route.presumedInStack)}`,
    )
  if (route !== undefined) return route.queueArn
  if (namesake !== undefined)
    throw new UnclearName(`Cannot read the consumer ${name}: ${explainReadError(namesake.error, options)}`)
  const names = [...new Set(routes.map((one) => one.name))].join(', ') || 'none'
  const [first] = unread
  throw new NoSuchConsumer(
    `Found no consumer ${shellWord(name)}${queue === undefined ? '' : ` with the queue ${queue}`} on the bus of ${deployment.outbox.name}. Found: ${names}. ` +
      (first === undefined
        ? 'If it listens to another bus or source, use --consumer-stack <name>'
        : `Cannot read ${unread.map((one) => one.name).join(', ')}: ${explainReadError(first.error, options)}`),
  )
}
