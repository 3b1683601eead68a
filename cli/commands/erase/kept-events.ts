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

interface KeptEvents {
  readonly isKept: IsKept
  /** The given results. One that failed has gained a gap that says which sources' events stay. */
  readonly unlisted: readonly Finding[]
}

/** @param erased the results of erasing the dead letters of unlisted sources' consumers */
export function findKeptEvents(plans: readonly Searched[], erased: readonly Finding[]): KeptEvents {
  const unlisted = plans.flatMap(({ aggregate, erasure }) =>
    selectFindings(erased, aggregate).map((one) => (isReached(one) ? one : keepUnlistedEvents(erasure, one))),
  )
  const searched = plans.flatMap(({ places: { queues, listed, former, older } }) => [
    ...queues,
    ...listed,
    ...former,
    ...older,
  ])
  return { isKept: collectKept([...searched, ...unlisted]), unlisted }
}

export function collectKept(findings: readonly Finding[]): IsKept {
  const keepers = findings.flatMap(({ aggregate, kept = [] }) =>
    kept.length > 0 ? { aggregate, ids: new Set(kept) } : [],
  )
  return (aggregate, eventId) => keepers.some((one) => one.aggregate === aggregate && one.ids.has(eventId))
}
