import { mapConcurrently } from '../../../lib/util/collections.js'
import type { Feedback } from '../operation.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import { type Deployment, once } from '../shared/deployment/deployment.js'
import type { Subscription } from '../shared/deployment/expected-delivery.js'
import { explainUnsearched, findProvenConsumers } from '../shared/deployment/find-consumers.js'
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
import { keepEventsOf, unlistedPlace } from './unlisted-place.js'

interface ConsumerPlaces {
  readonly letters: readonly Place[]
  /** The further consumers that an event's unlisted source leads to. */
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
    const letters = [unreadPlace('consumers', whyFailed(error, erasure), ...keepEventsOf(erasure, sources))]
    return { letters, unlisted: { letters: [], consumers: [] }, queues: [], routes: [], consumers: [] }
  }
  const listed = await createPlaces(erasure, deployment, found.listed, feedback)
  const unlisted = await createPlaces(erasure, withRowSources(deployment, sources), found.unlisted, feedback)
  const kept = found.mayHaveMore ? keepEventsOf(erasure, sources) : []
  return {
    letters: [...listed.letters, ...kept.map((gap) => unreadPlace('consumers', gap))],
    consumers: listed.consumers,
    routes: found.listed.routes,
    unlisted: {
      letters: unlisted.letters.map((letters) => unlistedPlace(erasure, letters, sources)),
      consumers: unlisted.consumers,
    },
    queues: [...listed.queues, ...unlisted.queues],
  }
}

interface Routes {
  readonly listed: FoundConsumers<FullRoute>
  readonly unlisted: FoundConsumers<FullRoute>
  /** A route or a stack could not be read, and its consumer may take only unlisted sources. */
  readonly mayHaveMore: boolean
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
  const mayHaveMore = known.unread.length > 0 || known.unsearched.some(({ stack }) => stack !== undefined)
  return { listed: await readAll(known), unlisted: await readAll(unlisted), mayHaveMore }
}

async function createPlaces(
  erasure: Erasure,
  deployment: Deployment,
  { routes, unread }: FoundConsumers<FullRoute>,
  feedback: Feedback,
): Promise<Pick<ConsumerPlaces, 'letters' | 'queues' | 'consumers'>> {
  const now = erasure.clock.now()
  // Without them, an event that a position has passed is reported as not checked.
  const deployed = once(() => readSubscriptions(deployment, { now, since: now }).catch(() => undefined))
  const letters: Place[] = []
  const queues: Place[] = []
  const consumers: Consumer[] = []
  const addUnread = (name: string, error: unknown): void =>
    void letters.push(unreadPlace(`consumer ${name}`, whyFailed(error, erasure, 'consumer')))
  for (const route of routes)
    try {
      const consumer = await deployment.consumer(route)
      consumers.push(consumer)
      letters.push(lettersPlace(erasure, route, consumer))
      const subscription = async (): Promise<Subscription | undefined> =>
        (await deployed())?.subscriptions.find(({ queueArn }) => queueArn === route.queueArn)
      queues.push(queuePlace(erasure, route.patterns, consumer, feedback, subscription))
    } catch (error) {
      addUnread(route.name, error)
    }
  for (const { name, error } of unread) addUnread(name, error)
  return { letters, queues, consumers }
}
