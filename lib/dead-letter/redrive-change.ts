import { OWNER } from '../store/layout.js'
import type { RowChange } from '../store/outbox-store.js'
import { newFence, type RowIdentity, type RowKey, withOwner } from '../store/row.js'

interface DeadRow {
  readonly key: RowKey
  readonly identity: RowIdentity
  readonly shard: string
  readonly diedAt: string
}

/** Gives a dead row back to the sweeper, due at once. */
export function redriveChange(
  { key, identity, shard, diedAt }: DeadRow,
  now: number,
  redrivenBy: string,
): RowChange {
  const redrivenAt = new Date(now).toISOString()
  const values = {
    diedAt,
    newShard: withOwner(shard, OWNER.retry, identity),
    newDue: newFence(now),
    redrivenAt,
    redrivenBy,
  }
  return { key, transition: 'redrive', values }
}
