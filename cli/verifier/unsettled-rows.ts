// Reads what an hourly run has to check: the checkpoint's open events, and then the events after the checkpoint.
//
// The index returns a range's rows in no order, so a range counts only once all of it is read. This file therefore reads
// one short slice of time after another. When the run's time is up, the checkpoint can move to the end of the last whole
// slice. All slices go to one reconciler, because a queued message must not excuse a lost event in each of them.

import { READ_UNIT_BYTES } from '../../lib/limits.js'
import { rowKey } from '../../lib/store/row.js'
import type { Clock } from '../../lib/util/clock.js'
import type { Deployment } from '../commands/shared/deployment/deployment.js'
import { findQuietUntil } from '../commands/shared/rows/published-keys.js'
import {
  type PublishedEvent,
  publishedRows,
  readRetentionPeriods,
} from '../commands/shared/rows/published-rows.js'
import { expiredSpans, isAllIndexed, type Span } from '../commands/shared/rows/retention-periods.js'
import { isoTime } from '../commands/text.js'
import type { OpenEvent } from './checkpoint.js'
import { identify } from './open-events.js'

const FIRST_SLICE_MS = 60_000
/** Each slice costs a query for each shard, so the slices grow until they have this many events. */
const SLICE_EVENTS = 20_000
const SLICE_GROWTH = 8
/** A busy time can follow a quiet one, and a slice that is cut short is wasted. */
const LONGEST_SLICE_MS = 3_600_000
/** A scan cannot be continued by the next run, so it must be sure to end in time. */
const MAX_SCANNED = { items: 500_000, bytes: 1e9, secondsOfCapacity: 120 } as const

type Pages = AsyncGenerator<readonly PublishedEvent[]>

/** Times are milliseconds since the epoch. */
interface Plan {
  readonly open: readonly OpenEvent[]
  readonly since: number
  readonly until: number
  /** When to stop reading. */
  readonly deadline: number
  readonly clock: Clock
}

interface RowsRead {
  /** The rows that were published before this time have been read. */
  readUntil: number
  /** Whether rows may have left the table before any run had read them. */
  hasExpired: boolean
  /** The time that was passed over, because only a long scan could find its rows. */
  unscanned?: Span
  /** The open events that still have a row. The others were erased or archived. */
  readonly reread: Set<string>
}

export class UnsettledRows {
  /** It grows while the pages are read. */
  readonly gaps: string[] = []
  readonly #plan: Plan
  readonly #read: RowsRead

  constructor(plan: Plan) {
    this.#plan = plan
    this.#read = { readUntil: plan.since, hasExpired: false, reread: new Set() }
  }

  /** Call it after the last page. */
  result(): Readonly<RowsRead> {
    return this.#read
  }

  /** @throws CliError, the SDK's error */
  async *pages(deployment: Deployment): Pages {
    const { open, until, clock } = this.#plan
    const keys = open.map((event) => rowKey(event, deployment.outbox.keys))
    const rows = await publishedRows(deployment, { since: 0, until: clock.now(), clock })
    for await (const page of rows.pagesOf([keys])) {
      for (const event of page) this.#read.reread.add(identify(event))
      yield page
    }
    // A checkpoint that was held back has missing events after its end.
    for await (const page of this.#readSlices(deployment))
      yield page.filter((event) => !this.#read.reread.has(identify(event)))
    if (this.#read.readUntil < until)
      this.gaps.push(
        `Events published since ${isoTime(this.#read.readUntil)}: this run's time is up, and the next one continues there. If the check does not catch up, see docs/nightly-check.md#cost-and-size.`,
      )
  }

  async *#readSlices(deployment: Deployment): Pages {
    const { since, until, deadline, clock } = this.#plan
    const periods = await readRetentionPeriods(deployment, clock.now())
    // No retention is known for the time before the outbox existed, so each slice of it would read the whole index.
    const createdAt = Math.min(...periods.map(({ from }) => from))
    this.#read.readUntil = Math.max(since, createdAt)
    const unindexedUntil = Math.max(...periods.filter(({ isIndexed }) => !isIndexed).map(({ to }) => to))
    for (let length = FIRST_SLICE_MS; this.#read.readUntil < until;) {
      const from = this.#read.readUntil
      // A scan costs the same for any range.
      const needsScan = !isAllIndexed(periods, from, clock.now())
      // After days without a run, the empty hours would cost a query for each shard too.
      const isBehind = !needsScan && until - from > 2 * LONGEST_SLICE_MS
      const start = isBehind ? await findQuietUntil(deployment, periods, { from, to: until }) : from
      const to = Math.min(until, needsScan ? unindexedUntil + 1 : start + length) - 1
      if (needsScan && !(await isSmallTable(deployment))) {
        this.#read.unscanned = { from, to }
        this.#read.readUntil = to + 1
        continue
      }
      const rows = await publishedRows(deployment, { since: from, until: to, clock })
      let events = 0
      for await (const page of rows.pages()) {
        if (clock.now() > deadline) return
        events += page.length
        yield page
      }
      this.#read.readUntil = to + 1
      this.#read.hasExpired ||= expiredSpans(periods, { from, to }, clock.now()).length > 0
      this.gaps.push(...rows.gaps.filter((gap) => !this.gaps.includes(gap)))
      if (events < SLICE_EVENTS) length = Math.min(length * SLICE_GROWTH, LONGEST_SLICE_MS)
    }
  }
}

async function isSmallTable({ table }: Deployment): Promise<boolean> {
  const { ItemCount = 0, TableSizeBytes = 0, ProvisionedThroughput } = await table()
  // An on-demand table reports a capacity of 0.
  const bytesPerSecond =
    (ProvisionedThroughput?.ReadCapacityUnits || Number.POSITIVE_INFINITY) * READ_UNIT_BYTES
  return (
    ItemCount <= MAX_SCANNED.items &&
    TableSizeBytes <= Math.min(MAX_SCANNED.bytes, bytesPerSecond * MAX_SCANNED.secondsOfCapacity)
  )
}
