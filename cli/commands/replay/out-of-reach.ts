// A replay sends what is left of its range, and then fails if a part of the range is gone.

import { eventBridgeArchive } from '../../replay/event-bridge-replay.js'
import type { ReplayPlan } from '../../replay/replay-plan.js'
import type { FilterOptions } from '../filter-options.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import { describeDeletedEvents } from '../shared/rows/deleted-events.js'
import { readRetentionPeriods } from '../shared/rows/published-rows.js'
import { findKeptSince, RANGE_SLACK } from '../shared/rows/retention-periods.js'
import { isoTime } from '../text.js'

/** @param flags the range as the user has named it. @throws ReplayError, the SDK's error */
export function describeOutOfReach(
  deployment: Deployment,
  plan: ReplayPlan,
  flags: FilterOptions,
  now: number,
): Promise<string | undefined> {
  return plan.from === 'event-bridge'
    ? describeUnarchived(deployment, plan, now)
    : describeDeletedEvents(deployment, flags, now)
}

/** EventBridge's archive has its own retention, and may be younger than the outbox. */
async function describeUnarchived(
  deployment: Deployment,
  { eventBusArn, archive, filters: { since = '', until = '' } }: ReplayPlan,
  now: number,
): Promise<string | undefined> {
  const { createdAt, retention } = await eventBridgeArchive(deployment.clients.events, eventBusArn, archive)
  const deployed = await readRetentionPeriods(deployment, now).catch(() => [])
  const periods = [
    { from: Math.min(...deployed.map(({ from }) => from)), to: createdAt - RANGE_SLACK, retention: 0 },
    { from: createdAt, to: now, retention },
  ].map((period) => ({ ...period, isIndexed: false, isArchived: false }))
  const keptSince = findKeptSince(periods, { from: Date.parse(since), to: Date.parse(until) }, now)
  return keptSince === undefined
    ? undefined
    : `EventBridge's archive ${archive} has no events from before ${isoTime(Math.max(keptSince, createdAt))}. Use a later --since`
}
