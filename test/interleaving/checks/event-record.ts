import { ATTRIBUTE } from '../../../lib/store/layout.js'
import type { RowKey } from '../../../lib/store/row.js'
import type { Worker } from '../workers/workers.js'

export type Item = Readonly<Record<string, unknown>>

/** What the observer knows about a committed event. */
export interface EventRecord {
  readonly id: string
  /** A short name for the history, such as `a3` for the third event of aggregate `a`. */
  readonly name: string
  readonly key: RowKey
  readonly aggregate: string
  /** The row as it was committed. */
  readonly committedRow: Item
  /** The transaction's number, and the event's position in it. */
  readonly transaction: number
  readonly index: number
  /** The current row, or undefined after it is deleted. */
  row: Item | undefined
  /** The worker that has claimed the row and not yet written an outcome. */
  holder: Worker | undefined
  acceptances: number
  /** How often it was sent to a missing bus, which reports success. */
  sentToMissingBus: number
  /** How many duplicates the faults and overlaps so far justify. */
  allowedDuplicates: number
  /** Whether it was handed over, discarded, claimed, dead or scheduled, so that its order is not guaranteed. */
  hasLeftRelay: boolean
  /** Whether its entry failed in a call where another entry succeeded. */
  failedInPart: boolean
  /** Whether the stream split its transaction across batches. */
  isSplit: boolean
  /** Its position in its stream shard. */
  position: number
  /** How often it was written to the archive. */
  archived: number
  readonly deaths: Set<string>
  readonly notices: Set<string>
  readonly redriven: Set<string>
  /** The event's own failures since it was written or redriven, and the time of the first refusal. */
  failures: number
  refusedAt: number | undefined
}

/** Identifies one death of an event. */
export function deathId(eventId: string, diedAt: string): string {
  return `${eventId} ${diedAt}`
}

/** Returns the row's `OWNER`, or an empty string if the row is not in the index. */
export function ownerOf(row: Item | undefined): string {
  return String(row?.[ATTRIBUTE.shard] ?? '').slice(0, 1)
}
