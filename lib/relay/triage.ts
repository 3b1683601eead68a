import type { DynamoDBRecord, AttributeValue as StreamValue } from 'aws-lambda'
import { aggregateOfRow, type PendingRow, readRow } from '../delivery/pending-row.js'
import type { KeyNames } from '../environment.js'
import { ATTRIBUTE, OWNER, PENDING_OWNERS } from '../store/layout.js'
import type { StoredRow } from '../store/outbox-store.js'
import { fenceTime, keyText, regionIn, SHARD_NAMES, shardKey, shardOf } from '../store/row.js'

/** The rows of a batch, grouped by what the lookup found. */
export interface Triage {
  /** The relay still owns these rows, and delivers them as they are in the table. */
  readonly deliver: readonly PendingRow[]
  /**
   * The relay owns these too, but the sweeper has an earlier event of the same aggregate from this batch. That happens
   * after a crash between two hand-overs. Each row maps to the latest such event's fence, and is handed over behind it.
   */
  readonly follow: ReadonlyMap<PendingRow, string>
  /** Held, because the lookup failed for this row or for an earlier event of its aggregate. */
  readonly unread: readonly PendingRow[]
  /** The row was deleted or replaced. */
  readonly vanished: readonly PendingRow[]
  /** Nothing to do: the row is published, dead, or with the sweeper. */
  readonly settled: readonly PendingRow[]
  /** Another Region has taken the row over. */
  readonly elsewhere: readonly PendingRow[]
  /** The row was edited into a status, shard or due time that no worker looks for. */
  readonly invalid: readonly PendingRow[]
}

/** A row's state. The values can be anything, because people edit rows. */
interface State {
  readonly status: unknown
  readonly shard: string
  readonly due: string
}

/**
 * @param rows the rows from the stream records, in sending order
 * @param stored the same rows, read from the table
 * @param unread the keys that could not be read in time
 * @param region this relay's Region
 */
export function triage(
  rows: readonly PendingRow[],
  stored: ReadonlyMap<string, StoredRow>,
  unread: ReadonlySet<string>,
  region: string,
): Triage {
  const deliver: PendingRow[] = []
  const follow = new Map<PendingRow, string>()
  const held: PendingRow[] = []
  const vanished: PendingRow[] = []
  const settled: PendingRow[] = []
  const elsewhere: PendingRow[] = []
  const invalid: PendingRow[] = []
  /** For each aggregate, the latest fence seen so far among the rows that the sweeper owns. */
  const withSweeper = new Map<string, string>()
  const unreadAggregates = new Set<string>()
  for (const row of rows) {
    const key = keyText(row.key)
    const item = stored.get(key)
    const aggregate = aggregateOfRow(row)
    if (unread.has(key)) {
      held.push(row)
      unreadAggregates.add(aggregate)
      continue
    }
    if (item === undefined) {
      vanished.push(row)
      continue
    }
    const state = stateOf(item)
    if (isAnotherRegions(state, region)) elsewhere.push(row)
    else if (isStray(state, row, region)) {
      invalid.push(row)
      noteSweepers(aggregate, state)
    } else if (state.status !== 'PENDING' || owner(state) !== OWNER.relay) {
      settled.push(row)
      noteSweepers(aggregate, state)
    } else if (state.due !== row.due) vanished.push(row)
    // It must not overtake an earlier event whose state is unknown.
    else if (unreadAggregates.has(aggregate)) held.push(row)
    else {
      const current = readRow(item, row.key)
      const after = withSweeper.get(aggregate)
      if (current === undefined) invalid.push(row)
      else if (after === undefined) deliver.push(ofRegion(current, region))
      else follow.set(ofRegion(current, region), after)
    }
  }
  return { deliver, follow, unread: held, vanished, settled, elsewhere, invalid }

  function noteSweepers(aggregate: string, state: State): void {
    if (state.status !== 'PENDING' || owner(state) !== OWNER.retry || state.due === '') return
    withSweeper.set(aggregate, later(withSweeper.get(aggregate), state.due))
  }
}

function stateOf(item: StoredRow): State {
  const status = item[ATTRIBUTE.status]
  return { status, shard: text(item[ATTRIBUTE.shard]), due: text(item[ATTRIBUTE.due]) }
}

/** Non-strings become the empty string, which is not a valid shard or fence. */
function text(value: unknown): string {
  return typeof value === 'string' ? value : ''
}

/** Whether another Region has taken the row over. That Region's sweeper reports any problems with it. */
function isAnotherRegions({ status, shard }: State, region: string): boolean {
  const named = regionIn(shard)
  return status === 'PENDING' && named !== undefined && named !== region && isShardOf(named, shard)
}

/**
 * Whether the row was edited so that no worker will find it. A pending row that differs from its stream record is the
 * sweeper's job, so it needs a valid shard and due time.
 */
function isStray(state: State, row: PendingRow, region: string): boolean {
  const { status, shard, due } = state
  if (status !== 'PENDING') return status !== 'PUBLISHED' && status !== 'DEAD'
  if (owner(state) === OWNER.relay && due === row.due) return false
  return !isShardOf(region, shard) || Number.isNaN(fenceTime(due))
}

/** Repairs a shard key whose Region was removed or mistyped, because the next owner finds the row by its Region. */
function ofRegion(row: PendingRow, region: string): PendingRow {
  if (regionIn(row.shard) === region) return row
  const { aggregateType, aggregateId } = row.identity
  return { ...row, shard: shardKey(OWNER.relay, region, shardOf(aggregateType, aggregateId)) }
}

/** Whether that Region's sweeper looks in this shard for rows to deliver. */
function isShardOf(region: string, shard: string): boolean {
  return PENDING_OWNERS.some((letter) => SHARD_NAMES.some((name) => shardKey(letter, region, name) === shard))
}

/** Unlike `ownerOf`, this accepts a damaged shard such as `Pending`. No sweeper would find that row, so the relay must send it. */
function owner({ shard }: State): string {
  return shard.slice(0, 1)
}

/** Returns the later fence. Fences sort by due time when they are compared as text. */
function later(known: string | undefined, fence: string): string {
  return known !== undefined && known > fence ? known : fence
}

/**
 * The attributes to read from a stream record: the row's owner, its fence (which tells rows with the same key apart),
 * and its position in the aggregate.
 */
const READ: readonly string[] = [ATTRIBUTE.shard, ATTRIBUTE.due, ATTRIBUTE.sequence]

/**
 * Returns the outbox row of a stream record, without its event. The event is read from the table, because anyone who
 * can invoke the function could forge a record. Returns undefined unless the record inserts an outbox row. The
 * mapping's filter already ensures that, but filters can be edited.
 */
export function readRecord(record: DynamoDBRecord, keys: KeyNames): PendingRow | undefined {
  const image = record.dynamodb?.NewImage
  if (record.eventName !== 'INSERT' || image === undefined) return undefined
  const partition = image[keys.partitionKey]?.S
  const sort = keys.sortKey === undefined ? undefined : image[keys.sortKey]?.S
  if (partition === undefined || (keys.sortKey !== undefined && sort === undefined)) return undefined
  const item: Record<string, unknown> = {}
  for (const name of READ) {
    const value = image[name]
    if (value !== undefined) item[name] = plain(value)
  }
  return readRow(item, { partition, sort })
}

/** Our attributes are strings and numbers. Any other type becomes null, which makes the attribute invalid. */
function plain(value: StreamValue): string | number | null {
  if (value.S !== undefined) return value.S
  if (value.N !== undefined) return Number(value.N)
  return null
}
