// Finds the consumers that an erasure must search, and reads each one's settings.

import { REPLAY_PREFIX } from '../../../lib/store/layout.js'
import { mapConcurrently } from '../../../lib/util/collections.js'
import { parseReplayRecords } from '../../replay/replay-records.js'
import { CliError, deniedAction } from '../errors.js'
import { readPartition } from '../shared/aws/read-partition.js'
import { readQueueCutoff } from '../shared/consumers/queue-cutoff.js'
import { type Consumer, explainReadError } from '../shared/deployment/consumer.js'
import { type Deployment, once } from '../shared/deployment/deployment.js'
import type { Subscription } from '../shared/deployment/expected-delivery.js'
import {
  explainUnsearched,
  findProvenConsumers,
  type NotSearched,
} from '../shared/deployment/find-consumers.js'
import { type FullRoute, withOtherRules } from '../shared/deployment/listeners.js'
import { findRemainingConsumers } from '../shared/deployment/remaining-consumers.js'
import {
  CONCURRENT_CONSUMERS,
  type ConsumerRoute,
  type FoundConsumers,
  listBusSubscribers,
} from '../shared/deployment/routes.js'
import { findUnlistedConsumers, withRowSources } from '../shared/deployment/row-sources.js'
import { readSubscriptions } from '../shared/deployment/subscriptions.js'
import { findConsumerStack } from './consumer-flags.js'
import { type Context, whyFailed } from './erasure.js'
import type { Gap, OtherCopy, Remarks } from './finding.js'
import { findOtherTargets } from './other-copies.js'

export interface ConsumersToSearch extends Remarks {
  /** The consumers of the sources that the outbox lists. */
  readonly listed: ConsumerGroup
  /** The further consumers that the sources of the aggregate's events lead to. */
  readonly unlisted: ConsumerGroup<UnlistedTarget>
  /** The rest of the bus's consumers, which are not searched. */
  readonly remaining: FoundConsumers
  /** Why the consumers could not be listed. */
  readonly errors: readonly string[]
  /** Where more consumers could be. */
  readonly unsearched: readonly NotSearched[]
}

interface ConsumerGroup<Member = Target> extends FoundConsumers<FullRoute> {
  readonly targets: readonly Member[]
  /** The settings of the targets that could be read. */
  readonly consumers: readonly Consumer[]
}

/** A consumer to search. */
export type Target = ReadableTarget | UnreadableTarget
export type UnlistedTarget = Target & { readonly stack: string | null }

export interface ReadableTarget
  extends Pick<FullRoute, 'name' | 'patterns' | 'undeliveredArns' | 'unsourced'> {
  readonly consumer: Consumer
  /** The deployed subscription, if the role may read the stack's events. */
  readonly subscription: () => Promise<Subscription | undefined>
  /** The queue has no event that was published before this time. Undefined if that is unknown. */
  readonly cutoff: () => Promise<number | undefined>
}

interface UnreadableTarget {
  readonly name: string
  /** A pattern that could not be read is undefined. */
  readonly patterns: readonly unknown[]
  readonly consumer?: undefined
  readonly why: string
}

const NOBODY: ConsumerGroup<never> = { routes: [], unread: [], targets: [], consumers: [] }

/** @param sources the unlisted sources of the aggregate's events */
export async function findConsumersToSearch(
  context: Context,
  deployment: Deployment,
  sources: readonly string[],
): Promise<ConsumersToSearch> {
  const { options } = context
  const widened = withRowSources(deployment, sources)
  const gaps: Gap[] = []
  const copies: OtherCopy[] = []
  try {
    const known = await findProvenConsumers(deployment, options)
    const unsearched = known.unsearched.map((one) => explainUnsearched(one, options, 'consumer.grantErase'))
    const further = await findUnlistedConsumers(deployment, { sources, known }, options)
    const otherTargets = await findOtherTargets(context, widened, [...known.routes, ...further.routes])
    gaps.push(...otherTargets.gaps)
    copies.push(...otherTargets.copies)
    const remaining = await findRemainingConsumers(deployment, known, further)
    const listed = await readGroup(context, deployment, await addOtherRules(deployment, known))
    const unlisted = await readGroup(context, widened, await addOtherRules(deployment, further))
    return {
      listed,
      unlisted: await addStacks(deployment, unlisted),
      remaining,
      errors: [],
      unsearched,
      gaps,
      copies,
    }
  } catch (error) {
    const errors = [whyFailed(error, context)]
    return { listed: NOBODY, unlisted: NOBODY, remaining: NOBODY, errors, unsearched: [], gaps, copies }
  }
}

async function addOtherRules(
  deployment: Deployment,
  { routes, unread }: FoundConsumers,
): Promise<FoundConsumers<FullRoute>> {
  const read = (route: ConsumerRoute): Promise<FullRoute> => withOtherRules(deployment, route)
  return { routes: await mapConcurrently(routes, read, { concurrency: CONCURRENT_CONSUMERS }), unread }
}

async function addStacks(
  deployment: Deployment,
  group: ConsumerGroup,
): Promise<ConsumerGroup<UnlistedTarget>> {
  const targets: UnlistedTarget[] = []
  for (const target of group.targets)
    targets.push({ ...target, stack: await findConsumerStack(deployment, target.consumer ?? {}) })
  return { ...group, targets }
}

async function readGroup(
  context: Context,
  deployment: Deployment,
  { routes, unread }: FoundConsumers<FullRoute>,
): Promise<ConsumerGroup> {
  const now = context.clock.now()
  // Without the subscriptions, an event that a position has passed is reported as not checked.
  const deployed = once(() => readSubscriptions(deployment, { now, since: now }).catch(() => undefined))
  const targets: Target[] = []
  for (const route of routes)
    try {
      const consumer = await deployment.consumer(route)
      const subscription = async (): Promise<Subscription | undefined> =>
        (await deployed())?.subscriptions.find(({ queueArn }) => queueArn === route.queueArn)
      const cutoff = (): Promise<number | undefined> =>
        readCutoff(context, deployment, route, consumer).catch((error: unknown) => {
          // A consumer's grants don't cover the metrics and the records of replays.
          throw new CliError(explainReadError(error, context.options, 'outbox.grantOperate'))
        })
      targets.push({ ...route, name: consumer.name, consumer, subscription, cutoff })
    } catch (error) {
      targets.push({ name: route.name, patterns: route.patterns, why: whyUnreadable(error, context) })
    }
  for (const { name, error } of unread)
    targets.push({ name, patterns: [undefined], why: whyUnreadable(error, context) })
  return { routes, unread, targets, consumers: targets.flatMap(({ consumer }) => consumer ?? []) }
}

/** This is read anew for each check, because a redrive may have put an old event into the queue. */
async function readCutoff(
  context: Context,
  deployment: Deployment,
  route: FullRoute,
  consumer: Consumer,
): Promise<number | undefined> {
  const { clients, outbox } = context
  const subscribers = (await listBusSubscribers(deployment)).filter(
    ({ targetArn }) => targetArn === route.queueArn,
  )
  return readQueueCutoff(context, { consumer, subscribers, subscription: route }, () =>
    readPartition(clients, outbox, `${REPLAY_PREFIX}${outbox.name}`).then(parseReplayRecords),
  )
}

function whyUnreadable(error: unknown, context: Context): string {
  const isSubscriberDenied = deniedAction(error) === 'events:DescribeSubscriber'
  const orLess = isSubscriberDenied ? ". For another service's subscriber, allow only that action" : ''
  return whyFailed(error, context, 'consumer') + orLess
}
