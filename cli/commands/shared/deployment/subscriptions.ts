// Reads each consumer's subscription from the events of its stack. The live rule would hide a manual change.

import { consumerIn } from '../../../../lib/deployed-names.js'
import { parseJson } from '../../../../lib/util/json.js'
import { CliError, deniedAction, errorLine, isDenied } from '../../errors.js'
import { shellWord } from '../../text.js'
import { busName, outboxBuses } from '../aws/outbox-buses.js'
import { matchPatterns } from '../aws/pattern-match.js'
import type { ConsumerAddress } from './consumer.js'
import { queueName } from './consumer-queue.js'
import { isSamePattern, withTypesOf } from './deployed-route.js'
import type { Deployment } from './deployment.js'
import type { Subscription } from './expected-delivery.js'
import { findConsumers } from './find-consumers.js'
import { namedStacks, unfoundStacks } from './named-stacks.js'
import { asRulePattern, type FoundConsumers, subscribersOnBus } from './routes.js'
import { isNoStack, plainId, StackHistories } from './stack-histories.js'
import { nameOf, type Reach, type StackHistory } from './stack-history.js'
import {
  deployedConsumers,
  listensToOutbox,
  subscriptionOf,
  type Timeline,
  timelineOf,
} from './subscription-periods.js'

interface SubscriptionSearch {
  readonly now: number
  /** The start of the range that matters. Milliseconds since the epoch. */
  readonly since: number
  /** @default - all of the outbox's consumers */
  readonly consumer?: string
  /** Another stack to search. With `consumer`, it must be there. */
  readonly consumerStack?: string
  /** A rule that has never changed is only in the stack's oldest events. @default 'all' */
  readonly reach?: Reach['reach']
}

export interface FoundSubscriptions {
  /** Sorted by name. */
  readonly subscriptions: readonly Subscription[]
  /** The consumers whose history could not be read. */
  readonly unread: readonly { readonly name: string; readonly error: CliError }[]
  /** The rules and subscribers whose live pattern is not the deployed one. */
  readonly edited: readonly {
    readonly id: string
    readonly stack: string
    readonly consumer: ConsumerAddress
  }[]
  /** The stacks that were read. A consumer of another app is not found if it has lost its rule, and has no alarms. */
  readonly stacks: readonly string[]
  /** How many of the app's stacks with a consumer the outbox had no room to name, and nothing else led to. */
  readonly unfoundStacks: number
}

/**
 * @throws CliError when the outbox's stack or the named one cannot be read, or `consumer` does not name exactly one
 * @throws the SDK's error
 */
export async function readSubscriptions(
  deployment: Deployment,
  { now, since, consumer, consumerStack, reach = 'all' }: SubscriptionSearch,
): Promise<FoundSubscriptions> {
  const { outbox } = deployment
  if (outbox.stack === undefined)
    throw new CliError(
      'Cannot tell what the consumers are subscribed to without their stack. Use --stack <name>',
    )
  const stacks = new StackHistories(deployment, { now, reach })
  for (const stack of [outbox.stack, consumerStack ?? outbox.stack])
    await stacks.read(stack).catch((error: unknown) => {
      throw unreadable(`stack ${stack}`, error)
    })
  const isChosen = ({ name }: { name?: string }): boolean => consumer === undefined || name === consumer
  const onlyIn = consumer === undefined ? undefined : consumerStack
  const live = await findConsumers(deployment)
  const routes = await liveRoutes(deployment, stacks)
  const errors = await readConsumerStacks(deployment, stacks, live, routes, isChosen)
  const isFound = consumer !== undefined && (onlyIn !== undefined || live.routes.some(isChosen))
  const unsearched = isFound
    ? []
    : [
        ...(await readNamedStacks(deployment, stacks)),
        ...(await followAlarms(deployment, stacks, live.routes)),
      ]

  const allRoutes = await liveRoutes(deployment, stacks)
  const histories = stacks.histories.map((history) => withLiveTypes(history, allRoutes))
  const timeline = timelineOf(histories, outbox)
  const deployed = deployedConsumers(timeline).filter((one) =>
    onlyIn === undefined
      ? listensToOutbox(timeline, one) || live.routes.some(({ queueArn }) => queueArn === one.queueArn)
      : stacks.isWithin(one.stack, nameOf(onlyIn)),
  )
  const subscriptions = deployed.filter(isChosen).flatMap((one) => {
    const undeployed = routes.filter(
      ({ id, queueArns }) => queueArns.includes(one.queueArn) && !stacks.has(id),
    )
    return (
      subscriptionOf(
        timeline,
        one,
        since,
        undeployed.map(({ pattern }) => pattern),
      ) ?? []
    )
  })
  const expected: readonly { name: string; queueArn?: string }[] =
    onlyIn === undefined ? [...deployed, ...live.routes, ...live.unread] : deployed
  const lacking = expected
    .filter(isChosen)
    .filter(
      ({ name, queueArn }) =>
        !subscriptions.some((one) => (queueArn ? one.queueArn === queueArn : one.name === name)),
    )
  const unread = namesOf(lacking).map((name) => ({ name, error: unreadable(name, errors.get(name)) }))
  if (consumer !== undefined) assertOne(consumer, subscriptions.length + unread.length, namesOf(expected))
  return {
    subscriptions: subscriptions.sort((a, b) => a.name.localeCompare(b.name)),
    unread: consumer === undefined ? [...unread, ...unsearched] : unread,
    edited: editedRoutes(timeline, subscriptions, allRoutes),
    stacks: stacks.histories.map(({ name }) => name),
    unfoundStacks: consumer === undefined ? unfoundStacks(outbox, stacks) : 0,
  }
}

