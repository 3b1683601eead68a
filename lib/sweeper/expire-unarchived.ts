import { BATCH_STATEMENT_MAX } from '../limits.js'
import { applyChanges } from '../store/apply-changes.js'
import { OWNER } from '../store/layout.js'
import type { OutboxStore, RowChange } from '../store/outbox-store.js'
import { type IndexEntry, indexPages, type OwnerIndex, rotatedShards } from '../store/owner-index.js'
import { fenceTime, rowIdentity, shardKey } from '../store/row.js'
import type { Clock } from '../util/clock.js'

interface ExpiryOptions {
  readonly store: OutboxStore
  readonly index: OwnerIndex
  readonly clock: Clock
  readonly random: () => number
  readonly region: string
  /** Index partitions that are known to be empty. */
  readonly empty: ReadonlySet<string>
}

/**
 * Sets a TTL on rows that were waiting for an archive that is now turned off. They expire when they would have been
 * archived, or now if that has passed. This is rare and not urgent, so a sweep only checks shards where the backlog
 * count found such rows. If the count did not cover them, it checks one shard.
 *
 * @returns false when some are left
 * @throws the SDK's error
 */
export async function expireUnarchived(options: ExpiryOptions, until: number): Promise<boolean> {
  const { clock, random, region } = options
  const shards = rotatedShards(random).map((name) => shardKey(OWNER.archive, region, name))
  const filled = shards.filter((shard) => !options.empty.has(shard))
  // If the index was too large to scan, we don't know which shards have rows.
  const some = filled.length === shards.length ? filled.slice(0, 1) : filled
  let isDone = true
  for (const shard of some) {
    if (clock.now() >= until) return false
    isDone = (await expireShard(options, shard, until)) && isDone
  }
  return isDone
}

async function expireShard(options: ExpiryOptions, shard: string, until: number): Promise<boolean> {
  const { index, store, clock, random } = options
  let isDone = true
  const shouldStop = (): boolean => clock.now() >= until
  for await (const page of indexPages(index, { shard, limit: BATCH_STATEMENT_MAX }, { shouldStop })) {
    const results = await applyChanges(
      // Skip items that are not outbox rows. IAM would deny any call that includes their keys.
      page.entries.flatMap((entry) =>
        rowIdentity(entry.key) === undefined ? [] : [expiry(entry, clock.now())],
      ),
      { store, clock, random, until },
    )
    isDone &&= results.every(({ kind }) => kind !== 'failed')
    if (page.next === undefined) return isDone
  }
  return false
}

function expiry({ key, due }: IndexEntry, now: number): RowChange {
  const at = fenceTime(due)
  const expiresAt = Math.ceil((Number.isNaN(at) ? now : Math.max(now, at)) / 1_000)
  return { key, transition: 'expire', values: { expiresAt } }
}
