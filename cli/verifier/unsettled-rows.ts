// Reads what an hourly run has to check: the checkpoint's open events, the new events, and then those that an earlier run
// has left unsettled.
//
// The index returns a range's rows in no order, so a range counts only once all of it is read. This file therefore reads
// one short slice of time after another. When the run's time is up, the checkpoint can move to the end of the last whole
// slice. All slices go to one reconciler, because a queued message must not excuse a lost event in each of them.

import { rowKey } from '../../lib/store/row.js'
import type { Clock } from '../../lib/util/clock.js'
import type { Deployment } from '../commands/shared/deployment/deployment.js'
import { findQuietUntil } from '../commands/shared/rows/published-keys.js'
import {
  isSmallTable,
  type PublishedEvent,
  publishedRows,
  readRetentionPeriods,
} from '../commands/shared/rows/published-rows.js'
import { expiredSpans, isAllIndexed, type Span } from '../commands/shared/rows/retention-periods.js'
import { isoTime } from '../commands/text.js'
import { readUndone } from '../commands/verify/new-types.js'
import type { OpenEvent } from './checkpoint.js'
import { identify } from './open-events.js'
import type { SeenTypes } from './seen-types.js'

const FIRST_SLICE_MS = 60_000
/** Each slice costs a query for each shard, so the slices grow until they have this many events. */
const SLICE_EVENTS = 20_000
const SLICE_GROWTH = 8
/** A busy time can follow a quiet one, and a slice that is cut short is wasted. */
const LONGEST_SLICE_MS = 3_600_000
/** The rest of the function's 15 minutes is for waiting for the consumers, and for saving. */
const READING_MS = 12 * 60_000
/** Rows are read again during a backlog, and judging its open events takes longer. */
const REREADING_MS = 10 * 60_000

type Pages = AsyncGenerator<readonly PublishedEvent[]>

/** Times are milliseconds since the epoch. */
export interface Plan {
  readonly open: readonly OpenEvent[]
  /** The rows from here to `newSince` are read again, if there is time. */
  readonly since: number
  readonly newSince: number
  readonly until: number
  /** When a release began. A slice ends there, so that `types` has all earlier rows before it is asked about a later one. */
  readonly releases: readonly number[]
  readonly types: SeenTypes
  readonly startedAt: number
  readonly clock: Clock
}

interface RowsRead extends Record<'readUntil' | 'rereadUntil', number> {
  /** Whether rows may have left the table before any run had read them. */
  hasExpired: boolean
  /** The time of which only the rows in the index were read, because the others would take a long scan. */
  unscanned?: Span
  /** Whether the functions that run now keep published rows out of the index. */
  isIndexOff: boolean
  /** The open events that still have a row. The others were erased or archived. */
  readonly reread: Set<string>
}

export class UnsettledRows {
  /** It grows while the pages are read. */
  readonly gaps: string[] = []
  readonly plan: Plan
  readonly #read: RowsRead