/** @returns why a consumer's stack could not be read, by the consumer's name */
async function readConsumerStacks(
  deployment: Deployment,
  stacks: StackHistories,
  live: FoundConsumers,
  routes: readonly LiveRoute[],
  isChosen: (consumer: { name: string }) => boolean,
): Promise<ReadonlyMap<string | undefined, unknown>> {
  const errors = new Map<string | undefined, unknown>(live.unread.map(({ name, error }) => [name, error]))
  for (const { id, name, queueArns } of routes) {
    const fillsChosen = live.routes.some((one) => isChosen(one) && queueArns.includes(one.queueArn))
    if (fillsChosen || (name !== undefined && isChosen({ name })))
      await stacks.readOwnerOf(id).catch((error: unknown) => errors.set(name, error))
  }
  // A rule that was created again by hand is in no stack, but its consumer's function is.
  for (const route of live.routes.filter(isChosen)) {
    if (
      routes.some(({ id, name, queueArns }) => name && queueArns.includes(route.queueArn) && stacks.has(id))
    )
      continue
    await deployment
      .consumer(route)
      .then(({ functionName = '' }) => stacks.readOwnerOf(functionName))
      .catch((error: unknown) => errors.set(route.name, errors.get(route.name) ?? error))
  }
  return errors
}

/**
 * The bus no longer knows a consumer whose rule was deleted. The outbox names the stacks of those in its own app.
 *
 * @returns what could not be searched
 */
async function readNamedStacks(
  { outbox }: Deployment,
  stacks: StackHistories,
): Promise<FoundSubscriptions['unread']> {
  const unread: { name: string; error: CliError }[] = []
  for (const stack of namedStacks(outbox).names)
    await stacks.read(stack).catch((error: unknown) => {
      const name = `stack ${stack}`
      if (!isNoStack(error)) unread.push({ name, error: unreadable(name, error) })
    })
  return unread
}

/**
 * If such a consumer is in another app, its alarm leads to its stack.
 *
 * @returns what could not be searched. An alarm that does not name its outbox may be any app's, so it is not reported.
 */
async function followAlarms(
  { alarms, outbox }: Deployment,
  stacks: StackHistories,
  known: readonly ConsumerAddress[],
): Promise<FoundSubscriptions['unread']> {
  const unread: { name: string; error: CliError }[] = []
  const report = (name: string, error: unknown): undefined =>
    void unread.push({ name, error: unreadable(name, error) })
  const all = await alarms().catch((error: unknown) => report('consumers without a rule', error))
  const queues = known.map(({ queueArn }) => queueName(queueArn))
  const ofAnyApp = all?.ofOtherQueues(queues, []) ?? []
  for (const alarm of all?.ofOtherQueues(
    queues,
    stacks.histories.map(({ name }) => name),
    outbox.name,
  ) ?? [])
    await stacks.readOwnerOf(alarm).catch((error: unknown) => {
      if (!isDenied(error) || !ofAnyApp.includes(alarm)) report(`the stack of ${alarm}`, error)
    })
  return unread
}

