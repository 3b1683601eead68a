// For the commands that read both the table and the archive: says if a part of their range is in neither any more.

import { ENVIRONMENT } from '../../../../lib/environment.js'
import { ignoreDenials } from '../../denied-reads.js'
import type { FilterOptions } from '../../filter-options.js'
import { isoTime } from '../../text.js'
import type { Deployment } from '../deployment/deployment.js'
import { readRetentionPeriods } from './published-rows.js'
import { findKeptSince, type RetentionPeriod, retentionPeriods } from './retention-periods.js'

/** Undefined if the flags name no range, or if nothing in it has expired. Never throws. */
export async function describeDeletedEvents(
  deployment: Deployment,
  { since, until, event }: Pick<FilterOptions, 'since' | 'until' | 'event'>,
  now: number,
): Promise<string | undefined> {
  // One event is either found or not.
  if (event !== undefined || (since ?? until) === undefined) return undefined
  const range = { from: Date.parse(since ?? '') || 0, to: Date.parse(until ?? '') || now }
  const periods =
    (await ignoreDenials(() => readRetentionPeriods(deployment, now)).catch(() => undefined)) ??
    (await assumePeriods(deployment))
  const { environment } = deployment.outbox
  const inArchive = Number(environment[ENVIRONMENT.keepArchiveSeconds]) * 1_000 || Number.POSITIVE_INFINITY
  const lifetimes = periods.map((one) =>
    one.isArchived ? { ...one, retention: (one.retention ?? 0) + inArchive } : one,
  )
  const keptSince = findKeptSince(lifetimes, range, now)
  return keptSince === undefined
    ? undefined
    : `Events from before ${isoTime(keptSince)} may have expired, and are in no archive. Use a later --since`
}

/** Without a stack, or for a role that may not read its events, today's settings count for as long as the table has existed. */
async function assumePeriods({ outbox, table }: Deployment): Promise<RetentionPeriod[]> {
  const createdAt = (await ignoreDenials(table).catch(() => undefined))?.CreationDateTime?.getTime() ?? 0
  return retentionPeriods({ changes: [] }, outbox).map((one) => ({ ...one, from: createdAt }))
}