  constructor(plan: Plan) {
    this.plan = plan
    this.#read = {
      readUntil: plan.newSince,
      rereadUntil: plan.since,
      hasExpired: false,
      isIndexOff: false,
      reread: new Set(),
    }
  }

  /** Call it after the last page. */
  result(): Readonly<RowsRead> {
    return this.#read
  }

  /** @throws CliError, the SDK's error */
  async *pages(deployment: Deployment): Pages {
    const { open, newSince, until, startedAt, clock } = this.plan
    const keys = open.map((event) => rowKey(event, deployment.outbox.keys))
    const rows = await publishedRows(deployment, { since: 0, until: clock.now(), clock })
    for await (const page of rows.pagesOf([keys])) {
      for (const event of page) this.#read.reread.add(identify(event))
      yield page
    }
    yield* this.#readSlices(deployment, 'readUntil', until, startedAt + READING_MS)
    yield* this.#readSlices(deployment, 'rereadUntil', newSince, startedAt + REREADING_MS)
    const { readUntil, rereadUntil } = this.#read
    if (readUntil < until)
      this.gaps.push(
        `Events published since ${isoTime(readUntil)}: this run's time is up, and the next one continues there. If the check does not catch up, raise \`verify.memorySize\`: see docs/verify.md#when-a-run-falls-behind.`,
      )
    if (rereadUntil < newSince)
      this.gaps.push(
        `Events published from ${isoTime(rereadUntil)} to ${isoTime(newSince)}: this run had no time to check them again, and the next one continues there.`,
      )
  }

  /**
   * Adds the rows from before the check's start to `types`, if the table is small enough.
   * @throws CliError, the SDK's error
   */
  async lookBack(deployment: Deployment): Promise<void> {
    const { types, startedAt, clock } = this.plan
    const until = types.unreadUntil
    if (until === undefined) return
    if (await isSmallTable(deployment)) {
      const undone = await readUndone(deployment, clock.now())
      for await (const page of (await publishedRows(deployment, { since: 0, until, clock })).pages()) {
        if (clock.now() > startedAt + READING_MS) return
        types.rows.addPage(page, undone)
      }
    } else if ((await readRetentionPeriods(deployment, clock.now())).some(({ from }) => from < until)) return
    types.noteAllRead()
  }

  /** Moves the cursor up to `until`. */
  async *#readSlices(
    deployment: Deployment,
    cursor: 'readUntil' | 'rereadUntil',
    until: number,
    deadline: number,
  ): Pages {
    const { releases, types, clock } = this.plan
    const read = this.#read
    const periods = await readRetentionPeriods(deployment, clock.now())
    const undone = await readUndone(deployment, clock.now())
    // No retention is known for the time before the outbox existed, so each slice of it would read the whole index.
    const createdAt = Math.min(...periods.map(({ from }) => from))
    read[cursor] = Math.max(read[cursor], Math.min(createdAt, until))
    const unindexedUntil = Math.max(...periods.filter(({ isIndexed }) => !isIndexed).map(({ to }) => to))
    read.isIndexOff = unindexedUntil === Number.POSITIVE_INFINITY
    for (let length = FIRST_SLICE_MS; read[cursor] < until;) {
      const from = read[cursor]
      const isIndexed = isAllIndexed(periods, from, clock.now())
      const mayScan = !isIndexed && (await isSmallTable(deployment))
      const ends = [until, ...releases.filter((at) => at > from)]
      if (!isIndexed) ends.push(unindexedUntil + 1)
      // A scan costs the same for any range.
      if (!mayScan) {
        // After days without a run, the empty hours would cost a query for each shard too.
        const isBehind = until - from > 2 * LONGEST_SLICE_MS
        ends.push((isBehind ? await findQuietUntil(deployment, periods, { from, to: until }) : from) + length)
      }
      const to = Math.min(...ends) - 1
      if (!isIndexed && !mayScan) {
        read.unscanned = {
          from: Math.min(from, read.unscanned?.from ?? from),
          to: Math.max(to, read.unscanned?.to ?? to),
        }
        types.passOver(to + 1)
      }
      const rows = await publishedRows(deployment, { since: from, until: to, clock, mayScan })
      let events = 0
      for await (const page of rows.pages()) {
        if (clock.now() > deadline) return
        events += page.length
        types.rows.addPage(page, undone)
        // A checkpoint that was held back has missing events after its end.
        yield page.filter((event) => !read.reread.has(identify(event)))
      }
      read[cursor] = to + 1
      read.hasExpired ||= expiredSpans(periods, { from, to }, clock.now()).length > 0
      this.gaps.push(...rows.gaps.filter((gap) => !this.gaps.includes(gap)))
      if (events < SLICE_EVENTS) length = Math.min(length * SLICE_GROWTH, LONGEST_SLICE_MS)
    }
  }
}
