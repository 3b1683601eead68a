// A consumer's dead letters, in its queue and its bucket.

import { parseSources } from '../../../lib/environment.js'
import { queueDepth, queueUrl } from '../shared/aws/queues.js'
import { DeadLetters, type Survey } from '../shared/consumers/dead-letters.js'
import type { Letter } from '../shared/consumers/letter.js'
import { Removal } from '../shared/consumers/remove-letters.js'
import type { Plan } from '../shared/consumers/report.js'
import { removeInRounds } from '../shared/consumers/rounds.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import type { FullRoute } from '../shared/deployment/listeners.js'
import { plural } from '../text.js'
import { type Erasure, type Outcome, type Place, whyFailed } from './place.js'
import { type Judge, whoseLetters } from './whose-letters.js'

/** What was not seen may be the aggregate's dead letter, so it counts as not delivered. */
const UNKNOWN = 'unknown'

export function unreadPlace(name: string, ...gaps: string[]): Place {
  const outcome = async () => ({ events: 0, undelivered: [UNKNOWN], gaps })
  return { name, find: outcome, erase: outcome }
}

type LettersRoute = Pick<FullRoute, 'undeliveredArns' | 'unsourced'>

export function lettersPlace(
  erasure: Erasure,
  route: LettersRoute,
  consumer: Consumer,
  judge: Judge = judgeBySource(erasure, route),
): Place {
  const { clients, options, clock, notes } = erasure
  const source = new DeadLetters(clients, consumer, options, clock)
  const choice = chooser(erasure, consumer, judge)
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

/** For a consumer of the outbox's sources. Its letters can also show that the user meant a similar name. */
function judgeBySource({ aggregate, outbox, notes }: Erasure, { unsourced }: LettersRoute): Judge {
  const sources = parseSources(outbox.environment)
  return (letters) => {
    for (const { writtenFor } of letters) if (writtenFor !== undefined) notes.similar.note(writtenFor)
    return whoseLetters(letters, { aggregate, published: notes.published, patterns: unsourced, sources })
  }
}

interface Chooser {
  readonly select: (letters: readonly Letter[]) => Letter[]
  readonly planOf: (survey: Survey, chosen?: readonly Letter[]) => Plan
}

function chooser({ notes }: Erasure, consumer: Consumer, judge: Judge): Chooser {
  const orWait = consumer.bucket === undefined ? '' : ', or wait until they have moved to the bucket'
  const remedy = `Run it again. If they are still hidden, redrive or drop the dead letters in front of them${orWait}`
  const select = (letters: readonly Letter[]): Letter[] =>
    judge(letters).ours.filter(({ shown }) => !notes.awaited.has(shown.eventId ?? ''))
  return {
    select,
    planOf: ({ letters, gaps, unseen, cutGroups }, chosen = select(letters)) => {
      // The queue's gap comes first.
      const explained = gaps.map((gap, at) => (at === 0 && unseen > 0 ? `${gap}. ${remedy}` : gap))
      // SQS's count may be too low, so it does not prove that such a group ends there.
      if (unseen === 0 && cutGroups.size > 0)
        explained.push(`SQS shows only the first ten of a FIFO group, so there may be more. ${remedy}`)
      const { doubts } = judge(letters)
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
