import type { Aggregate } from '../../../lib/consumer/inbox/inbox-store.js'
import { metadataIn } from '../../../lib/event/detail.js'
import { dueTime } from '../../../lib/event/due-time.js'
import { aggregateKey } from '../../../lib/store/row.js'
import { sortWithinGroups } from '../../../lib/util/collections.js'
import type { StrandedTimer } from '../shared/deployment/stranded-timers.js'
import { compareTimes, inHistoryOrder, positionIn } from '../shared/events/places.js'
import type { EventFacts } from '../shared/outcomes/outcome.js'
import type { PublishedEvent } from '../shared/rows/published-rows.js'

/** What `verify` remembers of a published event. The payload is left out, because there can be many. */
export interface CheckedEvent extends EventFacts, Aggregate {
  readonly type: string
  readonly publishedAt: number
  readonly mayBeForeign?: boolean
  /** `replay --again` has reopened it, and `publishedAt` is that time (`second-runs.ts`). */
  readonly isSecondRun?: boolean
  /** Only for a timer that was sent while nobody took its type. */
  readonly stranded?: StrandedTimer
}

export function toCheckedEvent(row: PublishedEvent): CheckedEvent {
  const metadata = metadataIn(row.detail)
  return {
    eventId: row.eventId,
    type: row.eventType,
    aggregateType: row.aggregateType,
    aggregateId: row.aggregateId,
    occurredAt: row.occurredAt,
    publishedAt: row.publishedAt,
    dueAt: dueTime(row.occurredAt, metadata),
    mayBeForeign: row.mayBeForeign,
    status: 'published',
    position: positionIn(metadata),
    // The verdict only asks whether the detail lacks its metadata.
    detail: metadata['eventId'] === undefined ? {} : undefined,
  }
}

/** Oldest first. Writers' clocks differ, so the versions decide within an aggregate. */
export function sortForSending<One extends { readonly event: CheckedEvent }>(items: readonly One[]): One[] {
  const histories = Map.groupBy(
    items.map(({ event }) => event),
    aggregateKey,
  ).values()
  const ranks = new Map([...histories].flatMap(inHistoryOrder).map((event, rank) => [event, rank]))
  return sortWithinGroups(
    [...items].sort((a, b) => compareTimes(a.event, b.event)),
    ({ event }) => aggregateKey(event),
    (a, b) => (ranks.get(a.event) ?? 0) - (ranks.get(b.event) ?? 0),
  )
}
