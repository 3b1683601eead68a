// Reads what each consumer was subscribed to over time. The live rule would hide a manual change, so this comes from the
// stacks' events. `findConsumers` supplies the consumers and the stacks to search. This file reads those stacks' events,
// and those of every stack whose rule fills a consumer's queue. It merges them into one timeline, and builds each
// consumer's subscription from that. A consumer for which the events are not enough is reported as unread.

import { consumerIn } from '../../../../lib/deployed-names.js'
import { parseJson } from '../../../../lib/util/json.js'
import { ignoreDenials } from '../../denied-reads.js'
import { boundaryAdvice, CliError, deniedAction, errorLine, isDenied } from '../../errors.js'
import { shellWord } from '../../text.js'
import { busName, normalizePhysicalId, outboxBuses } from '../aws/outbox-buses.js'
import { matchPatterns } from '../aws/pattern-match.js'
import { listAwaitedReleases, type ReleaseStart } from './announcements.js'
import type { ConsumerAddress } from './consumer.js'
import { asRulePattern, isSamePattern, mayBeMasked, restoreValues } from './deployed-route.js'
import type { Deployment } from './deployment.js'
import type { Subscription } from './expected-delivery.js'
import { type ConsumerSearch, findConsumers, withoutPresumed } from './find-consumers.js'
import { unfoundStacks } from './named-stacks.js'
import { type FoundConsumers, listBusSubscribers } from './routes.js'
import { StackHistories } from './stack-histories.js'
import { type PageLimit, parseStackName, type StackHistory } from './stack-history.js'
import { isWorthReporting } from './stacks-to-search.js'
import { buildSubscription, listOtherTargets, type OtherTarget } from './subscription-periods.js'
import {
  buildTimeline,
  type DeployedConsumer,
  listDeployedConsumers,
  listensToOutbox,
  type Timeline,
} from './timeline.js'
import { findUnreadInApp, type UnreadPart } from './unread-in-app.js'

interface SubscriptionSearch {
  readonly now: number
  /** The start of the range that matters. Milliseconds since the epoch. */
  readonly since: number
  /** @default - all of the outbox's consumers */
  readonly consumer?: string
  /** Another stack to search. With `consumer`, that consumer must be in this stack. */
  readonly consumerStack?: string
  /** With `{ stateAt }`, the subscriptions say nothing about earlier times. With less, only today's patterns count. @default 'all' */
  readonly pageLimit?: PageLimit
}

interface UnreadHistory {
  readonly name: string
  readonly error: CliError
}

/** A consumer as a stack's events or the bus show it. One with an `id` has a route that could not be read. */
interface KnownConsumer {
  readonly name: string
  readonly queueArn?: string
  readonly stack?: string
  readonly id?: string
}

interface UnconfirmedRoute {
  readonly id: string
  readonly stack: string
  readonly consumer: ConsumerAddress
}

export interface FoundSubscriptions {
  /** Sorted by name. */
  readonly subscriptions: readonly Subscription[]
  /** The consumers and stacks whose history could not be read. */
  readonly unread: readonly UnreadHistory[]
  /** The names of those that belong to the outbox's app. It can take a call for each one's route. */
  readonly findUnreadInApp: () => Promise<string[]>
  /** The rules and subscribers whose live pattern is not the deployed one. */
  readonly edited: readonly UnconfirmedRoute[]
  /** Those whose deployed pattern may have masked values, and that have no live pattern to show them. */
  readonly masked: readonly UnconfirmedRoute[]
  /** The stacks that were read. A consumer of another app is not found if it has lost its rule, and has no alarms. */
  readonly stacks: readonly string[]
  /** The outbox has room for only so many stack names. This counts the other stacks, if no rule or alarm led to them. */
  readonly unfoundStacks: number
  /** The announced subscriptions that none of those stacks has deployed yet. */
  readonly awaited: readonly ReleaseStart[]
  /** What else those stacks have sent the bus's events to, besides `subscriptions`. */
  readonly listOtherTargets: () => OtherTarget[]
}

/**
 * @throws CliError when the outbox's stack or the named one cannot be read, or `consumer` does not name exactly one
 * @throws the SDK's error
 */
export function readSubscriptions(
  deployment: Deployment,
  search: SubscriptionSearch,
): Promise<FoundSubscriptions> {
  // The search for one consumer passes the others, which the role need not read. That one is found, or is in `unread`.
  return ignoreDenials(() => findSubscriptions(deployment, search), search.consumer !== undefined)
}

