import type { OutboxEvent } from '../event/event-types.js'
import { sharedState } from '../util/shared-state.js'
import { warnOnce } from '../util/warn-once.js'

function tablesOfEvents(): WeakMap<OutboxEvent, string> {
  return sharedState('tables-of-events', () => new WeakMap())
}

/** Whether an outbox has committed the event, or has made its item for the caller's own transaction. */
export function wasCommitted(event: OutboxEvent): boolean {
  return tablesOfEvents().has(event)
}

/**
 * Remembers which table got these events, and warns if another table already has one of them. It cannot be an error,
 * because it works on a classic bus, and a writer does not know its bus.
 */
export function noteCommitted(events: readonly OutboxEvent[], tableName: string): void {
  const tables = tablesOfEvents()
  for (const event of events) {
    const first = tables.get(event) ?? tableName
    tables.set(event, first)
    if (first !== tableName)
      warnOnce(
        'OUTBOX_EVENT_IN_TWO_OUTBOXES',
        `The same \`${event.eventType}\` event was given to the outboxes in tables \`${first}\` and \`${tableName}\`. ` +
          'Both copies have one ID, so a custom event bus or an inbox that gets both drops the second as a duplicate. ' +
          'Call `create` once for each outbox',
      )
  }
}
