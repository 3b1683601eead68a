import type { Emit, Model } from '../model.js'
import {
  AGE,
  at,
  BUS,
  GLOBAL,
  MAPPING,
  OWNER,
  PHASE,
  PRESENCE,
  ROW,
  STAGE,
  STATUS,
  type State,
  TASK,
  WORKER,
} from '../state.js'

/** The most rows that one query of the index returns. */
const CHUNK = 2

/** A sweep starts with rows to deliver, a notice to send or a row to archive. */
export function startSweep(model: Model, state: State, worker: number, emit: Emit): void {
  if (state[GLOBAL.bus] !== BUS.missing) readDueRows(model, state, worker, emit)
  for (let row = 0; row < model.layout.rows; row += 1) {
    const offset = model.layout.row(row)
    if (state[offset + ROW.presence] !== PRESENCE.present) continue
    const owner = state[offset + ROW.owner]
    if (
      owner === OWNER.notice &&
      state[offset + ROW.status] === STATUS.DEAD &&
      model.config.protocol.sweeperSendsNotices
    ) {
      const next = begin(model, state, worker)
      const task = model.layout.task(worker, row)
      next[task + TASK.stage] = STAGE.owesNotice
      next[task + TASK.death] = at(state, offset + ROW.diedAt)
      emit({ verb: 'finds the unsent notice of', worker, row }, next)
    }
    if (owner === OWNER.archive && state[offset + ROW.age] === AGE.due) {
      const isOff = state[GLOBAL.archive] === 0
      const next = begin(model, state, worker)
      const task = model.layout.task(worker, row)
      next[task + TASK.stage] = STAGE.archiving
      next[task + TASK.fence] = at(state, offset + ROW.due)
      next[model.layout.worker(worker) + WORKER.cursor] = isOff ? 1 : 0
      emit({ verb: isOff ? 'finds no archive for' : 'writes to the archive', worker, row }, next)
    }
  }
}

/** The index lags, so it may return any rows. The sweeper relies on a consistent read of those rows. */
function readDueRows(model: Model, state: State, worker: number, emit: Emit): void {
  const { rows } = model.layout
  const isShort = graceIsShort(model, state)
  for (let shown = 1; shown < 1 << rows; shown += 1) {
    const found = Array.from({ length: rows }, (_, row) => row).filter((row) => (shown & (1 << row)) !== 0)
    if (found.length > CHUNK) continue
    const due = found.filter((row) => isDue(model, state, row, isShort))
    if (due.length === 0) continue
    const next = begin(model, state, worker)
    for (const row of due) {
      const task = model.layout.task(worker, row)
      next[task + TASK.stage] = STAGE.read
      next[task + TASK.fence] = at(state, model.layout.row(row) + ROW.due)
    }
    emit({ verb: 'reads due rows', worker, rows: due }, next)
  }
}

function isDue(model: Model, state: State, row: number, graceIsShort: boolean): boolean {
  const offset = model.layout.row(row)
  if (state[offset + ROW.presence] !== PRESENCE.present || state[offset + ROW.status] !== STATUS.PENDING)
    return false
  const age = at(state, offset + ROW.age)
  switch (state[offset + ROW.owner]) {
    case OWNER.relay:
      return age === AGE.pastGrace || (graceIsShort && age >= AGE.due)
    case OWNER.schedule:
      return age === AGE.due
    case OWNER.retry:
      return age === AGE.due || !model.config.protocol.checksDue
    default:
      return false
  }
}

function graceIsShort(model: Model, state: State): boolean {
  const { protocol } = model.config
  if (state[GLOBAL.mapping] === MAPPING.updating) return protocol.updatingIsDisabled
  if (state[GLOBAL.mapping] !== MAPPING.disabled) return false
  if (!protocol.waitsForIdleRelays) return true
  for (let relay = 0; relay < model.layout.relays; relay += 1)
    if (state[model.layout.worker(relay) + WORKER.phase] !== PHASE.idle) return false
  return true
}

function begin(model: Model, state: State, worker: number): State {
  const next = model.next(state)
  next[model.layout.worker(worker) + WORKER.phase] = PHASE.active
  return next
}

/** The sweeper claims the next row under the fence that it read. Returns false if no row is left. */
export function claimNext(model: Model, state: State, worker: number, emit: Emit): boolean {
  for (let row = 0; row < model.layout.rows; row += 1) {
    const task = model.layout.task(worker, row)
    if (state[task + TASK.stage] !== STAGE.read) continue
    const next = model.next(state)
    const newDue = model.freshFence(state, row)
    const values = { seenDue: at(state, task + TASK.fence), newOwner: OWNER.retry, newDue }
    if (!model.write(next, row, 'claim', values, { worker })) {
      model.finish(next, worker, row)
      emit({ verb: 'loses the claim of', worker, row }, next)
      return true
    }
    next[task + TASK.stage] = STAGE.toSend
    next[task + TASK.fence] = newDue
    // If the response is lost, the row is claimed but not sent. So copy the state before an overlap is counted.
    const responseLost = model.canHappen(state, 'tableFails') ? next.slice() : undefined
    model.acquire(next, worker, row)
    emit({ verb: 'claims', worker, row }, next)
    if (responseLost === undefined) return true
    model.violation = undefined
    responseLost[GLOBAL.faultsLeft] = at(state, GLOBAL.faultsLeft) - 1
    model.finish(responseLost, worker, row)
    emit({ verb: 'loses the response to its claim of', worker, row }, responseLost, true)
    return true
  }
  return false
}

/** The sweeper deletes a row that it has archived. If the archive is off, it gives the row a TTL instead. */
export function archiveRow(model: Model, state: State, worker: number, row: number, emit: Emit): void {
  const next = model.next(state)
  if (at(state, model.layout.worker(worker) + WORKER.cursor) === 1) {
    const succeeded = model.write(next, row, 'expire', {})
    model.finish(next, worker, row)
    emit({ verb: succeeded ? 'sets the TTL of' : 'fails the condition to set the TTL of', worker, row }, next)
    return
  }
  const succeeded = model.write(next, row, 'archive', {
    seenDue: at(state, model.layout.task(worker, row) + TASK.fence),
  })
  model.finish(next, worker, row)
  emit(
    { verb: succeeded ? 'deletes the archived row of' : 'fails the condition to delete', worker, row },
    next,
  )
}
