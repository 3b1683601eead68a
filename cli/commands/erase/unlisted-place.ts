// The dead letters of a consumer that takes none of the outbox's listed sources. It may be another service's, so it can fail
// the erasure only on evidence: its pattern takes one of the aggregate's events, or one of its letters can be such an event.
// Anything else is `not checked`. After a failure the events stay, because the next run needs that evidence.

import { ENVIRONMENT, parseSources } from '../../../lib/environment.js'
import { matchPatterns } from '../shared/aws/pattern-match.js'
import { type Letter, letterId } from '../shared/consumers/letter.js'
import { listUnlistedSources } from '../shared/deployment/row-sources.js'
import { isBare, type PublishedEvent } from './notes.js'
import { type Erasure, NOTHING, orGap, type Place } from './place.js'
import { type Judge, whoseLetters } from './whose-letters.js'

/** Erase this place before the table and the archive, because it decides whether their events stay. */
export function unlistedPlace(
  erasure: Erasure,
  patterns: readonly unknown[],
  createPlace: (judge: Judge) => Place,
): Place {
  const { aggregate, notes } = erasure
  const taken = notes.listMatching(patterns)
  const canBeOurs = createLetterTest(erasure, patterns, taken)
  const byIdOnly = { aggregate, published: notes.published, sources: [], patterns: [] }
  let hasEvidence = taken.length > 0
  const place: Place = createPlace((letters) => {
    const others = letters.filter((letter) => !canBeOurs(letter))
    for (const doubt of whoseLetters(others, byIdOnly).doubts)
      notes.addNotChecked(place.name, `${doubt}, unless another service sent it`)
    const verdict = whoseLetters(letters.filter(canBeOurs), byIdOnly)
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

/** Whether this outbox can have published a letter's event, supposing that the letter is about the aggregate. */
function createLetterTest(
  erasure: Erasure,
  patterns: readonly unknown[],
  taken: readonly PublishedEvent[],
): (letter: Letter) => boolean {
  const { outbox, notes, clock } = erasure
  const events = [...notes.published.values()]
  const listed = parseSources(outbox.environment)
  const unlisted = listUnlistedSources(erasure, events)
  const takesUnlisted = unlisted.some((source) => matchPatterns(patterns, { source }) !== 'no')
  const takesBareEvent = taken.some(isBare)
  // Events expire oldest first, and not before the retention has passed.
  const retention = Number(outbox.environment[ENVIRONMENT.retentionSeconds] ?? 0) * 1_000
  const hasAllSince = events.reduce(
    (since, { publishedAt }) => Math.min(publishedAt, since),
    clock.now() - retention,
  )
  return ({ shown, source, writtenFor }) => {
    if (notes.published.has(letterId(shown))) return true
    if (writtenFor === undefined) return takesBareEvent
    if (source !== undefined && listed.includes(source)) return true
    if (Date.parse(shown.occurredAt ?? '') >= hasAllSince) return false
    return source === undefined ? takesUnlisted : unlisted.includes(source)
  }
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
