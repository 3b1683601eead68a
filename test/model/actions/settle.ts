import type { Outcome } from '../../../lib/delivery/outcome.js'
import type { TransitionName } from '../../../lib/store/transitions.js'
import { STEP } from '../state.js'
import { archiveMove } from './sweeper.js'
import { at, HELD, ROW, type State, WORLD } from '../state.js'
import type { Model } from '../model.js'
import type { Emit } from '../model.js'
import { BLAME, OWNER, STATUS } from '../state.js'
import { INVARIANT } from '../../support/invariants.js'
import type { StepValues } from '../compile-transition.js'

/** The transition by which a worker settles each way in which a delivery can end; a relay leaves a held row alone. */
export const SETTLING = {
  [STEP.accepted]: 'publish',
  [STEP.rejected]: 'die',
  [STEP.failed]: 'handOverFailed',
  [STEP.postponed]: 'handOver',
  [STEP.queuedBehind]: 'handOver',
  [STEP.held]: 'release',
} as const satisfies Record<number, TransitionName>

/** What the model calls the outcomes of the code. An event that is denied is, to the state machine, isolated. */
export const STEP_OF_OUTCOME: Readonly<Record<Outcome['kind'], keyof typeof SETTLING>> = {
  published: STEP.accepted,
  rejected: STEP.rejected,
  'attempt-failed': STEP.failed,
  postponed: STEP.postponed,
  denied: STEP.postponed,
  'queued-behind': STEP.queuedBehind,
  held: STEP.held,
}


/** Failures after which an event may be given up; how much time that takes is not modelled. */
const GIVE_UP_AT = 1

const VERBS = {
  handOver: 'hands over',
  handOverFailed: 'hands over, with a failure,',
  release: 'releases',
} as const

/** The next row that a worker settles, then its notices. False when there is nothing left. */
export function settleNext(model: Model, state: State, worker: number, emit: Emit): boolean {
  for (let row = 0; row < model.layout.rows; row += 1) {
    const step = at(state, model.layout.held(worker, row) + HELD.step)
    const isOutcome = (step >= STEP.accepted && step <= STEP.held) || step === STEP.noticeFirst
    if (!isOutcome) continue
    settle(model, state, worker, row, step, emit)
    return true
  }
  for (let row = 0; row < model.layout.rows; row += 1) {
    const step = at(state, model.layout.held(worker, row) + HELD.step)
    if (step === STEP.owesNotice || step === STEP.noticeSent)
      noticeMove(model, state, worker, row, step, emit)
    else if (step === STEP.archiving) archiveMove(model, state, worker, row, emit)
    else continue
    return true
  }
  return false
}

function settle(model: Model, state: State, worker: number, row: number, step: number, emit: Emit): void {
  switch (step) {
    case STEP.accepted:
      mark(model, state, worker, row, emit)
      break
    case STEP.rejected:
      die(model, state, worker, row, 'rejected', emit)
      break
    case STEP.noticeFirst:
      die(model, state, worker, row, 'after its notice', emit)
      break
    case STEP.held:
      hold(model, state, worker, row, emit)
      break
    case STEP.failed:
    case STEP.postponed:
    case STEP.queuedBehind:
      if (step === STEP.failed && attempts(model, state, row) >= GIVE_UP_AT)
        die(model, state, worker, row, 'given up', emit)
      fencedStep(model, state, worker, row, SETTLING[step], step, emit)
  }
}

function mark(model: Model, state: State, worker: number, row: number, emit: Emit): void {
  const next = model.next(state)
  const before = at(state, model.layout.row(row) + ROW.status)
  const isArchived = at(next, WORLD.archive) === 1
  const values = { newOwner: OWNER.A, newDue: model.freshFence(next, row) }
  const made = model.write(next, row, isArchived ? 'publishForArchive' : SETTLING[STEP.accepted], values, {
    worker,
    isMark: true,
  })
  // Rows that stay keep a run small.
  if (!model.config.ttl) next[model.layout.row(row) + ROW.ttl] = 0
  if (made && before === STATUS.DEAD) model.cover('delivered beats dead')
  if (model.allows('tableAnswerLost')) answerLost(model, state, next, worker, row, emit)
  model.finish(next, worker, row)
  emit({ verb: made ? 'marks as published' : 'need not mark', worker, row }, next)
  if (!model.may(state, 'markFails')) return
  for (const comesAgain of model.layout.isRelay(worker) ? [false, true] : [false]) {
    const failed = model.faulty(state)
    model.charge(failed, row)
    model.finish(failed, worker, row, comesAgain)
    emit({ verb: comesAgain ? 'cannot mark, and reports,' : 'cannot mark', worker, row }, failed, true)
  }
}

/** Released by a sweeper, left alone by the relay, whose record comes again. */
function hold(model: Model, state: State, worker: number, row: number, emit: Emit): void {
  if (!model.layout.isRelay(worker)) {
    fencedStep(model, state, worker, row, SETTLING[STEP.held], STEP.held, emit)
    return
  }
  const next = model.next(state)
  model.finish(next, worker, row, true)
  emit({ verb: 'holds', worker, row }, next)
}

