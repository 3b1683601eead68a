import { INVARIANT, type Invariant } from '../support/invariants.js'
import { type CompiledTransition, compileTransition, type ModelValues } from './compile-transition.js'
import type { AnyTransitionName, Fault, ModelConfig } from './config.js'
import {
  AGE,
  at,
  BUS,
  GLOBAL,
  Layout,
  OWNER,
  PHASE,
  PRESENCE,
  ROW,
  STAGE,
  STATUS,
  type State,
  TASK,
  TROUBLE,
  WORKER,
} from './state.js'

/** The worker that writes. `isMark` is set when it marks a row PUBLISHED, the only write that may ignore a lease. */
export interface Writer {
  readonly worker?: number
  readonly isMark?: boolean
}

const MAX_COUNT = 9
const DEATHS = [1, 2, 4, 8, 16, 32, 64, 128]
const FENCE_HOLDERS = { first: STAGE.toSend, last: STAGE.held }

/** The operations that actions use to change a state. They check the invariants as they go. */
export class Model {
  readonly config: ModelConfig
  readonly layout: Layout
  /** Counts the situations that the run has reached. */
  readonly covered: Map<string, number> = new Map()
  violation: Invariant | undefined
  mostPublications = 0
  readonly #transitions: Readonly<Record<AnyTransitionName, CompiledTransition>>
  readonly #kinds: ReadonlySet<Fault>

