// An event that the outbox has not published is in no range. Without this check, a stopped outbox would look healthy.

import { MAX_SCANNED, pendingSince, UNPUBLISHED_OWNERS } from '../../../lib/store/backlog.js'
import { DEAD_OWNERS, OWNER, ownerOf } from '../../../lib/store/layout.js'
import type { IndexEntry, OwnerIndex } from '../../../lib/store/owner-index.js'
import { fenceTime, SHARD_NAMES, shardKey } from '../../../lib/store/row.js'
import { mapConcurrently } from '../../../lib/util/collections.js'
import { inlineCommand } from '../printed-command.js'
import { plural } from '../text.js'

/** How long a row may wait, in milliseconds. A scheduled one needs a sweep, and those can be an hour apart. */
const OVERDUE_AFTER_MS = { pending: 5 * 60_000, scheduled: 65 * 60_000, dead: 0 } as const
/** A partition begins with the rows that are due first. */
const ROWS_PER_PARTITION = 100
const CONCURRENT_PARTITIONS = 16

type Index = Pick<OwnerIndex, 'all' | 'page'>

/** Describes the overdue events that were already waiting at the end of the range. @throws the SDK's error */
export async function findUnpublishedGaps(
  index: Index,
  { region, until, now }: { readonly region: string; readonly until: number; readonly now: number },
): Promise<string[]> {
  const overdue = (await readUnpublished(index, region)).filter(
    (entry) =>
      (pendingSince(entry) ?? fenceTime(entry.due)) <
      Math.min(until, now - OVERDUE_AFTER_MS[readStatus(entry)]),
  )
  return [...Map.groupBy(overdue, readStatus)].map(
    ([status, { length }]) =>
      `At least ${plural(length, 'overdue event')} that the outbox has not published: see ${inlineCommand(`list --status ${status}`)}.`,
  )
}

async function readUnpublished(index: Index, region: string): Promise<IndexEntry[]> {
  const shards = UNPUBLISHED_OWNERS.flatMap((owner) =>
    SHARD_NAMES.map((name) => shardKey(owner, region, name)),
  )
  const all = await index.all(MAX_SCANNED, () => false)
  if (all !== undefined) return all.filter(({ shard }) => shards.includes(shard))
  const pages = await mapConcurrently(shards, (shard) => index.page({ shard, limit: ROWS_PER_PARTITION }), {
    concurrency: CONCURRENT_PARTITIONS,
  })
  return pages.flatMap(({ entries }) => entries)
}

function readStatus({ shard }: IndexEntry): keyof typeof OVERDUE_AFTER_MS {
  const owner = ownerOf(shard)
  if (owner === OWNER.schedule) return 'scheduled'
  return DEAD_OWNERS.some((dead) => dead === owner) ? 'dead' : 'pending'
}
