// A cache in front of `tx.get`, such as a DataLoader, gives a rerun the copy that an earlier run has read. The rerun does
// not call `tx.get`, so nothing would guard its put. The commit therefore keeps the earlier run's guard.
// docs/decisions/0041-reads-in-a-transaction.md explains why only a put gets that guard.

import { isOutboxError, type OutboxError } from '../errors.js'
import { warnOnce } from '../util/warn-once.js'
import type { Read } from './read-set.js'
import { type TransactItem, targets } from './transact-item.js'

export const CACHED_READ_ADVICE: string =
  'A transaction ran again, and put an item that only its earlier run had read. If a cache such as a DataLoader is in ' +
  "front of `tx.get`, create that cache inside the transaction's function. Otherwise read the item in each run. " +
  'See docs/unit-of-work.md#mistakes-to-avoid'

// A registered symbol, because a consumer's outbox can come from another copy of this package.
const HAS_STALE_CACHE = Symbol.for('serverless-outbox.has-stale-cache')

/** For each item that this run puts without reading it, returns the first read of an earlier run. Warns if there is one. */
export function findCachedReads(
  earlierReads: readonly Read[],
  reads: readonly Read[],
  actions: readonly TransactItem[],
): Read[] {
  if (earlierReads.length === 0) return []
  const cached = actions
    .filter((action) => action.Put && !reads.some((read) => targets(action, read)))
    .flatMap((action) => earlierReads.find((read) => targets(action, read)) ?? [])
  // The guard holds if the item is unchanged. But each run may have changed the cached object once more.
  if (cached.length > 0) warnOnce('OUTBOX_ATTEMPT_WITHOUT_READ', CACHED_READ_ADVICE)
  return cached
}

export function markStaleCache(conflict: OutboxError): OutboxError {
  return Object.defineProperty(conflict, HAS_STALE_CACHE, { value: true })
}

/** Whether another run would get the same stale copy, and fail in the same way. */
export function hasStaleCache(error: unknown): boolean {
  return isOutboxError(error, 'CONFLICT') && HAS_STALE_CACHE in error
}
