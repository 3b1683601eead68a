import { type Archive, archivedLine, hourOf, MAX_ARCHIVE_WAIT } from '../archive/archived-event.js'
import { backoff } from '../backoff.js'
import { mapConcurrently } from '../collections.js'
import { applyChanges } from '../delivery/apply-changes.js'
import { BATCH_GET_MAX_KEYS } from '../limits.js'
import { ATTRIBUTE } from '../store/layout.js'
import type { RowChange, StoredRow } from '../store/outbox-store.js'
import { type IndexCursor, type IndexEntry, isAsIndexed, rotatedShards } from '../store/owner-index.js'
import { dueBy, fenceTime, keyText, type RowKey, rowIdentity, SHARD_COUNT, shardKey } from '../store/row.js'
import { METRIC } from '../telemetry.js'
import type { SweeperOptions } from './sweeper.js'

/** Rows of one round, all in memory until they are written. */
const ROUND_ROWS = 10_000

/** Rows of each shard that are looked at to tell how many are due. */
const LOOK_ROWS = Math.ceil(ROUND_ROWS / SHARD_COUNT)
const CONCURRENT_SHARDS = 4
/** One second to compress an object and four to send it. No write starts with less time left. */
const WRITE_TIME = 5_000
/** The share of a round's time for reading. The rest is for writing and deleting. */
const READING_SHARE = 0.25
/** The time limit for retrying deletions from earlier sweeps, so that they don't crowd out new work. */
const OLD_DELETIONS = 1_000
/** Between writes that fail. Milliseconds. */
const WAIT_AFTER_FAILURE = { base: 60_000, cap: 15 * 60_000 }
/** Rows that one sweep names in its log. */
const MAX_NAMED = 10
/** Rows that are remembered because they cannot be archived, or not be deleted. */
const MAX_REMEMBERED = ROUND_ROWS

interface Waiting {
  /** As far as it was looked. */
  readonly rows: number
  /** When the first of them fell due. Milliseconds since the epoch; infinite when there is none. */
  readonly oldestDue: number
}

type ArchiverOptions = Omit<SweeperOptions, 'archive'> & { readonly archive: Archive }

/**
 * Archives published rows after their retention. It writes the object first, and then deletes each row that is
 * unchanged. No event is lost, but one can be archived twice with the same eventId: after a crash between the two
 * steps, a lost response, or two concurrent sweeps.
 */
export class Archiver {
  readonly #options: ArchiverOptions
  /** Rows that were archived but could not be deleted. They are remembered so that they are not archived again. */
  readonly #undeleted = new Map<string, RowChange>()
  /**
   * Unpublished rows in the archive's partitions. They are ignored, or their age would trigger a write in every sweep.
   */
  readonly #invalid = new Set<string>()
  #failedWrites = 0
  #nextWrite = Number.NEGATIVE_INFINITY

  constructor(options: ArchiverOptions) {
    this.#options = options
  }

