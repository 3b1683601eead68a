// Finds consumers through the bus, whatever their stack. A route is what sends a consumer its events: a rule on a classic
// bus, or a subscriber on a v2 bus. Its description names the consumer, in the same words in every release.

import { CONSUMER_TARGET_ID, consumerIn } from '../../../../lib/deployed-names.js'
import { parseSources } from '../../../../lib/environment.js'
import { mapConcurrently } from '../../../../lib/util/collections.js'
import { isPlainObject, parseJson } from '../../../../lib/util/json.js'
import type { Subscriber } from '../aws/custom-bus.js'
import { requireResource } from '../aws/find-outbox.js'
import { outboxBuses } from '../aws/outbox-buses.js'
import type { ConsumerAddress } from './consumer.js'
import { asRulePattern } from './deployed-route.js'
import type { Deployment } from './deployment.js'

/** A consumer, as its rule and its subscriber describe it. During a migration, it has both. */
export interface ConsumerRoute extends ConsumerAddress {
  readonly undeliveredArns: readonly string[]
  /** The parsed event pattern of each route. A subscriber's filters have the shape of a rule's pattern here. */
  readonly patterns: readonly unknown[]
  /** Set to the consumer's stack if it has lost its route, and nothing proves that it is this outbox's. */
  readonly presumedInStack?: string
  /** Set if its stack has put its route on a bus that does not get the outbox's events. */
  readonly stray?: { readonly stack: string; readonly bus: string }
}

/** A rule, subscriber or stack that could not be read. */
export interface UnreadRoute {
  /** The consumer's name if it is known, or else the subscriber's or the stack's. */
  readonly name: string
  /** The rule's name, or the subscriber's ARN. */
  readonly id?: string
  readonly error: unknown
}

export interface FoundConsumers<Route = ConsumerRoute> {
  readonly routes: readonly Route[]
  readonly unread: readonly UnreadRoute[]
}

type RouteResult = ConsumerRoute | UnreadRoute

export const CONCURRENT_CONSUMERS = 5

/**
 * The consumers in this account that subscribe to any of these sources, sorted by name.
 *
 * @param sources null for all consumers on the bus. @default - the outbox's, or all if they are not known
 * @throws CliError when the bus is not known, the SDK's error when its rules or subscribers cannot be listed
 */
export async function findSubscribedRoutes(
  deployment: Deployment,
  sources: readonly string[] | null = parseSources(deployment.outbox.environment),
): Promise<FoundConsumers> {
  requireResource(deployment.outbox, 'eventBusArn')
  const found = [
    ...(await findByRules(deployment, sources ?? [])),
    ...(await findBySubscribers(deployment, sources ?? [])),
  ].sort((a, b) => a.name.localeCompare(b.name))
  const byQueue = Map.groupBy(
    found.filter((one) => 'queueArn' in one),
    ({ queueArn }) => queueArn,
  )
  return {
    routes: [...byQueue].map(([queueArn, routes]) => ({
      name: routes[0]?.name ?? '',
      queueArn,
      undeliveredArns: [...new Set(routes.flatMap(({ undeliveredArns }) => undeliveredArns))],
      patterns: routes.flatMap(({ patterns }) => patterns),
    })),
    unread: found.filter((one) => 'error' in one),
  }
}

async function findByRules(deployment: Deployment, sources: readonly string[]): Promise<RouteResult[]> {
  const found = await mapConcurrently(
    await deployment.rules(),
    async (rule): Promise<RouteResult[]> => {
      const name = consumerIn(rule.Description)
      if (name === undefined || !mayMatch(rule.EventPattern, 'source', sources)) return []
      try {
        const targets = await deployment.targets(rule)
        const target = targets.find(({ Id }) => Id === CONSUMER_TARGET_ID)
        if (target?.Arn === undefined) return []
        return [createRoute(name, target.Arn, target.DeadLetterConfig?.Arn, parseJson(rule.EventPattern))]
      } catch (error) {
        return [{ name, id: rule.Name, error }]
      }
    },
    { concurrency: CONCURRENT_CONSUMERS },
  )
  return found.flat()
}

/** This account's subscribers on the outbox's custom bus. @throws the SDK's error */
export async function listBusSubscribers({ outbox, accountSubscribers }: Deployment): Promise<Subscriber[]> {
  const { custom } = outboxBuses(outbox)
  return custom === undefined
    ? []
    : (await accountSubscribers()).filter(({ eventBusArn }) => eventBusArn === custom)
}

async function findBySubscribers(deployment: Deployment, sources: readonly string[]): Promise<RouteResult[]> {
  const found = await mapConcurrently(
    (await listBusSubscribers(deployment)).filter(({ targetArn }) => targetArn.split(':')[2] === 'sqs'),
    async (subscriber): Promise<RouteResult[]> => {
      try {
        const { description, systemFilter, dataFilter, undeliveredArn } =
          await deployment.subscriberDetails(subscriber)
        const name = consumerIn(description)
        if (name === undefined || !mayMatch(systemFilter, 'aws:Source', sources)) return []
        return [
          createRoute(name, subscriber.targetArn, undeliveredArn, asRulePattern(systemFilter, dataFilter)),
        ]
      } catch (error) {
        return [{ name: subscriber.name, id: subscriber.arn, error }]
      }
    },
    { concurrency: CONCURRENT_CONSUMERS },
  )
  return found.flat()
}

function createRoute(
  name: string,
  queueArn: string,
  undeliveredArn: string | undefined,
  pattern: unknown,
): ConsumerRoute {
  return {
    name,
    queueArn,
    undeliveredArns: undeliveredArn === undefined ? [] : [undeliveredArn],
    patterns: [pattern],
  }
}

/** False only if the pattern lists other sources, as for another outbox's consumer on a shared bus. */
function mayMatch(patternText: string | undefined, field: string, sources: readonly string[]): boolean {
  const pattern = parseJson(patternText)
  const taken = isPlainObject(pattern) ? pattern[field] : undefined
  if (sources.length === 0 || !Array.isArray(taken)) return true
  return taken.some((one) => typeof one !== 'string' || sources.includes(one))
}
