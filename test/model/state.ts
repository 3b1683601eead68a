import type { ModelConfig } from './config.js'

/** A state of the whole system, one byte per field. Two states are the same when their bytes are. */
export type State = Uint8Array

/** Fields of the world. */
export const WORLD = {
  bus: 0,
  mapping: 1,
  archive: 2,
  faultsLeft: 3,
  redrivesLeft: 4,
  committed: 5,
  logLength: 6,
} as const
const WORLD_BYTES = 7

/**
 * Fields of a row, from its offset. After `ttl` they are no attributes but what an observer knows: which deaths (bits)
 * have a notice under way, were redriven, were told of; how often the event was published; how many duplicates the
 * faults and the overlaps so far explain; what was published into a bus that is gone.
 */
export const ROW = {
  there: 0,
  status: 1,
  owner: 2,
  due: 3,
  age: 4,
  attempts: 5,
  diedAt: 6,
  ttl: 7,
  messages: 8,
  redriven: 9,
  told: 10,
  publications: 11,
  charged: 12,
  overlaps: 13,
  blame: 14,
  intoNothing: 15,
} as const
const ROW_BYTES = 16

/** Fields of a worker. A relay's `cursor` is its checkpoint; a sweeper's says that the archive is off. */
export const WORKER = { phase: 0, cursor: 1, batch: 2 } as const
const WORKER_BYTES = 3

/** Fields of a row in a worker's hands: how far it is, the fence it has seen or written, the death it writes about. */
export const HELD = { step: 0, fence: 1, death: 2 } as const
const HELD_BYTES = 3

/** Where everything is in a state. */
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
    this.workerBytes = WORKER_BYTES + HELD_BYTES * this.rows
    this.#workersAt = WORLD_BYTES + ROW_BYTES * this.rows
    this.length = this.#workersAt + this.workerBytes * this.workers
  }

  row(row: number): number {
    return WORLD_BYTES + ROW_BYTES * row
  }

  worker(worker: number): number {
    return this.#workersAt + this.workerBytes * worker
  }

  held(worker: number, row: number): number {
    return this.worker(worker) + WORKER_BYTES + HELD_BYTES * row
  }

  isRelay(worker: number): boolean {
    return worker < this.relays
  }
}

/** The byte at `index`; indices come from the layout, so there is one. */
export function at(state: State, index: number): number {
  return state[index] as number
}

/** What the bytes of a state mean. */

export const STATUS = { PENDING: 0, PUBLISHED: 1, DEAD: 2 } as const
export const STATUS_NAMES: readonly string[] = Object.keys(STATUS)

/** `none`: the row has left the index. */
export const OWNER = { P: 0, S: 1, R: 2, N: 3, D: 4, A: 5, none: 6 } as const
export const OWNER_NAMES: readonly string[] = ['P', 'S', 'R', 'N', 'D', 'A', '-']

/** Whether a row is in the table. */
export const THERE = { notYet: 0, yes: 1, gone: 2 } as const

/** How far time has gone for a row. Of `P`: 2 minutes or grace; of the others: `due` or not. */
export const AGE = { young: 0, due: 1, grace: 2 } as const

export const BUS = { missing: 0, there: 1, deletedJustNow: 2 } as const

/** `updating` still polls, though it is not Enabled. */
export const MAPPING = { enabled: 0, disabled: 1, updating: 2 } as const

/** What a row has on its account since it was written or redriven. */
export const BLAME = { none: 0, died: 1, failed: 2 } as const

/** What a worker is doing with a row. From `have` to `held` it holds it. */
export const STEP = {
  idle: 0,
  read: 1,
  have: 2,
  accepted: 3,
  rejected: 4,
  failed: 5,
  postponed: 6,
  queuedBehind: 7,
  held: 8,
  owesNotice: 9,
  noticeSent: 10,
  done: 11,
  again: 12,
  archiving: 13,
  noticeFirst: 14,
} as const
export const STEP_NAMES: readonly string[] = Object.keys(STEP)

/** `active`: in the midst of a batch or a sweep; a relay that has only taken its batch is `taken`. */
export const PHASE = { idle: 0, taken: 1, active: 2 } as const
