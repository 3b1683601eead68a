import type { DynamoDBRecord } from 'aws-lambda'
import type { EventRecord } from '../checks/event-record.js'

export interface ShardRecord {
  readonly event: EventRecord
  readonly record: DynamoDBRecord
  /** When it entered the stream, in milliseconds since the epoch. */
  readonly at: number
}

export interface Batch {
  /** Positions in the log. `to` is exclusive. */
  readonly from: number
  readonly to: number
  readonly records: readonly ShardRecord[]
}

export interface TakeOptions {
  readonly size: number
  readonly now: number
  /** Records older than this many milliseconds are discarded. */
  readonly maxAge: number
  readonly gaveUp: (event: EventRecord) => void
}

/** How often a batch of one record is tried if the function fails. */
const MAX_TRIES = 4

/**
 * One stream shard and its event source mapping. It reads batches from a checkpoint, retries from the first failed
 * record, and halves a batch when the function fails. It discards records that are too old or fail too often.
 * https://docs.aws.amazon.com/lambda/latest/dg/services-dynamodb-eventsourcemapping.html
 */
export class StreamShard {
  readonly log: ShardRecord[] = []
  #checkpoint = 0
  /** The end of the batch that has to be retried. */
  #end: number | undefined
  #tries = 0
  #current: Batch | undefined
  #last: Batch | undefined

  append(record: ShardRecord): void {
    record.event.position = this.log.length
    this.log.push(record)
  }

  get isIdle(): boolean {
    return this.#current === undefined
  }

  get hasMore(): boolean {
    return this.#checkpoint < this.log.length
  }

  take({ size, now, maxAge, gaveUp }: TakeOptions): Batch | undefined {
    if (this.#current !== undefined) return undefined
    for (let first = this.log[this.#checkpoint]; first !== undefined; first = this.log[this.#checkpoint]) {
      if (now - first.at <= maxAge) break
      this.#moveTo(this.#checkpoint + 1)
      gaveUp(first.event)
    }
    const to = Math.min(this.#end ?? this.#checkpoint + size, this.log.length)
    if (to <= this.#checkpoint) return undefined
    const records = this.log.slice(this.#checkpoint, to)
    markSplit(records, this.log)
    this.#current = { from: this.#checkpoint, to, records }
    return this.#current
  }

  /** The function responded. Everything before the first failed record is done. */
  responded(batch: Batch, firstFailed: string | undefined): void {
    if (this.#current !== batch) return
    this.#finishBatch(batch)
    if (firstFailed === undefined) {
      this.#moveTo(batch.to)
      return
    }
    const index = batch.records.findIndex(({ record }) => record.dynamodb?.SequenceNumber === firstFailed)
    if (index > 0) this.#moveTo(batch.from + index)
    this.#end = batch.to
  }

  /** The function failed or timed out. */
  failed(batch: Batch, gaveUp: (event: EventRecord) => void): void {
    if (this.#current !== batch) return
    this.#finishBatch(batch)
    const [first, second] = batch.records
    if (second !== undefined) {
      this.#end = batch.from + Math.ceil(batch.records.length / 2)
      return
    }
    this.#tries += 1
    if (this.#tries < MAX_TRIES || first === undefined) {
      this.#end = batch.to
      return
    }
    gaveUp(first.event)
    this.#moveTo(batch.to)
  }

  /** Simulates a lost checkpoint: the last batch is delivered again, even if it succeeded. */
  repeatLast(): boolean {
    if (this.#current !== undefined || this.#last === undefined) return false
    this.#checkpoint = Math.min(this.#checkpoint, this.#last.from)
    this.#end = undefined
    this.#last = undefined
    return true
  }

  /** Replaces the mapping. The response to the current batch will be ignored. */
  replace(checkpoint: number = this.#checkpoint): void {
    this.#current = undefined
    this.#end = undefined
    this.#tries = 0
    this.#checkpoint = Math.min(this.#checkpoint, checkpoint)
  }

  #finishBatch(batch: Batch): void {
    this.#current = undefined
    this.#last = batch
    this.#end = undefined
  }

  #moveTo(position: number): void {
    this.#checkpoint = position
    this.#tries = 0
    if (this.#end !== undefined && this.#end <= position) this.#end = undefined
  }
}

/** Marks the transactions that this batch splits, because the order of their events is no longer guaranteed. */
function markSplit(records: readonly ShardRecord[], log: readonly ShardRecord[]): void {
  const inside = new Set(records.map(({ event }) => event))
  const ends = [records[0], records.at(-1)].flatMap((record) => record ?? [])
  for (const { event } of ends) {
    const siblings = nearbyEvents(event.position, log).filter(
      (other) => other.transaction === event.transaction,
    )
    if (siblings.some((other) => !inside.has(other))) for (const other of siblings) other.isSplit = true
  }
}

/** A transaction's records are adjacent, so it is enough to look nearby. */
function nearbyEvents(position: number, log: readonly ShardRecord[]): EventRecord[] {
  return log.slice(Math.max(0, position - 20), position + 21).map(({ event }) => event)
}
