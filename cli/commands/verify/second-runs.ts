// An event that `replay --again` has reopened is owed to its consumer once more. For that consumer, it counts as published at
// that time, so every proof of a loss works as for a first run. Its row may be far outside the range, or in the archive.

import { BATCH_GET_MAX_KEYS } from '../../../lib/limits.js'
import { chunk } from '../../../lib/util/collections.js'
import { readSecondRuns } from '../shared/events/second-run-log.js'
import { readReopenings } from '../shared/outcomes/reopenings.js'
import type { CheckedConsumer } from './checked-consumers.js'
import type { CheckedEvent } from './checked-event.js'
import type { SubscribedEvent } from './consumer-snapshot.js'
import type { VerifyContext } from './options.js'

/** How far an operator's clock may be behind, which dates the log. AWS accepts a signature that is 15 minutes off. */
export const OPERATOR_BEHIND_MS: number = 15 * 60_000

/** By the consumer's name, and then by the event's ID. */
export type LoggedEvents = ReadonlyMap<string, Map<string, CheckedEvent>>

/**
 * The events that were logged in this span. Times are milliseconds since the epoch.
 *
 * @param isUnsettled replaces the start of the span, if the hourly check asks
 * @throws the SDK's error
 */
export async function readLoggedEvents(
  { clients, outbox, clock }: VerifyContext,
  { since, until }: { readonly since: number; readonly until: number },
  isUnsettled: (event: CheckedEvent) => boolean = ({ publishedAt }) => publishedAt >= since,
): Promise<LoggedEvents> {
  const logged = new Map<string, Map<string, CheckedEvent>>()
  const entries = await readSecondRuns(clients, outbox, since - OPERATOR_BEHIND_MS, clock.now())
  for (const { consumer, at, events } of entries.filter((entry) => entry.at < until))
    for (const { eventType: type, ...rest } of events) {
      const event = { ...rest, type, status: 'published', publishedAt: at } as const
      if (isUnsettled(event))
        logged.set(consumer, (logged.get(consumer) ?? new Map()).set(event.eventId, event))
    }
  return logged
}

/** Leaves out what a killed command has logged and not reopened, and what was meant for a namesake. @throws the SDK's error */
export async function* findOwedSecondRuns(
  { clients }: VerifyContext,
  { consumer, subscription }: CheckedConsumer,
  logged: readonly CheckedEvent[],
): AsyncGenerator<SubscribedEvent[]> {
  const handled = logged.filter(({ type }) => subscription.periods[0]?.handles?.(type) !== false)
  for (const events of chunk(handled, BATCH_GET_MAX_KEYS)) {
    const reopenings = await readReopenings(
      clients,
      consumer,
      events.map(({ eventId }) => eventId),
    )
    yield events
      .filter((_, at) => reopenings[at])
      .map((event) => ({ event, expectation: { kind: 'expected' } }))
  }
}
