import type { OutboxEvent } from '../event/event-types.js'
import { sharedState } from '../util/shared-state.js'

function committedEvents(): WeakSet<OutboxEvent> {
  return sharedState('committed-events', () => new WeakSet())
}

/** Whether an outbox has committed the event, or has made its item for the caller's own transaction. */
export function wasCommitted(event: OutboxEvent): boolean {
  return committedEvents().has(event)
}

export function noteCommitted(events: readonly OutboxEvent[]): void {
  const committed = committedEvents()
  for (const event of events) committed.add(event)
}
