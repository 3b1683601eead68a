// The dead letters of a consumer that takes only sources which the outbox does not list. Only the aggregate's events lead
// to that consumer, so they stay until it has been searched in full.

import { type Erasure, orGap, type Place } from './place.js'

/** Erase this place before the table and the archive, because it decides whether their events stay. */
export function unlistedPlace(erasure: Erasure, letters: Place, sources: readonly string[]): Place {
  return {
    ...letters,
    erase: async (feedback) => {
      const { events, gaps } = await orGap(erasure, letters.erase(feedback))
      return { events, gaps: gaps.length === 0 ? [] : [...gaps, ...keepEventsOf(erasure, sources)] }
    },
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
