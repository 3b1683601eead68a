import { BATCH_GET_MAX_KEYS } from '../../../lib/limits.js'
import { matchesFilters } from '../../replay/filters.js'
import type { ReplayedEvent } from '../../replay/replayed-event.js'
import type { ReplaySource } from '../../replay/source.js'
import type { PlannedReplay } from './results.js'

/** The events that the replay has yet to send, in batches that fit into one read of an inbox. @throws what the source throws */
export async function* readEventsToSend(
  source: ReplaySource,
  { plan, before }: Pick<PlannedReplay, 'plan' | 'before'>,
): AsyncGenerator<ReplayedEvent[]> {
  const batch: ReplayedEvent[] = []
  for await (const item of source.read(before?.progress.position)) {
    if (item.kind !== 'event' || item.leftOut !== undefined || !matchesFilters(item.event, plan.filters))
      continue
    if (batch.push(item.event) === BATCH_GET_MAX_KEYS) yield batch.splice(0)
  }
  if (batch.length > 0) yield batch
}