async function findSubscriptions(
  deployment: Deployment,
  search: SubscriptionSearch,
): Promise<FoundSubscriptions> {
  const { since, consumer, consumerStack } = search
  const isChosen = ({ name }: { name: string }): boolean => consumer === undefined || name === consumer
  const onlyStack = consumer === undefined ? undefined : consumerStack

  const stacks = await readRequiredStacks(deployment, search)
  const live = withoutPresumed(await findConsumers(deployment, { consumerStack }))
  const errors = await readConsumerStacks(deployment, stacks, live, isChosen)
  const isChosenConnected = live.routes.some(
    (route) => route.name === consumer && route.link !== 'unconnected',
  )
  const unreadStacks =
    onlyStack !== undefined || isChosenConnected ? [] : await readSearchedStacks(stacks, live)

  const routes = await readLiveRoutes(deployment, stacks)
  const timeline = buildTimeline(
    stacks.histories.map((history) => restorePatterns(history, routes)),
    deployment.outbox,
    live.routes.flatMap(({ stray }) => stray?.bus ?? []),
  )
  const deployed = listDeployedConsumers(timeline).filter((one) =>
    onlyStack === undefined
      ? listensToOutbox(timeline, one) || live.routes.some(({ queueArn }) => queueArn === one.queueArn)
      : stacks.isWithin(one.stack, parseStackName(onlyStack)),
  )
  const undeployed = routes.filter(({ id }) => !stacks.has(id))
  const subscriptions = buildSubscriptions(timeline, deployed.filter(isChosen), undeployed, since)

  const known = onlyStack === undefined ? [...deployed, ...live.routes, ...live.unread] : deployed
  const lacking = listUnreadConsumers(known.filter(isChosen), subscriptions)
  const unread = listNames(lacking).map((name) => ({
    name,
    error: explainUnreadable(name, errors.get(name)),
  }))
  if (consumer !== undefined) assertOne(consumer, subscriptions.length + unread.length, listNames(known))
  const unreported = unreadStacks
    .filter((stack) => !unread.some(({ error }) => error.cause === stack.cause))
    .map(({ name, cause }) => ({ name, error: explainUnreadable(name, cause) }))
  const unreadConsumers = lacking.map((one) => ({
    name: one.name,
    cause: errors.get(one.name),
    ...locateConsumer(one, routes, stacks),
  }))
  return {
    subscriptions,
    unread: consumer === undefined ? [...unread, ...unreported] : unread,
    findUnreadInApp: () => findUnreadInApp(deployment, [...unreadConsumers, ...unreadStacks]),
    ...compareWithLive(timeline, subscriptions, routes),
    stacks: stacks.histories.map(({ name }) => name),
    unfoundStacks: consumer === undefined ? unfoundStacks(deployment.outbox, stacks) : 0,
    awaited: listAwaitedReleases(timeline),
    listOtherTargets: () => listOtherTargets(timeline, subscriptions),
  }
}

/** Reads the outbox's stack, and the stack that the user named. @throws CliError */
async function readRequiredStacks(
  deployment: Deployment,
  { now, pageLimit = 'all', consumerStack }: SubscriptionSearch,
): Promise<StackHistories> {
  const { outbox } = deployment
  if (outbox.stack === undefined)
    throw new CliError(
      'Cannot tell what the consumers are subscribed to without their stack. Use --stack <name>',
    )
  const stacks = new StackHistories(deployment, { now, pageLimit })
  for (const stack of [outbox.stack, consumerStack ?? outbox.stack])
    await stacks.read(stack).catch((error: unknown) => {
      throw explainUnreadable(`stack ${stack}`, error)
    })
  return stacks
}

/**
 * Reads the stacks of the chosen consumers, and of the rules that fill their queues.
 *
 * @returns why a consumer's stack could not be read, by the consumer's name
 */
