// A consumer can have handled an event from before its subscription, if a replay has sent it. The inbox forgets that
// after its `ttl`, but a replay's record never expires. The record has no list of events, only the flags that chose them.

import { REPLAY_PREFIX } from '../../../lib/store/layout.js'
import { matchesFilters, type ReplayFilters } from '../../replay/filters.js'
import type { ReplayRecord } from '../../replay/replay-plan.js'
import { parseReplayRecords } from '../../replay/replay-records.js'
import { goOnIfDenied } from '../errors.js'
import { readPartition } from '../shared/aws/read-partition.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import { expectedDelivery, periodsSince, type Subscription } from '../shared/deployment/expected-delivery.js'
import type { Span } from '../shared/rows/retention-periods.js'
import type { Candidate } from './candidate.js'
import { getsReplay } from './forgotten-events.js'

/** A replay that may have reached the consumer, and the span in which it ran. */
export interface EarlierReplay extends Span {
  readonly filters: ReplayFilters
  /** It went to the consumer's queue without `subscribed`, so the consumer also got what its patterns exclude. */
  readonly bypassesPatterns?: boolean
}

interface ReplaySearch {
  readonly subscription: Subscription
  /** The inbox has forgotten what it handled until this time. Milliseconds since the epoch. */
  readonly forgottenUntil: number
  /** The replay that is being resumed. It continues behind what it has sent. */
  readonly resumedId?: string
}

/** If a record cannot be read, we assume a replay of every event, which the inbox has just forgotten. @throws the SDK's error */
export async function readEarlierReplays(
  { clients, outbox }: Deployment,
  { subscription, forgottenUntil, resumedId }: ReplaySearch,
): Promise<EarlierReplay[]> {
  const items = await readPartition(clients, outbox, `${REPLAY_PREFIX}${outbox.name}`).catch(goOnIfDenied)
  const records = parseReplayRecords(items ?? [])
  const known = records
    .filter((record) => record.id !== resumedId && mayHaveSent(record) && wentTo(subscription, record))
    .map(({ plan, startedAt, updatedAt }) => ({
      from: Date.parse(startedAt),
      to: Date.parse(updatedAt),
      filters: plan.filters,
      bypassesPatterns: plan.consumer !== undefined && !plan.subscribed,
    }))
  const unread = { from: forgottenUntil, to: forgottenUntil, filters: {} }
  return records.length === items?.length ? known : [...known, unread]
}

/** A resend, a redrive or a second run sends only what the consumer was owed. A killed run has not saved its last count, and EventBridge reports none. */
function mayHaveSent({ plan, state, progress }: ReplayRecord): boolean {
  if (plan.filters.context?.['command'] !== undefined || plan.again !== undefined) return false
  return progress.sent > 0 || state === 'running' || plan.from === 'event-bridge'
}

/** A record keeps the name that the consumer had then. */
function wentTo(subscription: Subscription, { plan: { consumer }, startedAt }: ReplayRecord): boolean {
  const periods = periodsSince(subscription, Date.parse(startedAt))
  return consumer === undefined
    ? periods.some((one) =>
        getsReplay({ ...subscription, patterns: one.patterns.concat(one.unprovenPatterns) }),
      )
    : [subscription, ...periods].some(({ name }) => name === consumer.name)
}

/** Whether that replay chose the event, and the consumer then had a handler for it. */
export function mayHaveDelivered(
  { from, to, filters, bypassesPatterns }: EarlierReplay,
  subscription: Subscription,
  event: Candidate,
): boolean {
  if (event.publishedAt > to || !matchesFilters(event.replayed, filters)) return false
  return [from, to].some((at) => {
    if (!bypassesPatterns) return expectedDelivery(subscription, event, at).kind !== 'earlier'
    const period = subscription.periods.find((one) => one.from <= at)
    return period !== undefined && period.handles?.(event.replayed.eventType) !== false
  })
}
