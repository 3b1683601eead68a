import type { KeyNames } from '../../lib/environment.js'
import { BATCH_GET_MAX_KEYS } from '../../lib/limits.js'
import { ATTRIBUTE, OWNER } from '../../lib/store/layout.js'
import type { OutboxStore, StoredRow } from '../../lib/store/outbox-store.js'
import {
  type IndexCursor,
  type IndexEntry,
  indexPages,
  type OwnerIndex,
} from '../../lib/store/owner-index.js'
import { readWithRetries } from '../../lib/store/read-with-retries.js'
import {
  fenceTime,
  keyAttributes,
  keyText,
  type RowKey,
  rowIdentity,
  SHARD_NAMES,
  shardKey,
  shardOf,
} from '../../lib/store/row.js'
import type { Clock } from '../../lib/util/clock.js'
import { mapConcurrently } from '../../lib/util/collections.js'
import type { ArchiverRace } from './archiver-race.js'
import { mayMatchFilters, type ReplayFilters } from './filters.js'
import { rowItem } from './row-source.js'
import type { SourceItem } from './source.js'

export interface WaitingRowsOptions {
  readonly index: Pick<OwnerIndex, 'page'>
  readonly store: Pick<OutboxStore, 'read'>
  readonly keys: KeyNames
  /** The Region whose rows to read. A row belongs to the Region in which it was written. */
  readonly region: string
  readonly filters: ReplayFilters
  /** No matching row is due before this time. ISO 8601, UTC. @default - any row may match */
  readonly dueFrom?: string
  readonly clock: Clock
  readonly random: () => number
}

/** The most keys to skip in one step. */
const KEYS_PER_STEP = 1_000

export interface WaitingRow {
  readonly item: SourceItem
  /** The row's entry in the index. */
  readonly entry: IndexEntry
}

/**
 * Reads the published rows that wait for the archive, across all aggregates. They come in order of due time, which is
 * the order of publication. Keys from the index decide which rows to read. Reads are consistent, because the index
 * lags.
 */
export class WaitingRows {
  readonly #options: WaitingRowsOptions

  constructor(options: WaitingRowsOptions) {
    this.#options = options
  }

  /** @throws the SDK's error */
  async *read(
    race: ArchiverRace,
    after: IndexEntry | undefined,
  ): AsyncGenerator<WaitingRow, void, undefined> {
    const { clock, filters } = this.#options
    let behind = after
    let last = after
    let keys = 0
    let chosen: IndexEntry[] = []
    race.isReading(behind?.due, clock.now())
    for await (const entry of indexOrder({ ...this.#options, shards: this.#shards(), after })) {
      last = entry
      keys += 1
      const identity = rowIdentity(entry.key)
      if (identity !== undefined && mayMatchFilters(identity, filters)) chosen.push(entry)
      if (chosen.length < BATCH_GET_MAX_KEYS && keys < KEYS_PER_STEP) continue
      yield* this.#step(race, behind, chosen, entry)
      behind = entry
      chosen = []
      keys = 0
    }
    if (last !== undefined) yield* this.#step(race, behind, chosen, last)
  }

  /** All rows of an aggregate are in one shard. */
  #shards(): readonly string[] {
    const { region, filters } = this.#options
    const names =
      filters.aggregate === undefined
        ? SHARD_NAMES
        : [shardOf(filters.aggregate.aggregateType, filters.aggregate.aggregateId)]
    return names.map((name) => shardKey(OWNER.archive, region, name))
  }

  async *#step(
    race: ArchiverRace,
    behind: IndexEntry | undefined,
    chosen: readonly IndexEntry[],
    last: IndexEntry,
  ): AsyncGenerator<WaitingRow, void, undefined> {
    const { clock } = this.#options
    const rows = await this.#rows(chosen.map(({ key }) => key))
    race.isReading(behind?.due, clock.now())
    for (const entry of chosen) {
      const row = rows.get(keyText(entry.key))
      const eventId = rowIdentity(entry.key)?.eventId ?? ''
      if (row === undefined) {
        race.gone.add(eventId)
        continue
      }
      race.hasRead(eventId, entry.due, clock.now())
      yield { item: rowItem(entry.key, row, ''), entry }
    }
    yield { item: { kind: 'passed', position: '' }, entry: last }
  }

