import { dueBy, fenceTime } from '../../lib/store/row.js'
import { SeenEvents } from './archive-source.js'

/** How far this machine's clock may differ from AWS's. Milliseconds. */
export const CLOCK_SLACK: number = 15 * 60_000
/** Rows that are due further ahead than this are read long before they are archived. Milliseconds. */
const SOON: number = 60 * 60_000

/** A period in which the archiver may have been ahead of the reader. Milliseconds since the epoch. */
export interface Gap {
  readonly from: number
  readonly to: number
}

/**
 * The archiver removes rows in `obDue` order while the replay reads them in the same order. This class tracks the
 * periods in which the archiver may have been ahead, because objects written then may hold events that the replay
 * missed. It also remembers which of those events the replay did read. While the replay is ahead, it misses nothing and
 * needs to remember nothing.
 */
export class ArchiverRace {
  /** Objects written up to this time existed when the replay began. ISO 8601, UTC. */
  readonly begunAt: string
  readonly #gaps: Gap[]
  readonly #read: SeenEvents = new SeenEvents()
  /** The event IDs of rows that were in the index, but had been deleted by the time we read them. */
  readonly gone: Set<string> = new Set()

  /**
   * @param asOf when the replay was planned. ISO 8601, UTC
   * @param gaps the gaps that earlier runs of this replay recorded
   */
  constructor(asOf: string, gaps: readonly Gap[] = []) {
    this.begunAt = new Date(Date.parse(asOf) - CLOCK_SLACK).toISOString()
    this.#gaps = [...gaps]
  }

  get gaps(): readonly Gap[] {
    return this.#gaps
  }

  /**
   * Records the reader's position, and adds or extends a gap if the archiver may be ahead of it.
   *
   * @param behind the `obDue` of the last processed row. The rows after it are read next. @default - all rows
   */
  isReading(behind: string | undefined, now: number): void {
    if (behind !== undefined && behind >= dueBy(now + CLOCK_SLACK)) return
    const due = behind === undefined ? Number.NaN : fenceTime(behind)
    const from = Math.min(now, Number.isNaN(due) ? Date.parse(this.begunAt) : due)
    const last = this.#gaps.at(-1)
    if (last === undefined || from > last.to + 2 * CLOCK_SLACK) this.#gaps.push({ from, to: now })
    else this.#gaps[this.#gaps.length - 1] = { from: Math.min(from, last.from), to: now }
  }

  hasRead(eventId: string, due: string, now: number): void {
    if (due < dueBy(now + SOON)) this.#read.add(eventId)
  }

  isKnown(eventId: string): boolean {
    return this.#read.has(eventId)
  }

  /**
   * Whether an object may hold events that the replay missed.
   *
   * @param writtenAt when the object was written. ISO 8601, UTC
   */
  mayHoldMissed(writtenAt: string): boolean {
    const time = Date.parse(writtenAt)
    return (
      writtenAt > this.begunAt &&
      this.#gaps.some(({ from, to }) => time >= from - CLOCK_SLACK && time <= to + CLOCK_SLACK)
    )
  }
}
