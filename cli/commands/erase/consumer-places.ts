import { mapConcurrently } from '../../../lib/util/collections.js'
import { deniedAction } from '../errors.js'
import type { Feedback } from '../operation.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import { type Deployment, once } from '../shared/deployment/deployment.js'
import type { Subscription } from '../shared/deployment/expected-delivery.js'
import { explainUnsearched, findProvenConsumers } from '../shared/deployment/find-consumers.js'
import { type FullRoute, withOtherRules } from '../shared/deployment/listeners.js'
import { findRemainingConsumers } from '../shared/deployment/remaining-consumers.js'
import { CONCURRENT_CONSUMERS, type ConsumerRoute, type FoundConsumers } from '../shared/deployment/routes.js'
import {
  findUnlistedConsumers,
  listUnlistedSources,
  withRowSources,
} from '../shared/deployment/row-sources.js'
import { readSubscriptions } from '../shared/deployment/subscriptions.js'
import { lettersPlace, unreadPlace } from './letters-place.js'
import { noteOtherTargets } from './other-copies.js'
import { type Erasure, type Place, whyFailed } from './place.js'
import { queuePlace } from './queue-place.js'
import { type ConsumerLetters, keepUnlistedEvents, unlistedPlace } from './unlisted-place.js'

interface ConsumerPlaces {
  readonly letters: readonly Place[]
  /** The consumers of other sources, found through the aggregate's events. */
  readonly unlisted: Pick<ConsumerPlaces, 'letters' | 'routes' | 'consumers'>
  readonly queues: readonly Place[]
  readonly routes: readonly FullRoute[]
  /** Those that could be read. */
  readonly consumers: readonly Consumer[]
  /** The bus's remaining consumers, which get no place. */
  readonly other: FoundConsumers
}

/** Each consumer's dead letters and queue. It never throws: what cannot be read is a place with a gap. */
export async function consumerPlaces(
  erasure: Erasure,
  deployment: Deployment,
  feedback: Feedback,
): Promise<ConsumerPlaces> {
  const sources = listUnlistedSources(deployment, [...erasure.notes.published.values()])
  const gaps: string[] = []
  const found = await findRoutes(erasure, deployment, sources).catch((error: unknown): Routes => {
    gaps.push(whyFailed(error, erasure))
    const none = { routes: [], unread: [] }
    return { listed: none, unlisted: none, other: none }
  })
  // A route that could not be read may take only unlisted sources.
  if (gaps.length + found.listed.unread.length > 0) gaps.push(...keepUnlistedEvents(erasure))
  const listed = await createPlaces(erasure, deployment, found.listed, feedback)
  const unlisted = await createPlaces(erasure, withRowSources(deployment, sources), found.unlisted, feedback)
  const unlistedLetters: Place[] = []
  for (const one of unlisted.letters) unlistedLetters.push(await unlistedPlace(erasure, deployment, one))
  return {
    letters: [
      ...listed.letters.map(({ createPlace }) => createPlace()),
      ...(gaps.length > 0 ? [unreadPlace('consumers', ...gaps)] : []),
    ],
    consumers: listed.consumers,
    routes: found.listed.routes,
    unlisted: { letters: unlistedLetters, routes: found.unlisted.routes, consumers: unlisted.consumers },
    queues: [...listed.queues, ...unlisted.queues],
    other: found.other,
  }
}

interface Routes {
  readonly listed: FoundConsumers<FullRoute>
  /** They take no listed source, but that of one of the aggregate's events. */
  readonly unlisted: FoundConsumers<FullRoute>
  readonly other: FoundConsumers
}

async function findRoutes(
  erasure: Erasure,
  deployment: Deployment,
  sources: readonly string[],
): Promise<Routes> {
  const { options, notes } = erasure
  const known = await findProvenConsumers(deployment, options)
  for (const failure of known.unsearched)
    notes.notChecked.push(explainUnsearched(failure, options, 'consumer.grantErase'))
  const unlisted = await findUnlistedConsumers(deployment, { sources, known }, options)
  await noteOtherTargets(erasure, withRowSources(deployment, sources), [...known.routes, ...unlisted.routes])
  const read = (route: ConsumerRoute): Promise<FullRoute> => withOtherRules(deployment, route)
  const readAll = async ({ routes, unread }: FoundConsumers): Promise<FoundConsumers<FullRoute>> => ({
    routes: await mapConcurrently(routes, read, { concurrency: CONCURRENT_CONSUMERS }),
    unread,
  })
  const other = await findRemainingConsumers(deployment, known, unlisted)
  return { listed: await readAll(known), unlisted: await readAll(unlisted), other }
}

async function createPlaces(
  erasure: Erasure,
  deployment: Deployment,
  { routes, unread }: FoundConsumers<FullRoute>,
  feedback: Feedback,
): Promise<Pick<ConsumerPlaces, 'queues' | 'consumers'> & { readonly letters: readonly ConsumerLetters[] }> {
  const now = erasure.clock.now()
  // Without them, an event that a position has passed is reported as not checked.
  const deployed = once(() => readSubscriptions(deployment, { now, since: now }).catch(() => undefined))
  const letters: ConsumerLetters[] = []
  const queues: Place[] = []
  const consumers: Consumer[] = []
  const addUnread = (name: string, patterns: readonly unknown[], error: unknown): void => {
    const isSubscriberDenied = deniedAction(error) === 'events:DescribeSubscriber'
    const orLess = isSubscriberDenied ? ". For another service's subscriber, allow only that action" : ''
    const why = whyFailed(error, erasure, 'consumer') + orLess
    letters.push({ name, patterns, createPlace: () => unreadPlace(`consumer ${name}`, why) })
  }
  for (const route of routes)
    try {
      const consumer = await deployment.consumer(route)
      consumers.push(consumer)
      letters.push({
        ...consumer,
        patterns: route.patterns,
        createPlace: (judge) => lettersPlace(erasure, route, consumer, judge),
      })
      const subscription = async (): Promise<Subscription | undefined> =>
        (await deployed())?.subscriptions.find(({ queueArn }) => queueArn === route.queueArn)
      queues.push(queuePlace(erasure, route.patterns, consumer, feedback, subscription))
    } catch (error) {
      addUnread(route.name, route.patterns, error)
    }
  for (const { name, error } of unread) addUnread(name, [undefined], error)
  return { letters, queues, consumers }
}
