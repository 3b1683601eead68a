import { type DynamoDBDocumentClient, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import { errorName, isConditionFailure } from '../../../lib/errors.js'
import { OWNER, OWNERS, type Owner, ownerOf, type Status } from '../../../lib/store/layout.js'
import { OutboxStore, type RowState } from '../../../lib/store/outbox-store.js'
import { type IndexEntry, indexPages, OwnerIndex } from '../../../lib/store/owner-index.js'
import {
  aggregateKey,
  fenceTime,
  isExpiring,
  keyText,
  newFence,
  type RowIdentity,
  type RowKey,
  regionIn,
  rowIdentity,
  SHARD_NAMES,
  shardKey,
  shardOf,
} from '../../../lib/store/row.js'
import { type TableLayout, transitionUpdate } from '../../../lib/store/transition-writes.js'
import { TAKE_OVER } from '../../../lib/store/transitions.js'
import type { Clock } from '../../../lib/util/clock.js'
import { mapConcurrently } from '../../../lib/util/collections.js'
import { isDenied } from '../errors.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { eventIdOf } from '../shared/rows/select-rows.js'

interface TakeOverRowsOptions {
  readonly from: string
  readonly to: string
  readonly clock: Clock
  readonly isInterrupted: () => boolean
  /** Called after each page. */
  readonly onPage: (rows: number) => void
}

export interface TakenRows {
  /** The number of rows taken over, by their previous owner. */
  readonly taken: ReadonlyMap<Owner, number>
  readonly lost: number
  readonly failures: readonly Extract<TakeoverOutcome, { outcome: 'failed' }>[]
  /** False if the run was interrupted or writes to the table kept failing. */
  readonly isWhole: boolean
}

/** Retrying rows go first, because they are older than new ones. */
const ORDER: readonly Owner[] = [
  OWNER.retry,
  OWNER.relay,
  ...OWNERS.filter((owner) => owner !== OWNER.retry && owner !== OWNER.relay),
]
const PAGE = 500
const CONCURRENT_WRITES = 16
/** Stop after this many failures in a row, because then the table is the problem. */
const MAX_CONSECUTIVE_FAILURES = 100

/**
 * Takes over all of the other Region's rows in the index, partition by partition, without scanning the table. It keeps
 * no state, so you can stop it at any time and run it again.
 *
 * @throws the SDK's error when the index cannot be read or access is denied
 */
export async function takeOverRows(
  { documents }: AwsClients,
  outbox: OutboxResources,
  { from, to, clock, isInterrupted, onPage }: TakeOverRowsOptions,
): Promise<TakenRows> {
  const index = new OwnerIndex(documents, outbox)
  const store = new OutboxStore(documents, outbox)
  const taken = new Map<Owner, number>()
  const failures: Extract<TakeoverOutcome, { outcome: 'failed' }>[] = []
  let lost = 0
  let rows = 0
  let consecutiveFailures = 0
  for (const name of SHARD_NAMES) {
    // All events of an aggregate are in one shard.
    const options = { client: documents, store, table: outbox, from, places: new NewPlaces(to, clock) }
    for (const owner of ORDER) {
      let isAtEnd = false
      const request = { shard: shardKey(owner, from, name), limit: PAGE }
      for await (const page of indexPages(index, request, { shouldStop: isInterrupted })) {
        // A published row that has its TTL needs no worker.
        const waiting = page.entries.filter(({ due }) => !isExpiring(due))
        const entries = owner === OWNER.retry ? waiting.toSorted(byEventId) : waiting
        const outcomes = await mapConcurrently(entries, (entry) => takeOverRow(entry, options), {
          concurrency: CONCURRENT_WRITES,
        })
        for (const one of outcomes) {
          if (one.outcome === 'taken') taken.set(one.owner, (taken.get(one.owner) ?? 0) + 1)
          else if (one.outcome === 'lost') lost += 1
          else failures.push(one)
          consecutiveFailures = one.outcome === 'failed' ? consecutiveFailures + 1 : 0
        }
        rows += outcomes.length
        onPage(rows)
        if (consecutiveFailures >= MAX_CONSECUTIVE_FAILURES) return { taken, lost, failures, isWhole: false }
        isAtEnd = page.next === undefined
      }
      if (!isAtEnd) return { taken, lost, failures, isWhole: false }
    }
  }
  return { taken, lost, failures, isWhole: true }
}

/** The index does not keep retrying rows in event order. */
function byEventId(a: IndexEntry, b: IndexEntry): number {
  return eventIdOf(a) < eventIdOf(b) ? -1 : 1
}

/** `lost` means that nothing was written, because the row has left that Region or been deleted. */
type TakeoverOutcome =
  | { readonly outcome: 'taken'; readonly owner: Owner }
  | { readonly outcome: 'lost' }
  | { readonly outcome: 'failed'; readonly errorCode: string; readonly identity?: RowIdentity }

interface TakeOverRowOptions {
  readonly client: DynamoDBDocumentClient
  readonly store: OutboxStore
  readonly table: TableLayout
  readonly from: string
  readonly places: NewPlaces
}

/** Replication may change a row between our read and our write. */
const MAX_TRIES = 3

/** The index has no status attribute, but the owner's letter implies the status. */
const STATUS_OF: Readonly<Record<Owner, Status>> = {
  [OWNER.relay]: 'PENDING',
  [OWNER.schedule]: 'PENDING',
  [OWNER.retry]: 'PENDING',
  [OWNER.notice]: 'DEAD',
  [OWNER.operator]: 'DEAD',
  [OWNER.archive]: 'PUBLISHED',
}

/**
 * Takes over one row with a conditional write. It first trusts the index entry, then retries with a consistent read.
 *
 * @throws the SDK's error when access is denied
 */
async function takeOverRow(
  { key, shard, due }: IndexEntry,
  { client, store, table, from, places }: TakeOverRowOptions,
): Promise<TakeoverOutcome> {
  const identity = rowIdentity(key)
  if (identity === undefined) return { outcome: 'failed', errorCode: 'EditedRow' }
  let seen: RowState = { status: statusIn(shard), shard, due }
  try {
    for (let tries = 0; tries < MAX_TRIES; tries += 1) {
      const { status: seenStatus, shard: seenShard, due: seenDue } = seen
      const owner = ownerOf(seenShard)
      if (owner === undefined || seenStatus === undefined || seenShard === undefined || seenDue === undefined)
        return { outcome: 'failed', errorCode: 'EditedRow', identity }
      const place = places.of(owner, seenDue, identity)
      const values = { ...place, seenStatus, seenShard, seenDue }
      if (await isWritten(client, transitionUpdate(TAKE_OVER, key, values, table)))
        return { outcome: 'taken', owner }
      const now = await stateOf(key, store)
      // Our write succeeded, but its response was lost and the SDK retried it.
      if (now?.shard === place.newShard && now.due === place.newDue) return { outcome: 'taken', owner }
      if (now?.shard === undefined || regionIn(now.shard) !== from) return { outcome: 'lost' }
      seen = now
    }
    return { outcome: 'failed', errorCode: 'KeepsChanging', identity }
  } catch (error) {
    if (isDenied(error)) throw error
    return { outcome: 'failed', errorCode: errorName(error), identity }
  }
}

/** @throws the SDK's error, except for a failed condition */
async function isWritten(
  client: DynamoDBDocumentClient,
  input: ConstructorParameters<typeof UpdateCommand>[0],
): Promise<boolean> {
  try {
    await client.send(new UpdateCommand(input))
    return true
  } catch (error) {
    if (!isConditionFailure(error)) throw error
    return false
  }
}

async function stateOf(key: RowKey, store: OutboxStore): Promise<RowState | undefined> {
  const { states, unread } = await store.lookUp([key])
  if (unread.size > 0) throw Object.assign(new Error('not read'), { name: 'ThrottlingException' })
  return states.get(keyText(key))
}

function statusIn(shard: string): Status {
  return STATUS_OF[ownerOf(shard) ?? OWNER.relay]
}

/** A row's new `obShard` and `obDue`. */
interface NewPlace {
  readonly newShard: string
  readonly newDue: string
}

/**
 * Assigns rows their shard and due time in the new Region. Pending rows go to the sweeper, because the relay only sees
 * inserts. They are due now, with an aggregate's events one millisecond apart in the order of the calls. Other rows
 * keep their owner and time.
 */
class NewPlaces {
  readonly #region: string
  readonly #clock: Clock
  /** The latest due time assigned to each aggregate. Milliseconds since the epoch. */
  readonly #lastDue: Map<string, number> = new Map()

  constructor(region: string, clock: Clock) {
    this.#region = region
    this.#clock = clock
  }

  of(owner: Owner, seenDue: string, { aggregateType, aggregateId }: RowIdentity): NewPlace {
    const shard = shardOf(aggregateType, aggregateId)
    if (owner !== OWNER.relay && owner !== OWNER.retry)
      return { newShard: shardKey(owner, this.#region, shard), newDue: sameTime(seenDue) }
    const aggregate = aggregateKey({ aggregateType, aggregateId })
    const due = Math.max(this.#clock.now(), (this.#lastDue.get(aggregate) ?? 0) + 1)
    this.#lastDue.set(aggregate, due)
    return { newShard: shardKey(OWNER.retry, this.#region, shard), newDue: newFence(due) }
  }
}

/** An invalid time means that the row was edited. It becomes a stray row in this Region, and `doctor` reports it. */
function sameTime(due: string): string {
  const time = fenceTime(due)
  return Number.isNaN(time) ? due : newFence(time)
}