  constructor(config: ModelConfig) {
    this.config = config
    this.layout = new Layout(config)
    this.#kinds = new Set(config.kinds)
    this.#transitions = Object.fromEntries(
      Object.entries(config.transitions).map(([name, transition]) => [name, compileTransition(transition)]),
    ) as Record<AnyTransitionName, CompiledTransition>
  }

  initial(): State {
    const state = new Uint8Array(this.layout.length)
    state[GLOBAL.bus] = BUS.exists
    state[GLOBAL.archive] = this.config.archive ? 1 : 0
    state[GLOBAL.faultsLeft] = this.config.faults
    state[GLOBAL.redrivesLeft] = this.config.redrives
    return state
  }

  /** Copies a state, so that an action can turn it into a successor. */
  next(state: State): State {
    this.violation = undefined
    return state.slice()
  }

  /** Whether the run includes this kind of fault, and has a fault left. */
  canHappen(state: State, fault: Fault): boolean {
    return at(state, GLOBAL.faultsLeft) > 0 && this.#kinds.has(fault)
  }

  allows(fault: Fault): boolean {
    return this.#kinds.has(fault)
  }

  /** Like `next`, but uses up one fault. */
  nextWithFault(state: State): State {
    const next = this.next(state)
    next[GLOBAL.faultsLeft] = at(next, GLOBAL.faultsLeft) - 1
    return next
  }

  violate(invariant: Invariant): void {
    this.violation ??= invariant
  }

  /** Applies a transition to a row, and returns whether its condition held. */
  write(
    state: State,
    row: number,
    name: AnyTransitionName,
    values: ModelValues,
    writer: Writer = {},
  ): boolean {
    const transition = this.#transitions[name]
    const offset = this.layout.row(row)
    const wasPresent = at(state, offset + ROW.presence) === PRESENCE.present
    const before = at(state, offset + ROW.status)
    const isLeased =
      writer.isMark !== true && writer.worker !== undefined && this.#isHeld(state, row, writer.worker)
    const succeeded = transition.apply(state, offset, values)
    this.cover(succeeded ? name : `${name}: lost`)
    if (!succeeded) return false
    if (!wasPresent) this.violate(INVARIANT.noCreation)
    if (isLeased) this.violate(name === 'claim' ? INVARIANT.leaseStolen : INVARIANT.fence)
    const isDrop = name === 'drop' || name === 'dropScheduled'
    if (!isDrop && state[offset + ROW.presence] === PRESENCE.deleted && before !== STATUS.PUBLISHED)
      this.violate(INVARIANT.deletedPublished)
    if (wasPresent && before === STATUS.PUBLISHED && state[offset + ROW.status] !== STATUS.PUBLISHED)
      this.violate(INVARIANT.publishedStays)
    return true
  }

  /** Whether another worker has an unexpired lease on the row. */
  #isHeld(state: State, row: number, worker: number): boolean {
    const offset = this.layout.row(row)
    if (state[offset + ROW.owner] !== OWNER.retry || state[offset + ROW.age] !== AGE.young) return false
    if (state[offset + ROW.status] !== STATUS.PENDING) return false
    return this.holders(state, row).some((holder) => holder !== worker)
  }

  /** The sweepers that hold the row under its current fence. */
  holders(state: State, row: number): number[] {
    const due = at(state, this.layout.row(row) + ROW.due)
    const holders: number[] = []
    for (let worker = this.layout.relays; worker < this.layout.workers; worker += 1) {
      const task = this.layout.task(worker, row)
      const stage = at(state, task + TASK.stage)
      if (stage >= FENCE_HOLDERS.first && stage <= FENCE_HOLDERS.last && state[task + TASK.fence] === due)
        holders.push(worker)
    }
    return holders
  }

  /** Returns a fence that neither the row nor any worker has. */
  freshFence(state: State, row: number): number {
    const due = at(state, this.layout.row(row) + ROW.due)
    if (!this.config.protocol.fencesDiffer) return due === 1 ? 2 : 1
    for (let fence = 1; ; fence += 1) {
      if (fence === due) continue
      let isUsed = false
      for (let worker = this.layout.relays; worker < this.layout.workers; worker += 1) {
        const task = this.layout.task(worker, row)
        if (state[task + TASK.stage] !== STAGE.idle && state[task + TASK.fence] === fence) isUsed = true
      }
      if (!isUsed) return fence
    }
  }

  /** Returns a death ID that no row, message or worker refers to. */
  freshDeath(state: State, row: number): number {
    const offset = this.layout.row(row)
    let used = at(state, offset + ROW.diedAt) | at(state, offset + ROW.messages)
    for (let worker = 0; worker < this.layout.workers; worker += 1)
      used |= at(state, this.layout.task(worker, row) + TASK.death)
    const free = DEATHS.find((death) => (used & death) === 0)
    if (free === undefined) throw new RangeError('The model has run out of death IDs')
    return free
  }

  /** EventBridge accepts the event. */
  publish(state: State, row: number): void {
    const offset = this.layout.row(row)
    if (state[offset + ROW.presence] === PRESENCE.notCommitted) this.violate(INVARIANT.committed)
    if (state[GLOBAL.bus] !== BUS.exists) {
      state[offset + ROW.sentToMissingBus] = 1
      if (state[GLOBAL.bus] === BUS.missing) this.violate(INVARIANT.busSeen)
      return
    }
    const publications = this.#increment(state, offset + ROW.publications)
    this.mostPublications = Math.max(this.mostPublications, publications)
    const allowed =
      1 +
      at(state, offset + ROW.allowedDuplicates) +
      (this.config.overlapsAllowed ? at(state, offset + ROW.overlaps) : 0)
    if (publications > allowed) this.violate(INVARIANT.duplicates)
  }

  /** Records a fault that justifies one more publication of this event. */
  allowDuplicate(state: State, row: number): void {
    this.#increment(state, this.layout.row(row) + ROW.allowedDuplicates)
  }

  /** A worker starts to deliver an event. If another worker has it in flight, that counts as an overlap. */
  acquire(state: State, worker: number, row: number): void {
    for (let other = 0; other < this.layout.workers; other += 1) {
      const stage = at(state, this.layout.task(other, row) + TASK.stage)
      if (other === worker || (stage !== STAGE.toSend && stage !== STAGE.accepted)) continue
      this.cover('two workers have one event in flight')
      this.#increment(state, this.layout.row(row) + ROW.overlaps)
      return
    }
  }

  /** The worker dies and forgets all its rows. */
  crash(state: State, worker: number): void {
    for (let row = 0; row < this.layout.rows; row += 1) {
      if (state[this.layout.task(worker, row) + TASK.stage] === STAGE.accepted)
        this.allowDuplicate(state, row)
      this.clearTask(state, worker, row)
    }
    const offset = this.layout.worker(worker)
    state[offset + WORKER.phase] = PHASE.idle
    state[offset + WORKER.batch] = 0
    if (!this.layout.isRelay(worker)) state[offset + WORKER.cursor] = 0
  }

  clearTask(state: State, worker: number, row: number, stage: number = STAGE.idle): void {
    const task = this.layout.task(worker, row)
    state[task + TASK.stage] = stage
    state[task + TASK.fence] = 0
    state[task + TASK.death] = 0
  }

  /** The worker is done with a row. A sweep ends with its last row, but a relay still has to respond to the mapping. */
  finish(state: State, worker: number, row: number, isRetried = false): void {
    if (this.layout.isRelay(worker)) {
      this.clearTask(state, worker, row, isRetried ? STAGE.retry : STAGE.done)
      return
    }
    this.clearTask(state, worker, row)
    this.endSweep(state, worker)
  }

  endSweep(state: State, worker: number): void {
    for (let row = 0; row < this.layout.rows; row += 1)
      if (state[this.layout.task(worker, row) + TASK.stage] !== STAGE.idle) return
    state[this.layout.worker(worker) + WORKER.phase] = PHASE.idle
    state[this.layout.worker(worker) + WORKER.cursor] = 0
  }

  cover(what: string): void {
    this.covered.set(what, (this.covered.get(what) ?? 0) + 1)
  }

  /** Returns the invariant that this state breaks, if any. */
  brokenInvariant(state: State): Invariant | undefined {
    for (let row = 0; row < this.layout.rows; row += 1) {
      const offset = this.layout.row(row)
      if (state[offset + ROW.presence] !== PRESENCE.present) continue
      const status = at(state, offset + ROW.status)
      const owner = at(state, offset + ROW.owner)
      if (!ownerFitsStatus(status, owner)) return INVARIANT.ownerFitsStatus
      if (status !== STATUS.DEAD) continue
      const isNotified = (at(state, offset + ROW.notified) & at(state, offset + ROW.diedAt)) !== 0
      if (owner !== OWNER.notice && !isNotified) return INVARIANT.noticeOwedOrSent
      if (state[offset + ROW.trouble] === TROUBLE.none && this.config.protocol.rowDiesFirst)
        return INVARIANT.deadForAReason
    }
    return undefined
  }

  /** Whether every event has reached a final state. */
  isSettled(state: State): boolean {
    if (at(state, GLOBAL.committed) < this.config.transactions.length) return false
    for (let row = 0; row < this.layout.rows; row += 1) {
      const offset = this.layout.row(row)
      if (state[offset + ROW.presence] === PRESENCE.deleted) continue
      const owner = state[offset + ROW.owner]
      const status = state[offset + ROW.status]
      if (status === STATUS.PUBLISHED ? owner === OWNER.archive : owner !== OWNER.operator) return false
    }
    return true
  }

  #increment(state: State, index: number): number {
    const value = Math.min(MAX_COUNT, at(state, index) + 1)
    state[index] = value
    return value
  }
}

/** Whether this owner may have a row with this status. */
function ownerFitsStatus(status: number, owner: number): boolean {
  if (status === STATUS.PENDING) return owner <= OWNER.retry
  if (status === STATUS.DEAD) return owner === OWNER.notice || owner === OWNER.operator
  return owner === OWNER.archive || owner === OWNER.none
}

/** Describes an action for the trace. */
export interface Action {
  readonly verb: string
  readonly worker?: number
  readonly row?: number
  /** The rows involved. For a call, `outcomes` has the result for each of them. */
  readonly rows?: readonly number[]
  readonly outcomes?: readonly number[]
}

/**
 * Reports an action and the state that it leads to. `isOptional` marks faults and operators' actions. They may never
 * happen, so the liveness check must not rely on them.
 */
export type Emit = (action: Action, next: State, isOptional?: boolean) => void