function fencedStep(
  model: Model,
  state: State,
  worker: number,
  row: number,
  name: 'handOver' | 'handOverFailed' | 'release',
  step: number,
  emit: Emit,
): void {
  const next = model.next(state)
  const made = model.write(
    next,
    row,
    name,
    {
      ...seen(model, state, worker, row),
      newOwner: OWNER.R,
      newDue: model.freshFence(next, row),
      dueNow: name === 'release',
      attempts: attempts(model, state, row) + 1,
    },
    { worker },
  )
  if (made && step === STEP.failed) next[model.layout.row(row) + ROW.blame] = BLAME.failed
  if (model.allows('tableAnswerLost')) answerLost(model, state, next, worker, row, emit)
  model.finish(next, worker, row)
  emit({ verb: made ? VERBS[name] : 'is too late to settle', worker, row }, next)
  writeFails(model, state, worker, row, emit)
}


/** A worker writes the death of a row that it holds; the notice comes after it. */
export function die(model: Model, state: State, worker: number, row: number, why: string, emit: Emit): void {
  const { layout, config } = model
  const offset = layout.row(row)
  const held = layout.held(worker, row)
  const isAfterNotice = why === 'after its notice'
  const next = model.next(state)
  const death = isAfterNotice ? at(state, held + HELD.death) : model.freshDeath(state, row)
  if (!config.protocol.rowDiesFirst && !isAfterNotice) {
    next[offset + ROW.messages] = at(next, offset + ROW.messages) | death
    next[offset + ROW.told] = at(next, offset + ROW.told) | death
    next[held + HELD.death] = death
    next[held + HELD.step] = STEP.noticeFirst
    emit({ verb: 'sends, before the row dies, the notice of', worker, row }, next)
    return
  }
  const isGivenUpAtOnce =
    why === 'given up' && at(state, offset + ROW.redriven) !== 0 && state[offset + ROW.blame] !== BLAME.failed
  const made = model.write(
    next,
    row,
    SETTLING[STEP.rejected],
    {
      ...seen(model, state, worker, row),
      newOwner: isAfterNotice ? OWNER.D : OWNER.N,
      newDue: model.freshFence(next, row),
      diedAt: death,
      attempts: attempts(model, state, row) + 1,
    },
    { worker },
  )
  if (made) {
    if (isGivenUpAtOnce) model.violate(INVARIANT.cleanAccount)
    next[offset + ROW.blame] = BLAME.died
    next[offset + ROW.redriven] = at(next, offset + ROW.redriven) & ~death
    if (!isAfterNotice) next[offset + ROW.told] = at(next, offset + ROW.told) & ~death
    if (model.allows('tableAnswerLost')) answerLost(model, state, next, worker, row, emit)
  } else if (isAfterNotice) model.violate(INVARIANT.noticeOfADeath)
  if (made && !isAfterNotice) {
    next[held + HELD.step] = STEP.owesNotice
    next[held + HELD.fence] = 0
    next[held + HELD.death] = death
  } else model.finish(next, worker, row)
  emit({ verb: made ? `writes the death (${why}) of` : 'need not write the death of', worker, row }, next)
  if (why === 'rejected') writeFails(model, state, worker, row, emit)
}


/** A worker sends the notice of a death, then writes that it is out. */
export function noticeMove(
  model: Model,
  state: State,
  worker: number,
  row: number,
  step: number,
  emit: Emit,
): void {
  const offset = model.layout.row(row)
  const held = model.layout.held(worker, row)
  const death = at(state, held + HELD.death)
  const next = model.next(state)
  if (step === STEP.owesNotice) {
    next[offset + ROW.messages] = at(next, offset + ROW.messages) | death
    next[offset + ROW.told] = at(next, offset + ROW.told) | death
    next[held + HELD.step] = STEP.noticeSent
    emit({ verb: 'sends the notice of', worker, row }, next)
    if (!model.may(state, 'queueFails')) return
    const failed = model.faulty(state)
    model.finish(failed, worker, row)
    emit({ verb: 'cannot send the notice of', worker, row }, failed, true)
    return
  }
  const made = model.write(next, row, 'noticeSent', { diedAt: death, newOwner: OWNER.D })
  model.finish(next, worker, row)
  emit(
    { verb: made ? 'writes that the notice is out of' : 'has no notice to write down of', worker, row },
    next,
  )
  writeFails(model, state, worker, row, emit)
}


/** The relay has seen the fence of the row's birth in the stream, a sweeper has written its own. */
export function seen(model: Model, state: State, worker: number, row: number): StepValues {
  return {
    seenDue: model.layout.isRelay(worker) ? 0 : at(state, model.layout.held(worker, row) + HELD.fence),
  }
}

export function attempts(model: Model, state: State, row: number): number {
  return at(state, model.layout.row(row) + ROW.attempts)
}

/** The relay's record comes again, the sweeper's claim lapses. */
export function writeFails(model: Model, state: State, worker: number, row: number, emit: Emit): void {
  if (!model.may(state, 'tableFails')) return
  const next = model.faulty(state)
  model.finish(next, worker, row, true)
  emit({ verb: 'cannot write', worker, row }, next, true)
}

/** The write is made, and the worker takes it for failed. */
export function answerLost(
  model: Model,
  state: State,
  written: State,
  worker: number,
  row: number,
  emit: Emit,
): void {
  if (!model.may(state, 'tableAnswerLost')) return
  const next = written.slice()
  next[WORLD.faultsLeft] = at(next, WORLD.faultsLeft) - 1
  model.finish(next, worker, row, true)
  emit({ verb: 'writes, without hearing of it,', worker, row }, next, true)
}
