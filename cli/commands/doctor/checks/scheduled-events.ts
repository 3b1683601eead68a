// Finds scheduled events that a consumer used to take, and no longer does. `verify` reports such a loss only once
// the event is sent, and not if a filter has changed, or if another consumer takes the type.

import { eventTime } from '../../../../lib/event/event-time.js'
import { ATTRIBUTE, OWNER } from '../../../../lib/store/layout.js'
import { keyAttributes, rowIdentity, shardKey } from '../../../../lib/store/row.js'
import { detailOf } from '../../../replay/row-source.js'
import { inlineCommand } from '../../printed-command.js'
import { getItems } from '../../shared/aws/get-items.js'
import { matchPatterns } from '../../shared/aws/pattern-match.js'
import { periodsSince, type Subscription, wantsNow } from '../../shared/deployment/expected-delivery.js'
import { readSubscriptions } from '../../shared/deployment/subscriptions.js'
import { plural, shellWord } from '../../text.js'
import { type Answer, type Check, warning } from '../check.js'
import type { DoctorContext } from '../context.js'

const MAX_ROWS = 500

export interface ScheduledEvent {
  /** Milliseconds since the epoch. */
  readonly createdAt: number
  readonly source: string
  readonly type: string
  readonly detail: unknown
}

/** Reports nothing while the consumers take every event of the sample, or if `consumers` cannot list them. */
export const scheduledEvents: Check = {
  name: 'scheduled events',
  run: async (context) => {
    const { routes = [] } = (await context.consumers().catch(() => undefined)) ?? {}
    const events = routes.length === 0 ? [] : await sampleScheduledEvents(context)
    if (events.length === 0) return []
    const now = context.clock.now()
    const since = Math.min(now, ...events.map(({ createdAt }) => createdAt))
    // The check `patterns` names the consumers whose deployments cannot be read.
    const { subscriptions } = await readSubscriptions(context, {
      now,
      since,
      consumerStack: context.options.consumerStack,
      pageLimit: { stateAt: since },
    })
    return subscriptions.flatMap((subscription) => warnOfMissedEvents(subscription, events))
  },
}

/** The index lists each shard by due time, so the sample is spread over all entries. @throws the SDK's error */
async function sampleScheduledEvents(context: DoctorContext): Promise<ScheduledEvent[]> {
  const { clients, outbox, region, clock } = context
  // The check `stray rows` says why the index cannot be read.
  const { entries = [] } = (await context.sample().catch(() => undefined)) ?? {}
  const scheduled = entries.filter(({ shard }) => shard.startsWith(shardKey(OWNER.schedule, region, '')))
  const step = Math.ceil(scheduled.length / MAX_ROWS)
  const keys = scheduled.filter((_, place) => place % step === 0).map(({ key }) => key)
  const rows = await getItems(
    clients,
    outbox,
    keys.map((key) => keyAttributes(key, outbox.keys)),
    [ATTRIBUTE.source, ATTRIBUTE.type, ATTRIBUTE.detail],
    { isConsistent: false },
  )
  return keys.flatMap((key, place) => {
    const row = rows[place] ?? {}
    const { [ATTRIBUTE.source]: source, [ATTRIBUTE.type]: type } = row
    if (typeof source !== 'string' || typeof type !== 'string') return []
    const createdAt = eventTime(rowIdentity(key)?.eventId ?? '') ?? clock.now()
    return { createdAt, source, type, detail: detailOf(row) }
  })
}

/** Returns one warning for each event type. */
export function warnOfMissedEvents(subscription: Subscription, events: readonly ScheduledEvent[]): Answer[] {
  const missed = events.filter((event) => usedToTake(subscription, event) && !takesNow(subscription, event))
  return [...Map.groupBy(missed, ({ type }) => type)].map(([type, { length }]) =>
    warning(
      `${subscription.name} no longer takes at least ${plural(length, 'scheduled event')} of the type ${type}, and will not get them when they are sent`,
      `if it still needs them, give it back their event definition, handler and filter, until ${inlineCommand(`list --status scheduled --type ${shellWord(type)}`)} no longer shows them`,
    ),
  )
}

function usedToTake(subscription: Subscription, event: ScheduledEvent): boolean {
  return periodsSince(subscription, event.createdAt).some(
    ({ patterns, handles }) => matchPatterns(patterns, event) !== 'no' && handles?.(event.type) !== false,
  )
}

/** If the outbox has renamed the event's source, the new name counts too. The check `left behind` reports those rows. */
function takesNow(subscription: Subscription, event: ScheduledEvent): boolean {
  return wantsNow(subscription, event) !== 'no' && subscription.periods[0]?.handles?.(event.type) !== false
}