async function readConsumerStacks(
  deployment: Deployment,
  stacks: StackHistories,
  live: FoundConsumers,
  isChosen: (consumer: { name: string }) => boolean,
): Promise<ReadonlyMap<string | undefined, unknown>> {
  const routes = await readLiveRoutes(deployment, stacks)
  const errors = new Map<string | undefined, unknown>(live.unread.map(({ name, error }) => [name, error]))
  for (const { id, name, queueArns } of routes) {
    const fillsChosen = live.routes.some((one) => isChosen(one) && queueArns.includes(one.queueArn))
    if (fillsChosen || (name !== undefined && isChosen({ name })))
      // No grant covers a stack that has only a plain rule. Its live pattern then counts.
      await ignoreDenials(() => stacks.readOwningStack(id), name === undefined).catch((error: unknown) =>
        errors.set(name, error),
      )
  }
  // A rule that was created again by hand is in no stack, but its consumer's function is.
  for (const route of live.routes.filter(isChosen)) {
    if (
      routes.some(({ id, name, queueArns }) => name && queueArns.includes(route.queueArn) && stacks.has(id))
    )
      continue
    await deployment
      .consumer(route)
      .then(({ functionName = '' }) => stacks.readOwningStack(functionName))
      .catch((error: unknown) => errors.set(route.name, errors.get(route.name) ?? error))
  }
  return errors
}

/** Reads the stacks that can have a consumer without a rule. @returns what could not be read */
async function readSearchedStacks(
  histories: StackHistories,
  { stacks, unsearched }: ConsumerSearch,
): Promise<UnreadPart[]> {
  const errors = new Map<string, Omit<UnreadPart, 'name'>>()
  for (const { name, relation } of stacks)
    await ignoreDenials(() => histories.read(name), relation !== 'named').catch((error: unknown) => {
      if (isWorthReporting(relation, error)) errors.set(`stack ${name}`, { stack: name, cause: error })
    })
  // A stack's whole history can show a consumer that the search could not identify.
  for (const { place, stack, error } of unsearched)
    if (stack === undefined) errors.set(place, { cause: error })
    else if (!stacks.some(({ name }) => name === stack))
      await histories.read(stack).catch((cause: unknown) => errors.set(place, { stack, cause }))
  return [...errors].map(([name, failure]) => ({ name, ...failure }))
}

/** @param undeployed the live rules and subscribers that none of the stacks has */
function buildSubscriptions(
  timeline: Timeline,
  consumers: readonly DeployedConsumer[],
  undeployed: readonly LiveRoute[],
  since: number,
): Subscription[] {
  return consumers
    .flatMap((consumer) => {
      const patterns = undeployed
        .filter(({ queueArns }) => queueArns.includes(consumer.queueArn))
        .map(({ pattern }) => pattern)
      return buildSubscription(timeline, consumer, since, patterns) ?? []
    })
    .sort((a, b) => a.name.localeCompare(b.name))
}

/** The consumers that are known to exist, but got no subscription. */
function listUnreadConsumers(
  known: readonly KnownConsumer[],
  subscriptions: readonly Subscription[],
): KnownConsumer[] {
  return known.filter(
    ({ name, queueArn }) =>
      !subscriptions.some((one) => (queueArn ? one.queueArn === queueArn : one.name === name)),
  )
}

function locateConsumer(
  { name, queueArn, stack, id }: KnownConsumer,
  routes: readonly LiveRoute[],
  stacks: StackHistories,
): Pick<UnreadPart, 'stack' | 'routeIds'> {
  if (stack !== undefined) return { stack }
  const isOwn = (route: LiveRoute): boolean =>
    route.name === name && (route.queueArns.length === 0 || route.queueArns.includes(queueArn))
  // An unreadable subscriber need not be a consumer's. If its stack was read, the events have shown whether it is.
  const mayBeOwn = (route: LiveRoute): boolean => route.id === id && !stacks.has(id)
  return { routeIds: routes.filter((route) => isOwn(route) || mayBeOwn(route)).map((route) => route.id) }
}

function restorePatterns(history: StackHistory, live: readonly LiveRoute[]): StackHistory {
  const changes = history.changes.map((change) => {
    const { route, physicalId } = change
    if (route === undefined) return change
    // A route that was replaced has a successor with the same consumer and queue.
    const today =
      live.find(({ id }) => id === normalizePhysicalId(physicalId)) ??
      live.find(
        ({ name, queueArns }) => name && name === route.consumer && queueArns.includes(route.targets[0]?.arn),
      )
    return { ...change, route: { ...route, pattern: restoreValues(route.pattern, today?.pattern) } }
  })
  return { ...history, changes }
}

