import { pendingSince } from '../../../../lib/store/backlog.js'
import { OWNER, type Owner, ownerOf } from '../../../../lib/store/layout.js'
import type { OutboxStore } from '../../../../lib/store/outbox-store.js'
import { type IndexEntry, indexPages, type OwnerIndex } from '../../../../lib/store/owner-index.js'
import { fenceTime, keyText, rowIdentity, SHARD_NAMES, shardKey, shardOf } from '../../../../lib/store/row.js'
import { mapConcurrently } from '../../../../lib/util/collections.js'
import type { AggregateName } from '../../arguments.js'
import { CliError } from '../../errors.js'
import type { EventFilters } from '../../filter-options.js'
import { inlineCommand } from '../../printed-command.js'
import { readRows } from './read-rows.js'
import { type SelectedRow, selectedRow } from './row-summary.js'

/** Selects among the rows that still need work. An absent field matches all. */
export interface Selection extends EventFilters {
  readonly owners: readonly Owner[]
}

/** How many rows are read at once. */
const CHUNK = 50

interface SelectOptions {
  readonly index: OwnerIndex
  readonly store: OutboxStore
  readonly region: string
  /** The most index entries to read. `onCut` is called if there are more. */
  readonly maxLookedAt: number
  readonly onCut: () => void
}

/**
 * Yields matching rows, oldest first. It finds them in the index, reads them consistently, and leaves out any whose
 * owner has changed.
 *
 * @throws CliError, the SDK's error
 */
export async function* selectRows(
  selection: Selection,
  { index, store, region, maxLookedAt, onCut }: SelectOptions,
): AsyncGenerator<SelectedRow> {
  let lookedAt = 0
  let chunk: IndexEntry[] = []
  for await (const entry of oldestFirst(index, partitionsOf(selection, region), onCut)) {
    if (lookedAt >= maxLookedAt) {
      onCut()
      break
    }
    lookedAt += 1
    assertKeyNames(entry)
    if (!isOfAggregate(entry, selection.aggregate)) continue
    chunk.push(entry)
    if (chunk.length < CHUNK) continue
    yield* matchingRows(chunk, selection, store)
    chunk = []
  }
  yield* matchingRows(chunk, selection, store)
}

/** All events of an aggregate share a shard. */
function partitionsOf({ owners, aggregate }: Selection, region: string): readonly Partition[] {
  const names =
    aggregate === undefined ? SHARD_NAMES : [shardOf(aggregate.aggregateType, aggregate.aggregateId)]
  return owners.flatMap((owner) => names.map((name) => ({ owner, shard: shardKey(owner, region, name) })))
}

/** Without an aggregate, every outbox row matches. */
export function isOfAggregate(
  { key }: Pick<IndexEntry, 'key'>,
  aggregate: AggregateName | undefined,
): boolean {
  const identity = rowIdentity(key)
  if (identity === undefined || aggregate === undefined) return identity !== undefined
  return identity.aggregateType === aggregate.aggregateType && identity.aggregateId === aggregate.aggregateId
}

async function* matchingRows(
  entries: readonly IndexEntry[],
  { owners, type, error }: Selection,
  store: OutboxStore,
): AsyncGenerator<SelectedRow> {
  const items = await readRows(
    store,
    entries.map(({ key }) => key),
  )
  for (const { key } of entries) {
    const item = items.get(keyText(key))
    const row = item === undefined ? undefined : selectedRow(key, item)
    if (row === undefined) continue
    const owner = ownerOf(row.shard)
    if (owner === undefined || !owners.includes(owner)) continue
    if (isOneOf(row.type, type) && isOneOf(row.errorCode, error)) yield row
  }
}

/** Without a list, every value matches. */
export function isOneOf(value: string | undefined, wanted: readonly string[] | undefined): boolean {
  return wanted === undefined || (value !== undefined && wanted.includes(value))
}

/** Every index entry has the table's keys. If one seems to lack them, their names are wrong and no row would match. */
function assertKeyNames({ key }: IndexEntry): void {
  if (key.partition === '' || key.sort === '')
    throw new CliError(
      `The table's keys have other names than the outbox's \`keys\`: ${inlineCommand('doctor')} shows the right ones`,
    )
}

/** A partition of the index. */
interface Partition {
  readonly owner: Owner
  /** `<owner>#<region>#<00..31>` */
  readonly shard: string
}

const PAGE = 100
/** The page size for retrying rows, which the index does not sort by age. */
const RETRYING_PAGE = 1_000
const RETRYING_PAGES = 5
const CONCURRENT_PARTITIONS = 8

/** A partition that is being read, oldest first. */
interface Source {
  /** The next entry. Undefined once the partition is exhausted. */
  head: IndexEntry | undefined
  readonly rest: AsyncGenerator<IndexEntry, undefined>
}

/**
 * Merges several index partitions, oldest first. Pending rows sort by when they were written, scheduled rows by when
 * they are due, and dead rows by when they died. Pages are read on demand.
 *
 * @param onCut called when a partition has too many retrying rows to sort
 * @throws the SDK's error
 */
async function* oldestFirst(
  index: OwnerIndex,
  partitions: readonly Partition[],
  onCut: () => void,
): AsyncGenerator<IndexEntry> {
  const sources = await mapConcurrently(partitions, (partition) => openPartition(index, partition, onCut), {
    concurrency: CONCURRENT_PARTITIONS,
  })
  for (;;) {
    const oldest = sources.reduce<Source | undefined>(older, undefined)
    if (oldest?.head === undefined) return
    yield oldest.head
    oldest.head = (await oldest.rest.next()).value
  }
}

async function openPartition(
  index: OwnerIndex,
  { owner, shard }: Partition,
  onCut: () => void,
): Promise<Source> {
  const rest = owner === OWNER.retry ? sortedByAge(index, shard, onCut) : inIndexOrder(index, shard)
  return { head: (await rest.next()).value, rest }
}

async function* inIndexOrder(index: OwnerIndex, shard: string): Source['rest'] {
  for await (const { entries } of indexPages(index, { shard, limit: PAGE })) yield* entries
}

/** Reads all pages first, because the index sorts retrying rows by their next attempt. */
async function* sortedByAge(index: OwnerIndex, shard: string, onCut: () => void): Source['rest'] {
  const entries: IndexEntry[] = []
  let hasMore = false
  for await (const page of indexPages(index, { shard, limit: RETRYING_PAGE }, { maxPages: RETRYING_PAGES })) {
    entries.push(...page.entries)
    hasMore = page.next !== undefined
  }
  if (hasMore) onCut()
  yield* entries.sort(compare)
}

function older(a: Source | undefined, b: Source): Source | undefined {
  if (b.head === undefined) return a
  return a?.head === undefined || compare(b.head, a.head) < 0 ? b : a
}

/** Entries from the same millisecond are ordered by ID. */
function compare(a: IndexEntry, b: IndexEntry): number {
  return sortTime(a) - sortTime(b) || (eventIdOf(a) < eventIdOf(b) ? -1 : 1)
}

export function eventIdOf({ key }: IndexEntry): string {
  return rowIdentity(key)?.eventId ?? ''
}

/** An entry without a valid time was edited, and sorts first. */
function sortTime(entry: IndexEntry): number {
  const at = pendingSince(entry) ?? fenceTime(entry.due)
  return Number.isNaN(at) ? 0 : at
}
