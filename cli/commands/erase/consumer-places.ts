import { parseSources } from '../../../lib/environment.js'
import { mapConcurrently } from '../../../lib/util/collections.js'
import type { Feedback } from '../operation.js'
import { queueDepth, queueUrl } from '../shared/aws/queues.js'
import { DeadLetters, type Survey } from '../shared/consumers/dead-letters.js'
import type { Letter } from '../shared/consumers/letter.js'
import { Removal } from '../shared/consumers/remove-letters.js'
import type { Plan } from '../shared/consumers/report.js'
import { removeInRounds } from '../shared/consumers/rounds.js'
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
import { plural } from '../text.js'
import { noteOtherTargets } from './other-copies.js'
import { type Erasure, type Outcome, type Place, whyFailed } from './place.js'
import { queuePlace } from './queue-place.js'
import { keepEventsOf, unlistedPlace } from './unlisted-place.js'
import { whoseLetters } from './whose-letters.js'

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

/** What was not seen may be the aggregate's dead letter, so it counts as not delivered. */
const UNKNOWN = 'unknown'

function unreadPlace(name: string, ...gaps: string[]): Place {
  const outcome = async () => ({ events: 0, undelivered: [UNKNOWN], gaps })
  return { name, find: outcome, erase: outcome }
}

type LettersRoute = Pick<FullRoute, 'undeliveredArns' | 'unsourced'>

export function lettersPlace(erasure: Erasure, route: LettersRoute, consumer: Consumer): Place {
  const { clients, options, clock, notes } = erasure
  const source = new DeadLetters(clients, consumer, options, clock)
  const choice = chooser(erasure, route, consumer)
  /** These messages may be the aggregate's. On a custom bus, `outbox recover` needs the event's row to deliver them. */
  const stuck = async (): Promise<string[]> => {
    let count = 0
    for (const arn of route.undeliveredArns) count += (await queueDepth(clients, queueUrl(clients, arn))) ?? 0
    return count === 0 ? [] : [`${plural(count, 'message')} of any aggregate in its undelivered queue`]
  }
  const notSearched = (what: string): string =>
    `not searched: ${what}. Deliver them as docs/operations.md#consumer-undelivered says`
  return {
    name: `consumer ${consumer.name}`,
    find: async () => {
      const survey = await source.survey()
      const { chosen, gaps } = choice.planOf(survey)
      for (const { writtenFor } of survey.letters)
        if (writtenFor !== undefined) notes.similar.note(writtenFor)
      notes.dead.set(
        consumer.queueUrl,
        survey.letters.map(({ shown }) => shown),
      )
      notes.deadReadAt = clock.now()
      const dead =
        chosen.length > 0 ? [plural(chosen.length, 'dead letter')] : gaps.length > 0 ? [UNKNOWN] : []
      const messages = await stuck()
      return {
        events: chosen.length,
        undelivered: [...dead, ...messages],
        gaps: [...gaps, ...messages.map(notSearched)],
      }
    },
    erase: async ({ isInterrupted }) => {
      const { events, gaps } = await eraseLetters(erasure, source, choice, isInterrupted)
      return { events, gaps: [...gaps, ...(await stuck()).map(notSearched)] }
    },
    close: () => source.close(),
  }
}

interface Chooser {
  readonly select: (letters: readonly Letter[]) => Letter[]
  readonly planOf: (survey: Survey, chosen?: readonly Letter[]) => Plan
}

function chooser({ aggregate, outbox, notes }: Erasure, route: LettersRoute, consumer: Consumer): Chooser {
  const wanted = {
    aggregate,
    published: notes.published,
    patterns: route.unsourced,
    sources: parseSources(outbox.environment),
  }
  const orWait = consumer.bucket === undefined ? '' : ', or wait until they have moved to the bucket'
  const remedy = `Run it again. If they are still hidden, redrive or drop the dead letters in front of them${orWait}`
  const select = (letters: readonly Letter[]): Letter[] =>
    whoseLetters(letters, wanted).ours.filter(({ shown }) => !notes.awaited.has(shown.eventId ?? ''))
  return {
    select,
    planOf: ({ letters, gaps, unseen, cutGroups }, chosen = select(letters)) => {
      // The queue's gap comes first.
      const explained = gaps.map((gap, at) => (at === 0 && unseen > 0 ? `${gap}. ${remedy}` : gap))
      // SQS's count may be too low, so it does not prove that such a group ends there.
      if (unseen === 0 && cutGroups.size > 0)
        explained.push(`SQS shows only the first ten of a FIFO group, so there may be more. ${remedy}`)
      const { doubts } = whoseLetters(letters, wanted)
      return {
        chosen,
        skipped: [],
        unseen: Math.max(unseen, cutGroups.size),
        gaps: [...explained, ...doubts],
      }
    },
  }
}

/** It looks again first, because the keeper may have moved letters while the user read the plan. */
async function eraseLetters(
  erasure: Erasure,
  source: DeadLetters,
  { select, planOf }: Chooser,
  isInterrupted: () => boolean,
): Promise<Outcome> {
  const { options } = erasure
  const removal = new Removal(source, {
    first: async () => undefined,
    keepsOrder: false,
    isInterrupted,
    onRemoved: () => undefined,
  })
  const survey = await source.survey()
  const rounds = {
    // A cut group may hide any number of letters, and the user has agreed to erase them all.
    survey: { ...survey, unseen: Math.max(survey.unseen, survey.cutGroups.size) },
    plan: planOf(survey),
    looksAgain: true,
    select,
    planOf,
    isNew: () => false,
    whyNew: 'it died during this run',
  } as const
  const last = options.undelivered ? await removeInRounds(source, removal, rounds, options) : rounds.plan
  const { removed, failures } = removal
  const left = [...last.chosen, ...last.skipped.map(({ letter }) => letter)].filter(
    ({ shown }) => !removed.has(shown.messageId) && !failures.has(shown.messageId),
  )
  return {
    events: removed.size,
    gaps: [
      ...last.gaps,
      ...[...failures].map(([id, { error }]) => `message ${id}: ${whyFailed(error, erasure, 'consumer')}`),
      ...(left.length === 0 ? [] : [`${plural(left.length, 'dead letter')} left: run it again`]),
    ],
  }
}
