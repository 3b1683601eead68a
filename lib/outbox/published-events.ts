// Remembers which events an outbox has got, so that a consumer can tell whether its handler has only returned one.

import { type Cause, runningCauses } from '../event/context.js'
import type { OutboxEvent } from '../event/event-types.js'
import { countCreatedEvents, findingsOf } from '../event/validated-event.js'
import { sharedState } from '../util/shared-state.js'

function publishedEvents(): WeakSet<OutboxEvent> {
  return sharedState('published events', () => new WeakSet())
}

/** For each handled event, how many events had been created when a `transact` of its handler was last a repeat. */
function createdAtRepeat(): WeakMap<Cause, number> {
  return sharedState('created at repeat', () => new WeakMap())
}

/** Call this before the commit. If that fails, the caller gets the error, and decides what it means. */
export function notePublished(events: readonly OutboxEvent[]): void {
  const published = publishedEvents()
  for (const event of events) published.add(event)
}

/** A repeat skips its callback, which may have published any event that the running handler has created so far. */
export function noteRepeat(): void {
  for (const cause of runningCauses()) createdAtRepeat().set(cause, countCreatedEvents())
}

/** Whether an outbox has got the event, or a repeat of the running handler may stand for it. */
export function mayBePublished(event: OutboxEvent): boolean {
  const { serial = 0 } = findingsOf(event)
  const isBeforeRepeat = (cause: Cause): boolean => serial <= (createdAtRepeat().get(cause) ?? -1)
  return publishedEvents().has(event) || runningCauses().some(isBeforeRepeat)
}