function withLiveTypes(history: StackHistory, live: readonly LiveRoute[]): StackHistory {
  const patterns = new Map(live.map(({ id, pattern }) => [id, pattern]))
  const changes = history.changes.map((change) => ({
    ...change,
    route: change.route && withTypesOf(patterns.get(plainId(change.physicalId)), change.route),
  }))
  return { ...history, changes }
}

function editedRoutes(
  { current }: Timeline,
  consumers: readonly ConsumerAddress[],
  live: readonly LiveRoute[],
): FoundSubscriptions['edited'] {
  return current.flatMap(({ physicalId, stack, route }) => {
    const id = plainId(physicalId)
    const pattern = live.find((one) => one.id === id)?.pattern
    if (!route?.isOn || pattern === undefined || isSamePattern(route.pattern, pattern)) return []
    const served = consumers.filter(({ queueArn }) => route.targets.some(({ arn }) => arn === queueArn))
    return served.map((consumer) => ({ id, stack, consumer }))
  })
}

function namesOf(consumers: readonly { readonly name: string }[]): string[] {
  return [...new Set(consumers.map(({ name }) => name))].sort()
}

function assertOne(name: string, count: number, names: readonly string[]): void {
  if (count > 1)
    throw new CliError(`Several consumers are named ${name}: choose one with --consumer-stack <name>`)
  if (count === 0)
    throw new CliError(
      `Found no consumer ${shellWord(name)}. Found: ${names.join(', ') || 'none'}. If it is in another stack, use --consumer-stack <name>`,
    )
}

function unreadable(what: string, error: unknown): CliError {
  const about = `Cannot read the deployments of ${what}`
  if (error === undefined)
    return new CliError(
      `${about}: the stack events that were read do not show its function and its rule or subscriber. Wait for a running deployment, name its stack with --consumer-stack <name>, or deploy a change to both, such as a tag`,
    )
  const why = isDenied(error)
    ? `you lack permission for ${deniedAction(error) ?? 'cloudformation:DescribeStackEvents'}: deploy \`outbox.grantOnCall(role)\`, or \`consumer.grantOperate(role)\` in another app`
    : errorLine(error, {})
  return new CliError(`${about}: ${why}`, { cause: error })
}

interface LiveRoute {
  /** The physical ID that a stack has for it. */
  readonly id: string
  /** Its consumer's name. One of the app's own has none. */
  readonly name?: string
  readonly pattern: unknown
  /** Empty while it is off. */
  readonly queueArns: readonly unknown[]
}

/**
 * The rules and subscribers that can lead to a consumer's stack. On the outbox's own bus, that includes those of another
 * source, which may be a manual change. `findConsumers` reports the ones that cannot be read.
 */
async function liveRoutes(deployment: Deployment, stacks: StackHistories): Promise<LiveRoute[]> {
  const { sources } = timelineOf(stacks.histories, deployment.outbox)
  const matters = (id: string, bus: string, pattern: unknown): boolean =>
    stacks.has(id) ||
    stacks.has(bus) ||
    sources.some(({ source }) => matchPatterns([pattern], { source }) !== 'no')
  const bus = busName(outboxBuses(deployment.outbox).classic ?? '')
  const routes: LiveRoute[] = []
  for (const rule of await deployment.rules()) {
    const pattern = parseJson(rule.EventPattern)
    const id = plainId(`${bus}|${rule.Name}`)
    if (pattern === undefined || !matters(id, bus, pattern)) continue
    const targets = rule.State === 'DISABLED' ? [] : await deployment.targets(rule).catch(() => [])
    routes.push({ id, name: consumerIn(rule.Description), pattern, queueArns: targets.map(({ Arn }) => Arn) })
  }
  for (const subscriber of await subscribersOnBus(deployment)) {
    const details = await deployment.subscriberDetails(subscriber).catch(() => undefined)
    const pattern = details && asRulePattern(details.systemFilter, details.dataFilter)
    const { arn: id, eventBusArn, targetArn } = subscriber
    if (matters(id, eventBusArn, pattern))
      routes.push({ id, name: consumerIn(details?.description), pattern, queueArns: [targetArn] })
  }
  return routes
}
