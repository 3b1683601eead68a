// Decides which events a run leaves in the table and the archive. The command stores nothing, so those two places are all
// that leads the next run to an event's other copies. An event stays if erasing it would hide such a copy:
//
// 1. It may still reach a consumer's handler (`queue-place.ts`).
//    An event that is meant for a consumer that could not be read stays as well (`letters-place.ts`).
// 2. It has an unlisted source, and a place that may hold such events was not reached. That is a consumer that could not be
//    read (`consumer-places.ts`), a leftover (`former-places.ts`), or a consumer whose letters this run failed to erase.
// 3. It shows that `--archive-since` may have left out the aggregate's older events (`older-objects.ts`).
//
// Each of these places has a gap, so a run that keeps an event never succeeds.
// A kept event's dead letters stay too, as do those of a row that could not be deleted. Without them, `verify` would call
// the event missing, and a resend would deliver it.

import type { AggregateName } from '../arguments.js'
import type { Erasure } from './erasure.js'
import { type Finding, type IsKept, isReached, selectFindings } from './finding.js'
import { keepUnlistedEvents } from './unlisted-sources.js'

/** What the search found for one aggregate. */
interface Searched {
  readonly aggregate: AggregateName
  readonly erasure: Erasure
  readonly places: Readonly<Record<'queues' | 'listed' | 'former' | 'older', readonly Finding[]>>
}

/** @param erased the results of the steps so far */
export function findKeptEvents(plans: readonly Searched[], erased: readonly Finding[]): IsKept {
  const searched = plans.flatMap(({ places: { queues, listed, former, older } }) => [
    ...queues,
    ...listed,
    ...former,
    ...older,
  ])
  const keepers = [...searched, ...erased].flatMap(({ aggregate, kept = [] }) =>
    kept.length > 0 ? { aggregate, ids: new Set(kept) } : [],
  )
  return (aggregate, eventId) => keepers.some((one) => one.aggregate === aggregate && one.ids.has(eventId))
}

/**
 * Each result that has failed keeps the events of unlisted sources, and gains a gap that says so.
 *
 * @param erased the results of erasing the dead letters of those sources' consumers
 */
export function keepAfterFailures(plans: readonly Searched[], erased: readonly Finding[]): Finding[] {
  return plans.flatMap(({ aggregate, erasure }) =>
    selectFindings(erased, aggregate).map((one) => (isReached(one) ? one : keepUnlistedEvents(erasure, one))),
  )
}
