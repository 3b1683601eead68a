import type { Emit, Model } from '../model.js'
import {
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

const BATCH = 2

/** The event source mapping gives a relay its next records, or discards one. */
export function startBatch(model: Model, state: State, worker: number, emit: Emit): void {
  const { layout, config } = model
  const offset = layout.worker(worker)
  const cursor = at(state, offset + WORKER.cursor)
  const length = at(state, GLOBAL.logLength)
  if (state[GLOBAL.mapping] === MAPPING.disabled || cursor >= length) return
  for (let batch = 1; batch <= Math.min(BATCH, length - cursor); batch += 1) {
    const next = model.next(state)
    next[offset + WORKER.phase] = PHASE.taken
    next[offset + WORKER.batch] = batch
    const rows = config.log.slice(cursor, cursor + batch)
    for (const row of rows) next[layout.task(worker, row) + TASK.stage] = STAGE.read
    emit({ verb: 'takes', worker, rows }, next)
  }
  if (model.canHappen(state, 'mappingGivesUp')) {
    const next = model.nextWithFault(state)
    next[offset + WORKER.cursor] = cursor + 1
    emit({ verb: 'never receives the discarded record of', worker, row: config.log[cursor] }, next, true)
  }
}

/** The relay checks that the bus exists, and looks up who owns the rows of its batch. */
export function lookUpBatch(model: Model, state: State, worker: number, emit: Emit): void {
  const { layout, config } = model
  const next = model.next(state)
  next[layout.worker(worker) + WORKER.phase] = PHASE.active
  if (state[GLOBAL.bus] === BUS.missing) {
    for (let row = 0; row < layout.rows; row += 1)
      if (state[layout.task(worker, row) + TASK.stage] !== STAGE.idle)
        model.clearTask(next, worker, row, STAGE.retry)
    emit({ verb: 'finds the bus missing and holds its batch', worker }, next)
    return
  }
  const withSweeper = new Set<number | undefined>()
  for (let row = 0; row < layout.rows; row += 1) {
    const task = layout.task(worker, row)
    if (state[task + TASK.stage] !== STAGE.read) continue
    const offset = layout.row(row)
    const aggregate = config.events[row]?.aggregate
    const isPending =
      state[offset + ROW.presence] === PRESENCE.present && state[offset + ROW.status] === STATUS.PENDING
    const isOurs = isPending && state[offset + ROW.owner] === OWNER.relay
    const isTaken = isOurs || !config.protocol.looksUp
    next[task + TASK.stage] = isTaken ? STAGE.toSend : STAGE.done
    if (isTaken) model.acquire(next, worker, row)
    if (!config.protocol.queuesBehind) continue
    if (isOurs && withSweeper.has(aggregate)) next[task + TASK.stage] = STAGE.queuedBehind
    if (isPending && state[offset + ROW.owner] === OWNER.retry) withSweeper.add(aggregate)
  }
  emit({ verb: 'looks up its batch', worker }, next)
}

/** The relay responds to the mapping with the first record to retry, if there is one. */
export function respondToMapping(model: Model, state: State, worker: number, emit: Emit): void {
  const { layout, config } = model
  const offset = layout.worker(worker)
  const cursor = at(state, offset + WORKER.cursor)
  const rows = config.log.slice(cursor, cursor + at(state, offset + WORKER.batch))
  const first = rows.findIndex((row) => state[layout.task(worker, row) + TASK.stage] === STAGE.retry)
  const next = model.next(state)
  for (const row of rows) model.clearTask(next, worker, row)
  next[offset + WORKER.phase] = PHASE.idle
  next[offset + WORKER.batch] = 0
  next[offset + WORKER.cursor] = cursor + (first < 0 ? rows.length : first)
  if (first < 0) emit({ verb: 'reports the batch as done', worker }, next)
  else emit({ verb: 'asks for a retry from', worker, row: rows[first] }, next)
}