  /**
   * @param empty index partitions without a row
   * @returns false when something is left undone
   * @throws the client's error
   */
  async run(empty: ReadonlySet<string>, until: number): Promise<boolean> {
    const { clock, region, random, telemetry } = this.#options
    const now = clock.now()
    const shards = rotatedShards(random)
      .map((name) => shardKey('A', region, name))
      .filter((shard) => !empty.has(shard))
    const waiting = await this.#look(shards, dueBy(now))
    telemetry.seconds(METRIC.archiveDelay, Math.max(0, now - Math.min(now, waiting.oldestDue)) / 1_000)
    await this.#delete([...this.#undeleted.values()], Math.min(until, clock.now() + OLD_DELETIONS))
    const isClean = this.#undeleted.size === 0
    if (waiting.rows < ROUND_ROWS && !isLongDue(waiting.oldestDue, now)) return isClean
    // A table that deletes nothing would get the same rows archived again and again.
    if (this.#undeleted.size >= MAX_REMEMBERED || now < this.#nextWrite) return false
    return (await this.#archive(shards, now, until)) && isClean
  }

  async #look(shards: readonly string[], before: string): Promise<Waiting> {
    const pages = await mapConcurrently(
      shards,
      (shard) => this.#options.index.page({ shard, before, limit: LOOK_ROWS }),
      {
        concurrency: CONCURRENT_SHARDS,
      },
    )
    const entries = pages.flatMap((page) => page.entries).filter(({ key }) => rowIdentity(key) !== undefined)
    this.#reportInvalidRows(
      entries.filter((entry) => this.#invalid.has(entryText(entry))).map(({ key }) => key),
    )
    const dues = entries.filter((entry) => !this.#isKnown(entry)).map(({ due }) => fenceTime(due))
    return { rows: dues.length, oldestDue: Math.min(...dues.filter((due) => !Number.isNaN(due))) }
  }

  /** Round after round, until nothing is left, or only what may wait. */
  async #archive(shards: readonly string[], now: number, until: number): Promise<boolean> {
    const { clock } = this.#options
    const pages = this.#duePages(shards, dueBy(now))
    const invalid: RowKey[] = []
    let isDone = true
    for (let isAtEnd = false; !isAtEnd && isDone; ) {
      const round = new ArchiveRound(this.#failedWrites)
      const readUntil = clock.now() + (until - WRITE_TIME - clock.now()) * READING_SHARE
      while (!round.isFull && clock.now() < readUntil) {
        const { value: page, done } = await pages.next()
        isAtEnd = done === true
        if (page === undefined) break
        invalid.push(...(await this.#read(page, round)))
      }
      const isWorthIt = !isAtEnd || round.isFull || isLongDue(round.oldestDue, now)
      if (isWorthIt) isDone = await this.#write(round, until)
      isDone &&= isAtEnd || clock.now() + WRITE_TIME < until
    }
    this.#reportInvalidRows(invalid)
    return isDone
  }

  /** A page of each shard in turn: deletions of one index partition after the other would throttle each. */
  async *#duePages(
    shards: readonly string[],
    before: string,
  ): AsyncGenerator<readonly IndexEntry[], undefined> {
    let left: { readonly shard: string; readonly after?: IndexCursor }[] = shards.map((shard) => ({ shard }))
    while (left.length > 0) {
      const more: typeof left = []
      for (const { shard, after } of left) {
        const page = await this.#options.index.page({ shard, before, after, limit: BATCH_GET_MAX_KEYS })
        if (page.next !== undefined) more.push({ shard, after: page.next })
        if (page.entries.length > 0) yield page.entries
      }
      left = more
    }
  }

  /** Adds the published rows to the round, and returns the keys of the invalid ones. */
  async #read(page: readonly IndexEntry[], round: ArchiveRound): Promise<RowKey[]> {
    // Skip items that are not outbox rows. IAM would deny any call that includes their keys.
    const ours = page.filter((entry) => rowIdentity(entry.key) !== undefined && !this.#isKnown(entry))
    if (ours.length === 0) return []
    const { rows } = await this.#options.store.read(ours.map(({ key }) => key))
    const invalid: RowKey[] = []
    for (const entry of ours) {
      const row = rows.get(keyText(entry.key))
      // The index lags, or the answer or the round is full: then another sweep finds it.
      if (row === undefined || !isAsIndexed(row, entry)) continue
      if (row[ATTRIBUTE.status] === 'PUBLISHED') {
        if (!round.isFull) round.add(entry.key, row)
      } else {
        invalid.push(entry.key)
        if (this.#invalid.size < MAX_REMEMBERED) this.#invalid.add(entryText(entry))
      }
    }
    return invalid
  }

  /** @returns false when time ran out or a deletion failed; what was not written stays as it is */
  async #write(round: ArchiveRound, until: number): Promise<boolean> {
    const { archive, clock, telemetry, random } = this.#options
    let isDone = true
    for (const object of round.objects) {
      if (clock.now() + WRITE_TIME > until) return false
      this.#failedWrites += 1
      const wait = backoff({ tries: this.#failedWrites, ...WAIT_AFTER_FAILURE, random })
      this.#nextWrite = clock.now() + wait
      await archive.write(object.hour, joined(object))
      this.#failedWrites = 0
      this.#nextWrite = Number.NEGATIVE_INFINITY
      telemetry.count(METRIC.archived, object.rows.length)
      isDone = (await this.#delete(object.rows, until)) && isDone
    }
    return isDone
  }

  /** @returns whether all of them are gone */
  async #delete(rows: readonly RowChange[], until: number): Promise<boolean> {
    const { telemetry } = this.#options
    if (rows.length === 0) return true
    // Until it is proven that they are gone: what comes next may throw.
    for (const row of rows) this.#undeleted.set(changeText(row), row)
    const results = await applyChanges(rows, { ...this.#options, until })
    const errors = results.flatMap((result, index) => {
      if (result.kind === 'failed') return result.errorCode
      const row = rows[index]
      if (row !== undefined) this.#undeleted.delete(changeText(row))
      return []
    })
    if (errors.length > 0)
      telemetry.error('Archived rows could not be deleted; every sweep will retry', {
        errorCode: errors[0],
        rows: errors.length,
        phase: 'archive',
      })
    return errors.length === 0
  }

  #isKnown(entry: IndexEntry): boolean {
    return this.#invalid.has(entryText(entry)) || this.#undeleted.has(entryText(entry))
  }

  #reportInvalidRows(keys: readonly RowKey[]): void {
    const { telemetry } = this.#options
    telemetry.count(METRIC.unreadable, keys.length)
    for (const key of keys.slice(0, MAX_NAMED))
      telemetry.error('A row waits for the archive but is not published; it was edited', {
        ...rowIdentity(key),
      })
  }
}

function isLongDue(oldestDue: number, now: number): boolean {
  return now - oldestDue > MAX_ARCHIVE_WAIT
}

function entryText({ key, due }: IndexEntry): string {
  return `${keyText(key)}\u0000${due}`
}

function changeText({ key, values }: RowChange): string {
  return entryText({ key, due: String(values.seenDue), shard: '' })
}

function joined({ lines }: ObjectToWrite): Buffer {
  const all = Buffer.concat(lines)
  // Free the pieces, which take as much memory as the result.
  lines.length = 0
  return all
}

/** The bytes per round: as much as the sweeper can compress in a second. */
const ROUND_BYTES = 16 * 1024 * 1024
/** A round is not halved more often. */
const MAX_HALVINGS = 6

/** What goes to the archive as one object. */
interface ObjectToWrite {
  /** ISO 8601, UTC, up to the hour. */
  readonly hour: string
  readonly lines: Buffer[]
  /** The deletions of its rows. */
  readonly rows: RowChange[]
}

/** Gathers rows, by the hour in which their events occurred: an object for each. */
export class ArchiveRound {
  readonly #objects: Map<string, ObjectToWrite> = new Map()
  #rows = 0
  #bytes = 0
  #oldestDue = Number.POSITIVE_INFINITY
  readonly #share: number

  /** @param failures consecutive failed writes. Each one halves the round, in case it was too large. */
  constructor(failures = 0) {
    this.#share = 2 ** -Math.min(failures, MAX_HALVINGS)
  }

  get isFull(): boolean {
    return this.#rows >= ROUND_ROWS * this.#share || this.#bytes >= ROUND_BYTES * this.#share
  }

  /** When the first of its rows fell due. Milliseconds since the epoch; infinite when there is none. */
  get oldestDue(): number {
    return this.#oldestDue
  }

  get objects(): readonly ObjectToWrite[] {
    return [...this.#objects.values()]
  }

  /** @param row published, as a consistent read shows it */
  add(key: RowKey, row: StoredRow): void {
    const identity = rowIdentity(key)
    if (identity === undefined) return
    const seenDue = String(row[ATTRIBUTE.due])
    const line = Buffer.from(archivedLine(row, identity), 'utf8')
    const { lines, rows } = this.#objectOf(row)
    lines.push(line)
    rows.push({ key, transition: 'archive', values: { seenDue } })
    this.#rows += 1
    this.#bytes += line.length
    const due = fenceTime(seenDue)
    if (due < this.#oldestDue) this.#oldestDue = due
  }

  #objectOf(row: StoredRow): ObjectToWrite {
    // If the event's time was removed by hand, the publish time is close enough.
    const hour = hourOf(row[ATTRIBUTE.time]) ?? hourOf(row[ATTRIBUTE.publishedAt]) ?? '1970-01-01T00'
    const known = this.#objects.get(hour)
    if (known !== undefined) return known
    const made = { hour, lines: [], rows: [] }
    this.#objects.set(hour, made)
    return made
  }
}