  async #rows(keys: readonly RowKey[]): Promise<ReadonlyMap<string, StoredRow>> {
    const { store, clock, random } = this.#options
    return (await readWithRetries(keys, { store, clock, random })).stored
  }
}

export interface IndexOrderOptions {
  readonly index: Pick<OwnerIndex, 'page'>
  readonly keys: KeyNames
  /** Partitions of the index. */
  readonly shards: readonly string[]
  readonly dueFrom?: string
  /** Continue after this entry. @default - from `dueFrom` */
  readonly after?: IndexEntry
}

/** Keys per page. One page of each shard is kept in memory. */
const PAGE = 500
const CONCURRENT_SHARDS = 4

/** The read position in one partition. */
interface Reading {
  readonly shard: string
  page: readonly IndexEntry[]
  at: number
  next: IndexCursor | undefined
}

/**
 * Merges all partitions by due time. Events that were delivered together have the same millisecond, so ties are ordered
 * by event ID.
 *
 * @throws the SDK's error
 */
async function* indexOrder(options: IndexOrderOptions): AsyncGenerator<IndexEntry, void, undefined> {
  const { after } = options
  let together: IndexEntry[] = []
  for await (const entry of merged(options)) {
    if (together[0] !== undefined && timeIn(together[0]) !== timeIn(entry)) {
      yield* together.sort(byId)
      together = []
    }
    // Each partition resumes slightly before the position, because a cursor must be a key.
    if (after === undefined || isBehind(entry, after)) together.push(entry)
  }
  yield* together.sort(byId)
}

async function* merged(options: IndexOrderOptions): AsyncGenerator<IndexEntry, void, undefined> {
  const { shards, after, keys } = options
  const begun = await mapConcurrently(
    shards,
    async (shard) => {
      const reading: Reading = { shard, page: [], at: 0, next: after && cursorBefore(after, shard, keys) }
      await turn(reading, options)
      return reading
    },
    { concurrency: CONCURRENT_SHARDS },
  )
  while (true) {
    let first: { readonly reading: Reading; readonly entry: IndexEntry } | undefined
    for (const reading of begun) {
      const entry = reading.page[reading.at]
      if (entry !== undefined && (first === undefined || entry.due < first.entry.due))
        first = { reading, entry }
    }
    if (first === undefined) return
    const { reading, entry } = first
    reading.at += 1
    if (reading.at === reading.page.length && reading.next !== undefined) await turn(reading, options)
    yield entry
  }
}

/** Loads pages until one has an entry, or the partition ends. */
async function turn(reading: Reading, { index, dueFrom, after }: IndexOrderOptions): Promise<void> {
  // DynamoDB rejects a cursor that is outside the condition, and a resumed run's may be.
  const from = after === undefined ? dueFrom : undefined
  const request = { shard: reading.shard, from, after: reading.next, limit: PAGE }
  for await (const { entries, next } of indexPages(index, request)) {
    reading.page = entries
    reading.at = 0
    reading.next = next
    if (entries.length > 0) return
  }
}

/** A cursor before all entries with the same due time. DynamoDB accepts a key that no row has. */
function cursorBefore(after: IndexEntry, shard: string, keys: KeyNames): IndexCursor | undefined {
  const due = timeIn(after).slice(0, -1)
  // If the due time was edited, there may be no string that sorts before it.
  if (due === '') return undefined
  return { ...keyAttributes(after.key, keys), [ATTRIBUTE.shard]: shard, [ATTRIBUTE.due]: due }
}

/** The due time without the fence's random suffix. Any other value is returned whole. */
function timeIn({ due }: IndexEntry): string {
  return Number.isNaN(fenceTime(due)) ? due : due.slice(0, due.indexOf('Z') + 1)
}

function isBehind(entry: IndexEntry, other: IndexEntry): boolean {
  const [time, otherTime] = [timeIn(entry), timeIn(other)]
  return time === otherTime ? byId(entry, other) > 0 : time > otherTime
}

function byId(one: IndexEntry, other: IndexEntry): number {
  const [a, b] = [idText(one), idText(other)]
  return a === b ? 0 : a < b ? -1 : 1
}

function idText({ key }: IndexEntry): string {
  return `${rowIdentity(key)?.eventId ?? ''}\u0000${keyText(key)}`
}
