import { earliestPublication, type ReplayFilters } from '../../replay/filters.js'
import type { Deployment } from '../shared/deployment/deployment.js'
import { readOtherRegions, readRetentionPeriods } from '../shared/rows/published-rows.js'
import { dueSpans, isAllIndexed, periodsIn } from '../shared/rows/retention-periods.js'

/** What the stack's history says about the rows of a time range. */
export interface IndexReach {
  /** None of them is due for the archive before this time. ISO 8601, UTC. @default - walk the whole index */
  readonly dueFrom?: string
  /** Some may have been published without an archive, and are in no index. */
  readonly hasUnindexed?: boolean
  /** All of them are in the index. The stack's history cannot show that for another Region's rows. */
  readonly isComplete?: boolean
}

/** It never throws, because a replay also works for a role that may not read its events. */
export async function readIndexReach(
  deployment: Deployment,
  filters: ReplayFilters,
  now: number,
): Promise<IndexReach> {
  const read = await Promise.all([readRetentionPeriods(deployment, now), readOtherRegions(deployment)]).catch(
    () => undefined,
  )
  if (read === undefined) return {}
  const [periods, otherRegions] = read
  // It has no end, because an event can be published any time after it occurred.
  const range = { from: earliestPublication(filters), to: Number.POSITIVE_INFINITY }
  const from = dueSpans(periods, range)[0]?.from ?? Number.NaN
  // After a takeover or a change of tables, rows can have another stack's retention.
  const isProven =
    Number.isFinite(from) &&
    otherRegions.length === 0 &&
    periodsIn(periods, range).every(({ tableName }) => tableName === deployment.outbox.tableName)
  const hasUnindexed = !isAllIndexed(periods, Date.parse(filters.since ?? '') || 0, now)
  return {
    dueFrom: isProven ? new Date(from).toISOString() : undefined,
    hasUnindexed,
    isComplete: !hasUnindexed && otherRegions.length === 0,
  }
}
