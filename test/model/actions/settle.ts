import type { Outcome } from '../../../lib/delivery/outcome.js'
import type { TransitionName } from '../../../lib/store/transitions.js'
import { INVARIANT } from '../../support/invariants.js'
import type { ModelValues } from '../compile-transition.js'
import type { Emit, Model } from '../model.js'
import { at, GLOBAL, OWNER, ROW, STAGE, STATUS, type State, TASK, TROUBLE } from '../state.js'
import { archiveRow } from './sweeper.js'

/** The transition that a worker writes for each outcome. Only a sweeper writes one for `held`. */
export const TRANSITION_FOR = {
  [STAGE.accepted]: 'publish',
  [STAGE.rejected]: 'die',
  [STAGE.attemptFailed]: 'handOverFailed',
  [STAGE.postponed]: 'handOver',
  [STAGE.queuedBehind]: 'handOver',
  [STAGE.held]: 'release',
} as const satisfies Record<number, TransitionName>

/** The model's stage for each of the code's outcomes. `denied` changes a row exactly as `postponed` does. */
export const STAGE_OF_OUTCOME: Readonly<Record<Outcome['kind'], keyof typeof TRANSITION_FOR>> = {
  published: STAGE.accepted,
  rejected: STAGE.rejected,
  'attempt-failed': STAGE.attemptFailed,
  postponed: STAGE.postponed,
  denied: STAGE.postponed,
  'queued-behind': STAGE.queuedBehind,
  held: STAGE.held,
}

/** An event may become a dead letter after this many failures. The time limit is not modelled. */
const GIVE_UP_AT = 1

const VERBS = {
  handOver: 'hands over',
  handOverFailed: 'counts a failure and hands over',
  release: 'releases',
} as const

/** A worker writes its next outcome, or else sends a notice or archives. Returns false if nothing is left. */
export function settleNext(model: Model, state: State, worker: number, emit: Emit): boolean {
  for (let row = 0; row < model.layout.rows; row += 1) {
    const stage = at(state, model.layout.task(worker, row) + TASK.stage)
    const isOutcome = (stage >= STAGE.accepted && stage <= STAGE.held) || stage === STAGE.noticeFirst
    if (!isOutcome) continue
    settle(model, state, worker, row, stage, emit)
    return true
  }
  for (let row = 0; row < model.layout.rows; row += 1) {
    const stage = at(state, model.layout.task(worker, row) + TASK.stage)
    if (stage === STAGE.owesNotice || stage === STAGE.noticeSent)
      sendNotice(model, state, worker, row, stage, emit)
    else if (stage === STAGE.archiving) archiveRow(model, state, worker, row, emit)
    else continue
    return true
  }
  return false
}

function settle(model: Model, state: State, worker: number, row: number, stage: number, emit: Emit): void {
  switch (stage) {
    case STAGE.accepted:
      mark(model, state, worker, row, emit)
      break
    case STAGE.rejected:
      die(model, state, worker, row, 'rejected', emit)
      break
    case STAGE.noticeFirst:
      die(model, state, worker, row, 'after its notice', emit)
      break
    case STAGE.held:
      hold(model, state, worker, row, emit)
      break
    case STAGE.attemptFailed:
    case STAGE.postponed:
    case STAGE.queuedBehind:
      if (stage === STAGE.attemptFailed && attempts(model, state, row) >= GIVE_UP_AT)
        die(model, state, worker, row, 'given up', emit)
      writeFenced(model, state, worker, row, TRANSITION_FOR[stage], stage, emit)
  }
}

function mark(model: Model, state: State, worker: number, row: number, emit: Emit): void {
  const next = model.next(state)
  const before = at(state, model.layout.row(row) + ROW.status)
  const isArchived = at(next, GLOBAL.archive) === 1
  const values = { newOwner: OWNER.archive, newDue: model.freshFence(next, row) }
  const unarchived = model.config.verifier ? 'publishForVerify' : TRANSITION_FOR[STAGE.accepted]
  const name = isArchived ? 'publishForArchive' : unarchived
  const succeeded = model.write(next, row, name, values, { worker, isMark: true })
  // Without a TTL the row is never deleted, which keeps the run small.
  if (!model.config.ttl) next[model.layout.row(row) + ROW.ttl] = 0
  if (succeeded && before === STATUS.DEAD) model.cover('a DEAD row is marked PUBLISHED')
  if (model.allows('tableResponseLost')) loseResponse(model, state, next, worker, row, emit)
  model.finish(next, worker, row)
  emit({ verb: succeeded ? 'marks as PUBLISHED' : 'fails the condition to mark', worker, row }, next)
  if (!model.canHappen(state, 'markFails')) return
  for (const isRetried of model.layout.isRelay(worker) ? [false, true] : [false]) {
    const failed = model.nextWithFault(state)
    model.allowDuplicate(failed, row)
    model.finish(failed, worker, row, isRetried)
    const verb = isRetried ? 'cannot mark, and asks for a retry of' : 'cannot mark'
    emit({ verb, worker, row }, failed, true)
  }
}

/** A sweeper releases a held row. A relay leaves it unchanged, and its record is retried. */
function hold(model: Model, state: State, worker: number, row: number, emit: Emit): void {
  if (!model.layout.isRelay(worker)) {
    writeFenced(model, state, worker, row, TRANSITION_FOR[STAGE.held], STAGE.held, emit)
    return
  }
  const next = model.next(state)
  model.finish(next, worker, row, true)
  emit({ verb: 'holds', worker, row }, next)
}

