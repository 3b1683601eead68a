import { matchesFilters, type ReplayFilters, selectsUnpublished } from './filters.js'
import { type LeftOut, sumOf } from './replay-plan.js'
import type { ReplayedEvent } from './replayed-event.js'
import type { ReplaySource, SourceItem } from './source.js'

/** What a replay would send. */
interface Tally {
  readonly events: number
  /** Events by type, sorted by name. */
  readonly byType: Readonly<Record<string, number>>
  /** The earliest and the latest event by `occurredAt`. Both are null if there are no events. */
  readonly first: TalliedEvent | null
  readonly last: TalliedEvent | null
  readonly malformed: number
  readonly duplicates: number
  readonly unpublished: number
  readonly leftOut?: LeftOut
}

interface TalliedEvent {
  readonly eventId: string
  /** ISO 8601, UTC. */
  readonly occurredAt: string
}

interface TallyOptions {
  readonly source: ReplaySource
  readonly filters: ReplayFilters
  /** Called with the position of each event that matches the filters. */
  readonly onEvent?: (position: string) => void
  readonly onMalformed: (item: Extract<SourceItem, { kind: 'malformed' }>) => void
  readonly isInterrupted: () => boolean
}

/** Counts the events without sending them. Returns undefined if interrupted. @throws what the source throws */
export async function tally(options: TallyOptions): Promise<Tally | undefined> {
  const byType = new Map<string, number>()
  const counts = { event: 0, malformed: 0, duplicate: 0, unpublished: 0, passed: 0 }
  let first: TalliedEvent | null = null
  let last: TalliedEvent | null = null
  let leftOut: LeftOut | undefined
  for await (const item of options.source.read()) {
    if (options.isInterrupted()) return undefined
    if (item.kind === 'malformed') options.onMalformed(item)
    if (item.kind === 'unpublished' && !selectsUnpublished(item, options.filters)) continue
    if (item.kind !== 'event') {
      counts[item.kind] += 1
      continue
    }
    if (!matchesFilters(item.event, options.filters)) continue
    const { eventType } = item.event
    options.onEvent?.(item.position)
    if (item.leftOut !== undefined) {
      leftOut = sumOf(leftOut, { [item.leftOut]: 1 })
      continue
    }
    counts.event += 1
    byType.set(eventType, (byType.get(eventType) ?? 0) + 1)
    if (isBefore(item.event, first)) first = shown(item.event)
    if (last === null || !isBefore(item.event, last)) last = shown(item.event)
  }
  return {
    events: counts.event,
    byType: Object.fromEntries([...byType].sort(([a], [b]) => (a < b ? -1 : 1))),
    first,
    last,
    malformed: counts.malformed,
    duplicates: counts.duplicate,
    unpublished: counts.unpublished,
    ...(leftOut && { leftOut }),
  }
}

function isBefore({ occurredAt }: ReplayedEvent, other: TalliedEvent | null): boolean {
  return other === null || Date.parse(occurredAt) < Date.parse(other.occurredAt)
}

function shown({ eventId, occurredAt }: ReplayedEvent): TalliedEvent {
  return { eventId, occurredAt }
}
