// The dead letters of a consumer that takes none of the outbox's listed sources. It may be another service's, so it can fail
// the erasure only on evidence: its pattern takes one of the aggregate's events, or one of its letters is from this outbox.
// After a failure the events stay, because the next run needs that evidence.

import { parseSources } from '../../../lib/environment.js'
import { eventIdWords, inlineCommand } from '../printed-command.js'
import { type Letter, letterId } from '../shared/consumers/letter.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import { listUnlistedSources } from '../shared/deployment/row-sources.js'
import { listFirst } from '../text.js'
import { findConsumerStack, formatConsumerFlags } from './consumer-flags.js'
import { isBare, type PublishedEvent } from './notes.js'
import { type Erasure, NOTHING, orGap, type Place } from './place.js'
import { isSameAggregate, type Judge } from './whose-letters.js'

export interface ConsumerLetters extends Pick<Consumer, 'name' | 'functionName'> {
  /** A pattern that could not be read is undefined. */
  readonly patterns: readonly unknown[]
  readonly createPlace: (judge?: Judge) => Place
}

/** Erase this place before the table and the archive, because it decides whether their events stay. */
export async function unlistedPlace(
  erasure: Erasure,
  deployment: Deployment,
  consumer: ConsumerLetters,
): Promise<Place> {
  const { notes } = erasure
  const { name, patterns, createPlace } = consumer
  const flags = formatConsumerFlags(name, await findConsumerStack(deployment, consumer))
  const taken = notes.listMatching(patterns)
  const classify = createClassifier(erasure, taken)
  let hasEvidence = taken.length > 0
  const place: Place = createPlace((letters) => {
    const select = (kind: LetterKind): Letter[] => letters.filter((letter) => classify(letter) === kind)
    for (const why of describeLetters(select('possible'), flags)) {
      notes.addNotChecked(place.name, why)
      notes.consumersToCheck.add(name)
    }
    const verdict = { ours: select('ours'), doubts: describeLetters(select('likely'), flags) }
    hasEvidence ||= verdict.ours.length + verdict.doubts.length > 0
    return verdict
  })
  return {
    ...place,
    get isOnlyChecked() {
      return !hasEvidence
    },
    find: async () => {
      const finding = { ...NOTHING, ...(await orGap(erasure, place.find())) }
      if (hasEvidence) return finding
      for (const gap of finding.gaps) notes.addNotChecked(place.name, gap)
      return NOTHING
    },
    erase: async (feedback) => {
      if (!hasEvidence) return NOTHING
      const { events, gaps } = await orGap(erasure, place.erase(feedback))
      return { events, gaps: gaps.length === 0 ? [] : [...gaps, ...keepUnlistedEvents(erasure)] }
    },
  }
}

/**
 * - `ours`: the table or the archive has the letter's event.
 * - `likely`: the letter has a listed source, or can be one of the aggregate's bare events.
 * - `possible`: the letter names no aggregate, or has only the aggregate's name, which another service can use too.
 */
type LetterKind = 'ours' | 'likely' | 'possible' | 'unrelated'

function createClassifier(
  { aggregate, outbox, notes }: Erasure,
  taken: readonly PublishedEvent[],
): (letter: Letter) => LetterKind {
  const listed = parseSources(outbox.environment)
  const takesBareEvent = taken.some(isBare)
  return ({ shown, source, writtenFor }) => {
    const event = notes.published.get(letterId(shown))
    // Another service can forward an event under its own source or type, and keep the ID.
    const isPublished =
      event !== undefined && shown.type === event.type && (source ?? event.source) === event.source
    if (writtenFor === undefined) return isPublished || takesBareEvent ? 'likely' : 'possible'
    if (!isSameAggregate(writtenFor, aggregate)) return 'unrelated'
    if (isPublished) return 'ours'
    return source !== undefined && listed.includes(source) ? 'likely' : 'possible'
  }
}

/** One line for the user, if there are letters. */
function describeLetters(letters: readonly Letter[], flags: string): string[] {
  const ids = letters.map(({ shown }) => letterId(shown))
  if (ids[0] === undefined) return []
  const show = inlineCommand(`show ${flags} ${eventIdWords(ids[0])}`)
  return [
    `these dead letters may be the aggregate's: ${listFirst(ids)}. Look at each with ${show}. Drop it only if this outbox sent it for this aggregate. Otherwise its owner must redrive it`,
  ]
}

/** Leaves the rows and archive lines of unlisted sources to the next run, and returns the gaps that say so. */
export function keepUnlistedEvents(erasure: Erasure): string[] {
  const { published, kept } = erasure.notes
  const sources = listUnlistedSources(erasure, [...published.values()])
  for (const { eventId, source = '' } of published.values()) if (sources.includes(source)) kept.add(eventId)
  return sources.map(
    (source) => `the events of ${source} are kept, because the next run needs them to find their consumers`,
  )
}