function writeFenced(
  model: Model,
  state: State,
  worker: number,
  row: number,
  name: 'handOver' | 'handOverFailed' | 'release',
  stage: number,
  emit: Emit,
): void {
  const next = model.next(state)
  const succeeded = model.write(
    next,
    row,
    name,
    {
      ...expectedFence(model, state, worker, row),
      newOwner: OWNER.retry,
      newDue: model.freshFence(next, row),
      dueNow: name === 'release',
      attempts: attempts(model, state, row) + 1,
    },
    { worker },
  )
  if (succeeded && stage === STAGE.attemptFailed) next[model.layout.row(row) + ROW.trouble] = TROUBLE.failed
  if (model.allows('tableResponseLost')) loseResponse(model, state, next, worker, row, emit)
  model.finish(next, worker, row)
  emit({ verb: succeeded ? VERBS[name] : 'fails the condition to settle', worker, row }, next)
  failWrite(model, state, worker, row, emit)
}

/** A worker marks a row as DEAD. Sending the notice is a separate, later action. */
function die(model: Model, state: State, worker: number, row: number, why: string, emit: Emit): void {
  const { layout, config } = model
  const offset = layout.row(row)
  const task = layout.task(worker, row)
  const isAfterNotice = why === 'after its notice'
  const next = model.next(state)
  const death = isAfterNotice ? at(state, task + TASK.death) : model.freshDeath(state, row)
  if (!config.protocol.rowDiesFirst && !isAfterNotice) {
    next[offset + ROW.messages] = at(next, offset + ROW.messages) | death
    next[offset + ROW.notified] = at(next, offset + ROW.notified) | death
    next[task + TASK.death] = death
    next[task + TASK.stage] = STAGE.noticeFirst
    emit({ verb: 'sends the notice too early for', worker, row }, next)
    return
  }
  const isFirstFailureAfterRedrive =
    why === 'given up' &&
    at(state, offset + ROW.redriven) !== 0 &&
    state[offset + ROW.trouble] !== TROUBLE.failed
  const succeeded = model.write(
    next,
    row,
    TRANSITION_FOR[STAGE.rejected],
    {
      ...expectedFence(model, state, worker, row),
      newOwner: isAfterNotice ? OWNER.operator : OWNER.notice,
      newDue: model.freshFence(next, row),
      diedAt: death,
      attempts: attempts(model, state, row) + 1,
    },
    { worker },
  )
  if (succeeded) {
    if (isFirstFailureAfterRedrive) model.violate(INVARIANT.attemptsReset)
    next[offset + ROW.trouble] = TROUBLE.died
    next[offset + ROW.redriven] = at(next, offset + ROW.redriven) & ~death
    if (!isAfterNotice) next[offset + ROW.notified] = at(next, offset + ROW.notified) & ~death
    if (model.allows('tableResponseLost')) loseResponse(model, state, next, worker, row, emit)
  } else if (isAfterNotice) model.violate(INVARIANT.noticeOfADeath)
  if (succeeded && !isAfterNotice) {
    next[task + TASK.stage] = STAGE.owesNotice
    next[task + TASK.fence] = 0
    next[task + TASK.death] = death
  } else model.finish(next, worker, row)
  const verb = succeeded ? `marks as DEAD (${why})` : 'fails the condition to mark as DEAD'
  emit({ verb, worker, row }, next)
  if (why === 'rejected') failWrite(model, state, worker, row, emit)
}

/** A worker sends a dead letter's notice, and in a second action records that on the row. */
function sendNotice(
  model: Model,
  state: State,
  worker: number,
  row: number,
  stage: number,
  emit: Emit,
): void {
  const offset = model.layout.row(row)
  const task = model.layout.task(worker, row)
  const death = at(state, task + TASK.death)
  const next = model.next(state)
  if (stage === STAGE.owesNotice) {
    next[offset + ROW.messages] = at(next, offset + ROW.messages) | death
    next[offset + ROW.notified] = at(next, offset + ROW.notified) | death
    next[task + TASK.stage] = STAGE.noticeSent
    emit({ verb: 'sends the notice of', worker, row }, next)
    if (!model.canHappen(state, 'queueFails')) return
    const failed = model.nextWithFault(state)
    model.finish(failed, worker, row)
    emit({ verb: 'cannot send the notice of', worker, row }, failed, true)
    return
  }
  const succeeded = model.write(next, row, 'noticeSent', { diedAt: death, newOwner: OWNER.operator })
  model.finish(next, worker, row)
  const verb = succeeded ? 'records the notice of' : 'fails the condition to record the notice of'
  emit({ verb, worker, row }, next)
  failWrite(model, state, worker, row, emit)
}

/** A relay expects the row's first fence, from the stream. A sweeper expects the one that it wrote. */
function expectedFence(model: Model, state: State, worker: number, row: number): ModelValues {
  return {
    seenDue: model.layout.isRelay(worker) ? 0 : at(state, model.layout.task(worker, row) + TASK.fence),
  }
}

function attempts(model: Model, state: State, row: number): number {
  return at(state, model.layout.row(row) + ROW.attempts)
}

/** The write fails. A relay's record is retried, and a sweeper's lease runs out. */
function failWrite(model: Model, state: State, worker: number, row: number, emit: Emit): void {
  if (!model.canHappen(state, 'tableFails')) return
  const next = model.nextWithFault(state)
  model.finish(next, worker, row, true)
  emit({ verb: 'cannot write', worker, row }, next, true)
}

/** The write succeeds, but its response is lost, so the worker treats it as failed. */
function loseResponse(
  model: Model,
  state: State,
  written: State,
  worker: number,
  row: number,
  emit: Emit,
): void {
  if (!model.canHappen(state, 'tableResponseLost')) return
  const next = written.slice()
  next[GLOBAL.faultsLeft] = at(next, GLOBAL.faultsLeft) - 1
  model.finish(next, worker, row, true)
  emit({ verb: 'loses the response to its write of', worker, row }, next, true)
}