function compareWithLive(
  { current }: Timeline,
  consumers: readonly ConsumerAddress[],
  live: readonly LiveRoute[],
): Pick<FoundSubscriptions, 'edited' | 'masked'> {
  const edited: UnconfirmedRoute[] = []
  const masked: UnconfirmedRoute[] = []
  for (const { physicalId, stack, route } of current) {
    if (!route?.isOn) continue
    const id = normalizePhysicalId(physicalId)
    const pattern = live.find((one) => one.id === id)?.pattern
    const served = consumers
      .filter(({ queueArn }) => route.targets.some(({ arn }) => arn === queueArn))
      .map((consumer) => ({ id, stack, consumer }))
    if (pattern === undefined && mayBeMasked(route.pattern)) masked.push(...served)
    if (pattern !== undefined && !isSamePattern(route.pattern, pattern)) edited.push(...served)
  }
  return { edited, masked }
}

function listNames(consumers: readonly { readonly name: string }[]): string[] {
  return [...new Set(consumers.map(({ name }) => name))].sort()
}

function assertOne(name: string, count: number, names: readonly string[]): void {
  if (count > 1)
    throw new CliError(`Several consumers are named ${name}: choose one with --consumer-stack <name>`)
  if (count === 0)
    throw new CliError(
      `Found no consumer ${shellWord(name)} for this outbox's sources on its bus. Found: ${names.join(', ') || 'none'}. If it is in another stack, or listens to another bus, use --consumer-stack <name>`,
    )
}

const GRANTS =
  'deploy `outbox.grantOnCall(role)`, `outbox.grantVerify(role)` if the role only verifies, or `consumer.grantOperate(role)` in another app'

function explainUnreadable(what: string, error: unknown): CliError {
  const about = `Cannot read the deployments of ${what}`
  if (error === undefined)
    return new CliError(
      `${about}: the stack events that were read do not show its function and its rule or subscriber. Wait for a running deployment, name its stack with --consumer-stack <name>, or deploy a change to both, such as a tag`,
    )
  const why = isDenied(error)
    ? `you lack permission for ${deniedAction(error) ?? 'cloudformation:DescribeStackEvents'}: ${boundaryAdvice(String(error)) ?? GRANTS}`
    : errorLine(error, {})
  return new CliError(`${about}: ${why}`, { cause: error })
}

interface LiveRoute {
  /** The route's physical ID, as a stack lists it. */
  readonly id: string
  /** The consumer's name. Absent for the app's own rule or subscriber. */
  readonly name?: string
  readonly pattern: unknown
  /** Empty while the rule is disabled. */
  readonly queueArns: readonly unknown[]
}

/**
 * The rules and subscribers that can lead to a consumer's stack. On the outbox's own bus, that includes those of another
 * source, which may be a manual change. `findConsumers` reports the ones that cannot be read.
 */
async function readLiveRoutes(deployment: Deployment, stacks: StackHistories): Promise<LiveRoute[]> {
  const { ownSources } = buildTimeline(stacks.histories, deployment.outbox)
  const isRelevant = (id: string, bus: string, pattern: unknown): boolean =>
    stacks.has(id) ||
    stacks.has(bus) ||
    ownSources.some((source) => matchPatterns([pattern], { source }) !== 'no')
  const bus = busName(outboxBuses(deployment.outbox).classic ?? '')
  const routes: LiveRoute[] = []
  for (const rule of await deployment.rules()) {
    const pattern = parseJson(rule.EventPattern)
    const id = normalizePhysicalId(`${bus}|${rule.Name}`)
    if (pattern === undefined || !isRelevant(id, bus, pattern)) continue
    const targets = rule.State === 'DISABLED' ? [] : await deployment.targets(rule).catch(() => [])
    routes.push({ id, name: consumerIn(rule.Description), pattern, queueArns: targets.map(({ Arn }) => Arn) })
  }
  for (const subscriber of await listBusSubscribers(deployment)) {
    const details = await deployment.subscriberDetails(subscriber).catch(() => undefined)
    const pattern = details && asRulePattern(details.systemFilter, details.dataFilter)
    const { arn: id, eventBusArn, targetArn } = subscriber
    if (isRelevant(id, eventBusArn, pattern))
      routes.push({ id, name: consumerIn(details?.description), pattern, queueArns: [targetArn] })
  }
  return routes
}
