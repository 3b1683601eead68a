import { mapConcurrently } from '../../../lib/util/collections.js'
import type { Feedback } from '../operation.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import { type Deployment, once } from '../shared/deployment/deployment.js'
import type { Subscription } from '../shared/deployment/expected-delivery.js'
import { explainUnsearched, findProvenConsumers } from '../shared/deployment/find-consumers.js'
import { findForeignOnBus } from '../shared/deployment/foreign-consumers.js'
import { type FullRoute, withOtherRules } from '../shared/deployment/listeners.js'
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
import { keepUnlistedEvents, unlistedPlace } from './unlisted-place.js'
import type { Judge } from './whose-letters.js'

interface ConsumerPlaces {
  readonly letters: readonly Place[]
  /** The consumers of other sources, found through the aggregate's events or the app's stacks. */
  readonly unlisted: Pick<ConsumerPlaces, 'letters' | 'consumers'>
  readonly queues: readonly Place[]
  readonly routes: readonly FullRoute[]
  /** Those that could be read. */
  readonly consumers: readonly Consumer[]
}

/** Each consumer's dead letters and queue. It never throws: what cannot be read is a place with a gap. */
export async function consumerPlaces(
  erasure: Erasure,
  deployment: Deployment,
  feedback: Feedback,
): Promise<ConsumerPlaces> {
  const sources = listUnlistedSources(deployment, [...erasure.notes.published.values()])
  let found: Routes
  try {
    found = await findRoutes(erasure, deployment, sources)
  } catch (error) {
    const letters = [unreadPlace('consumers', whyFailed(error, erasure), ...keepUnlistedEvents(erasure))]
    return { letters, unlisted: { letters: [], consumers: [] }, queues: [], routes: [], consumers: [] }
  }
  const listed = await createPlaces(erasure, deployment, found.listed, feedback)
  const unlisted = await createPlaces(erasure, withRowSources(deployment, sources), found.unlisted, feedback)
  const foreign = await createPlaces(erasure, deployment, found.foreign, feedback)
  // A route that could not be read may take only unlisted sources.
  const kept = found.listed.unread.length > 0 ? keepUnlistedEvents(erasure) : []
  return {
    letters: [
      ...listed.letters.map(({ create }) => create()),
      ...kept.map((gap) => unreadPlace('consumers', gap)),
    ],
    consumers: listed.consumers,
    routes: found.listed.routes,
    unlisted: {
      letters: [
        ...unlisted.letters.map(({ patterns, create }) => unlistedPlace(erasure, patterns, create)),
        ...foreign.letters.map(({ create }) => unlistedPlace(erasure, [], create)),
      ],
      consumers: unlisted.consumers,
    },
    queues: [...listed.queues, ...unlisted.queues],
  }
}

interface Routes {
  readonly listed: FoundConsumers<FullRoute>
  readonly unlisted: FoundConsumers<FullRoute>
  /** They take none of the events' sources. But a dead letter outlives its row, which may have had another. */
  readonly foreign: FoundConsumers<FullRoute>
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
  const foreign = await findForeignOnBus(deployment, known, unlisted)
  return { listed: await readAll(known), unlisted: await readAll(unlisted), foreign: await readAll(foreign) }
}

interface ConsumerLetters {
  /** A pattern that could not be read is undefined. */
  readonly patterns: readonly unknown[]
  readonly create: (judge?: Judge) => Place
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
    const why = whyFailed(error, erasure, 'consumer')
    letters.push({ patterns, create: () => unreadPlace(`consumer ${name}`, why) })
  }
  for (const route of routes)
    try {
      const consumer = await deployment.consumer(route)
      consumers.push(consumer)
      letters.push({
        patterns: route.patterns,
        create: (judge) => lettersPlace(erasure, route, consumer, judge),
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
