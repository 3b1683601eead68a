// Reads each consumer's subscription from the events of its stack. The live rule would hide a manual change.

import { consumerIn } from '../../../../lib/deployed-names.js'
import { errorName } from '../../../../lib/errors.js'
import { parseJson } from '../../../../lib/util/json.js'
import { CliError, deniedAction, errorLine, isDenied } from '../../errors.js'
import { shellWord } from '../../text.js'
import { busName, outboxBuses } from '../aws/outbox-buses.js'
import { stackOf } from '../aws/stack-contents.js'
import { matchPatterns } from '../events/pattern-match.js'
import {
  NESTED_STACK,
  nameOf,
  type Reach,
  readHistory,
  type StackHistory,
} from '../leftovers/stack-history.js'
import type { Deployment } from './deployment.js'
import { findConsumers } from './find-consumers.js'
import type { Subscription } from './owed.js'
import { asRulePattern, subscribersOnBus } from './routes.js'
import { deployedConsumers, listensToOutbox, subscriptionOf, timelineOf } from './subscription-periods.js'

interface SubscriptionSearch {
  readonly now: number
  /** The start of the range that matters. Milliseconds since the epoch. */
  readonly since: number
  /** @default - all of the outbox's consumers */
  readonly consumer?: string
  /** Another stack to search. With `consumer`, it must be there. */
  readonly consumerStack?: string
}

export interface FoundSubscriptions {
  /** Sorted by name. */
  readonly subscriptions: readonly Subscription[]
  /** The consumers whose history could not be read. */
  readonly unread: readonly { readonly name: string; readonly error: CliError }[]
  /** The stacks that were read. A consumer in any other is not found once its rule is deleted. */
  readonly stacks: readonly string[]
}

/**
 * @throws CliError when the outbox's stack or the named one cannot be read, or `consumer` does not name exactly one
 * @throws the SDK's error
 */
export async function readSubscriptions(
  deployment: Deployment,
  { now, since, consumer, consumerStack }: SubscriptionSearch,
): Promise<FoundSubscriptions> {
  const { outbox } = deployment
  if (outbox.stack === undefined)
    throw new CliError(
      'Cannot tell what the consumers are subscribed to without their stack. Use --stack <name>',
    )
  // A rule that has never changed is only in the stack's oldest events.
  const stacks = new Stacks(deployment, { now, reach: 'all' })
  for (const stack of [outbox.stack, consumerStack ?? outbox.stack])
    await stacks.read(stack).catch((error: unknown) => {
      throw unreadable(`stack ${stack}`, error)
    })
  const isChosen = ({ name }: { name?: string }): boolean => consumer === undefined || name === consumer
  const onlyIn = consumer === undefined ? undefined : consumerStack
  const live = await findConsumers(deployment)
  const routes = await liveRoutes(deployment, stacks)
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

  const timeline = timelineOf(stacks.histories, outbox)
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
    unread,
    stacks: stacks.histories.map(({ name }) => name),
  }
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
      `${about}: no stack's events show its function and its rule or subscriber. Wait for a running deployment, name its stack with --consumer-stack <name>, or deploy a change to both, such as a tag`,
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
async function liveRoutes(deployment: Deployment, stacks: Stacks): Promise<LiveRoute[]> {
  const { sources } = timelineOf(stacks.histories, deployment.outbox)
  const matters = (bus: string, pattern: unknown): boolean =>
    stacks.has(bus) || sources.some(({ source }) => matchPatterns([pattern], { source }) !== 'no')
  const bus = busName(outboxBuses(deployment.outbox).classic ?? '')
  const routes: LiveRoute[] = []
  for (const rule of await deployment.rules()) {
    const pattern = parseJson(rule.EventPattern)
    if (pattern === undefined || !matters(bus, pattern)) continue
    const targets = rule.State === 'DISABLED' ? [] : await deployment.targets(rule).catch(() => [])
    const id = bus === 'default' ? `${rule.Name}` : `${bus}|${rule.Name}`
    routes.push({ id, name: consumerIn(rule.Description), pattern, queueArns: targets.map(({ Arn }) => Arn) })
  }
  for (const subscriber of await subscribersOnBus(deployment)) {
    const details = await deployment.subscriberDetails(subscriber).catch(() => undefined)
    const pattern = details && asRulePattern(details.systemFilter, details.dataFilter)
    const { arn: id, eventBusArn, targetArn } = subscriber
    if (matters(eventBusArn, pattern))
      routes.push({ id, name: consumerIn(details?.description), pattern, queueArns: [targetArn] })
  }
  return routes
}

/** The histories that were read so far. It reads one stack at a time, because CloudFormation throttles early. */
class Stacks {
  readonly histories: StackHistory[] = []
  readonly #deployment: Deployment
  readonly #reach: Reach

  constructor(deployment: Deployment, reach: Reach) {
    this.#deployment = deployment
    this.#reach = reach
  }

  /** Also reads the stacks above and below it, as far as the role may. @throws the SDK's error */
  async read(stack: string): Promise<void> {
    if (this.histories.some(({ name }) => name === nameOf(stack))) return
    const history = await readHistory(this.#deployment.clients, stack, this.#reach)
    this.histories.push(history)
    for (const { type, physicalId } of history.resources)
      if (type === NESTED_STACK && physicalId) await this.read(physicalId).catch(ignoreDenial)
    if (history.id !== undefined) await this.readOwnerOf(history.id).catch(ignoreDenial)
  }

  /** Reads the stack that has this resource, if there is one. @throws the SDK's error */
  async readOwnerOf(physicalId: string): Promise<void> {
    if (this.has(physicalId)) return
    const stack = await stackOf(this.#deployment.clients, physicalId).catch((error: unknown): undefined => {
      if (errorName(error) !== 'ValidationError') throw error
    })
    if (stack !== undefined) await this.read(stack)
  }

  has(id: string): boolean {
    // A rule's ID begins with its bus as the template gave it, which can be an ARN.
    return this.histories.some(({ resources }) =>
      resources.some(({ physicalId }) => busName(physicalId).replace(/^default\|/, '') === id),
    )
  }

  isWithin(stack: string, outer: string): boolean {
    const { resources = [] } = this.histories.find(({ name }) => name === outer) ?? {}
    return (
      stack === outer ||
      resources.some(
        ({ type, physicalId }) => type === NESTED_STACK && this.isWithin(stack, nameOf(physicalId)),
      )
    )
  }
}

function ignoreDenial(error: unknown): void {
  if (!isDenied(error)) throw error
}
