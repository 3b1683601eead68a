// The dead letters of a consumer that takes only sources which the outbox does not list.

import { UNLISTED_REASON } from '../shared/deployment/row-sources.js'
import { type Erasure, NOTHING, orGap, type Place } from './place.js'

/** Erase this place before the table and the archive, because a second run needs their events to find the consumer. */
export function unlistedPlace(erasure: Erasure, letters: Place, sources: readonly string[]): Place {
  return {
    ...letters,
    erase: async (feedback) => {
      const { events, gaps } = await orGap(erasure, letters.erase(feedback))
      return { events, gaps: gaps.length === 0 ? [] : [...gaps, ...keepEventsOf(erasure, sources)] }
    },
  }
}

/** A consumer of another outbox or app counts as ours only if it has a dead letter of one of the aggregate's events. */
export function foreignPlace(erasure: Erasure, letters: Place): Place {
  const { notes } = erasure
  const { name } = letters
  let isOurs = false
  return {
    ...letters,
    get isOnlyChecked() {
      return !isOurs
    },
    find: async () => {
      const finding = { ...NOTHING, ...(await orGap(erasure, letters.find())) }
      isOurs ||= finding.events > 0
      if (isOurs) return finding
      if (finding.gaps.length > 0) notes.addNotChecked(name, UNLISTED_REASON)
      return NOTHING
    },
    erase: async (feedback) => (isOurs ? letters.erase(feedback) : NOTHING),
  }
}

/** Leaves these sources' rows and archive lines to the next run, and returns the gap that says so. */
export function keepEventsOf({ notes }: Erasure, sources: readonly string[]): string[] {
  for (const { eventId, source = '' } of notes.published.values())
    if (sources.includes(source)) notes.kept.add(eventId)
  return sources.map(
    (source) => `the events of ${source} are kept, because the next run needs them to find their consumers`,
  )
}
