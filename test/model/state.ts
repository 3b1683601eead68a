import type { ModelConfig } from './config.js'

/** A state of the whole system, with one byte per field: the global fields, then each row, then each worker. */
export type State = Uint8Array

/** The offsets of the fields that belong to no row or worker. */
export const GLOBAL = {
  bus: 0,
  mapping: 1,
  archive: 2,
  faultsLeft: 3,
  redrivesLeft: 4,
  committed: 5,
  logLength: 6,
} as const
const GLOBAL_BYTES = 7

/** A row's fields, as offsets from the start of the row. */
export const ROW = {
  presence: 0,
  status: 1,
  owner: 2,
  due: 3,
  age: 4,
  attempts: 5,
  diedAt: 6,
  ttl: 7,
  // The fields below are not attributes. They record history for the invariants. Each death of a row is one bit.
  /** The deaths that have a notice or redrive message in a queue. */
  messages: 8,
  /** The deaths that were redriven. */
  redriven: 9,
  /** The deaths whose notice was sent. */
  notified: 10,
  publications: 11,
  /** How many duplicates the faults so far justify. */
  allowedDuplicates: 12,
  /** How often two workers had the event in flight together. */
  overlaps: 13,
  trouble: 14,
  sentToMissingBus: 15,
} as const
const ROW_BYTES = 16

/** A worker's fields. A relay's `cursor` is its checkpoint. A sweeper's is 1 if it found the archive off. */
export const WORKER = { phase: 0, cursor: 1, batch: 2 } as const
const WORKER_BYTES = 3

/** What a worker remembers about one row: its progress, the fence it read or wrote, and the death it reports. */
export const TASK = { stage: 0, fence: 1, death: 2 } as const
const TASK_BYTES = 3

/** Computes the offsets of rows, workers and tasks in a state. */
export class Layout {
  readonly rows: number
  readonly relays: number
  readonly workers: number
  readonly workerBytes: number
  readonly length: number
  readonly #workersAt: number

  constructor({ events, relays, sweepers }: ModelConfig) {
    this.rows = events.length
    this.relays = relays
    this.workers = relays + sweepers
    this.workerBytes = WORKER_BYTES + TASK_BYTES * this.rows
    this.#workersAt = GLOBAL_BYTES + ROW_BYTES * this.rows
    this.length = this.#workersAt + this.workerBytes * this.workers
  }

  row(row: number): number {
    return GLOBAL_BYTES + ROW_BYTES * row
  }

  worker(worker: number): number {
    return this.#workersAt + this.workerBytes * worker
  }

  task(worker: number, row: number): number {
    return this.worker(worker) + WORKER_BYTES + TASK_BYTES * row
  }

  isRelay(worker: number): boolean {
    return worker < this.relays
  }
}

/** Reads a byte. Indexes come from the layout, so they are always in range. */
export function at(state: State, index: number): number {
  return state[index] as number
}

/** The values of `ROW.status`. */
export const STATUS = { PENDING: 0, PUBLISHED: 1, DEAD: 2 } as const
export const STATUS_NAMES: readonly string[] = Object.keys(STATUS)

/** The owners of `lib/store/layout.ts`. A row with `none` has left the index. */
export const OWNER = { relay: 0, schedule: 1, retry: 2, notice: 3, operator: 4, archive: 5, none: 6 } as const
export const OWNER_NAMES: readonly string[] = Object.keys(OWNER)

/** Whether a row is in the table. */
export const PRESENCE = { notCommitted: 0, present: 1, deleted: 2 } as const

/**
 * The model has no clock. A row is either `young` or `due`. For a relay's row, `due` means that it is two minutes old,
 * and `pastGrace` that the grace period is over.
 */
export const AGE = { young: 0, due: 1, pastGrace: 2 } as const

export const BUS = { missing: 0, exists: 1, deletedJustNow: 2 } as const

/** A mapping that is `updating` still polls the stream. */
export const MAPPING = { enabled: 0, disabled: 1, updating: 2 } as const

/** What has gone wrong with a row since it was written or redriven. */
export const TROUBLE = { none: 0, died: 1, failed: 2 } as const

/**
 * A worker's progress with a row. From `toSend` to `held`, a sweeper has claimed the row. `accepted` to `held` are the
 * outcomes of a delivery, which the worker still has to write.
 */
export const STAGE = {
  idle: 0,
  read: 1,
  toSend: 2,
  accepted: 3,
  rejected: 4,
  attemptFailed: 5,
  postponed: 6,
  queuedBehind: 7,
  held: 8,
  owesNotice: 9,
  noticeSent: 10,
  done: 11,
  /** The relay will ask the mapping to retry this record. */
  retry: 12,
  archiving: 13,
  /** Only reached by the mutation that sends the notice before the row is DEAD. */
  noticeFirst: 14,
} as const
export const STAGE_NAMES: readonly string[] = Object.keys(STAGE)

/** A relay is `taken` until it has looked up its batch. Any other busy worker is `active`. */
export const PHASE = { idle: 0, taken: 1, active: 2 } as const
