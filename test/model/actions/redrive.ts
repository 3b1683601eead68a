import { INVARIANT } from '../../support/invariants.js'
import type { Emit, Model } from '../model.js'
import { at, GLOBAL, OWNER, PRESENCE, ROW, STAGE, STATUS, type State, TASK, TROUBLE } from '../state.js'

/**
 * Operators list dead letters and send redrive messages, which SQS delivers to the redrive function at least once. They
 * can also drop a dead letter that they have seen, however long ago, and try to drop a scheduled event at any time.
 */
export function redriveActions(model: Model, state: State, emit: Emit): void {
  for (let row = 0; row < model.layout.rows; row += 1) {
    const offset = model.layout.row(row)
    const messages = at(state, offset + ROW.messages)
    const death = at(state, offset + ROW.diedAt)
    const isDead =
      state[offset + ROW.presence] === PRESENCE.present && state[offset + ROW.status] === STATUS.DEAD
    if (isDead && at(state, GLOBAL.redrivesLeft) > 0 && (messages & death) === 0) {
      const next = model.next(state)
      next[offset + ROW.messages] = messages | death
      emit({ verb: 'an operator sees the dead letter of', row }, next, true)
    }
    if (model.config.drops && model.config.events[row]?.scheduled === true)
      dropScheduled(model, state, row, emit)
    for (let message = 1; message <= messages; message <<= 1) {
      if ((messages & message) === 0) continue
      handleMessage(model, state, row, message, false, emit)
      if (model.allows('messageTwice')) handleMessage(model, state, row, message, true, emit)
      if (model.config.drops) drop(model, state, row, message, emit)
    }
  }
}

function handleMessage(
  model: Model,
  state: State,
  row: number,
  message: number,
  staysInQueue: boolean,
  emit: Emit,
): void {
  const offset = model.layout.row(row)
  const next = model.next(state)
  const succeeded = model.write(next, row, 'redrive', {
    diedAt: message,
    newOwner: OWNER.retry,
    newDue: model.freshFence(next, row),
    dueNow: true,
  })
  if (succeeded) {
    if (at(state, GLOBAL.redrivesLeft) === 0) return
    next[GLOBAL.redrivesLeft] = at(state, GLOBAL.redrivesLeft) - 1
    next[offset + ROW.trouble] = TROUBLE.none
    const redriven = at(next, offset + ROW.redriven)
    if ((redriven & message) !== 0) model.violate(INVARIANT.oneRedelivery)
    next[offset + ROW.redriven] = redriven | message
  } else if (staysInQueue) return
  if (!staysInQueue) {
    next[offset + ROW.messages] = at(next, offset + ROW.messages) & ~message
    // No check needs this bit any more, and clearing it saves states.
    if (next[offset + ROW.diedAt] !== message)
      next[offset + ROW.notified] = at(next, offset + ROW.notified) & ~message
  }
  const verb = succeeded ? 'a redrive message redrives' : 'a redrive message has no effect on'
  emit({ verb: staysInQueue ? `${verb} (and stays in the queue)` : verb, row }, next, true)
}

function drop(model: Model, state: State, row: number, death: number, emit: Emit): void {
  const offset = model.layout.row(row)
  const next = model.next(state)
  if (!model.write(next, row, 'drop', { diedAt: death, seenOwner: OWNER.operator })) return
  if (state[offset + ROW.status] !== STATUS.DEAD || state[offset + ROW.diedAt] !== death)
    model.violate(INVARIANT.droppedAsSeen)
  if ((at(state, offset + ROW.notified) & death) === 0) model.violate(INVARIANT.droppedAfterNotice)
  emit({ verb: 'an operator drops', row }, next, true)
}

function dropScheduled(model: Model, state: State, row: number, emit: Emit): void {
  const { layout } = model
  const next = model.next(state)
  if (!model.write(next, row, 'dropScheduled', { seenOwner: OWNER.schedule })) return
  // A sweeper that has only read the row will lose its claim.
  const isBeingSent = Array.from({ length: layout.workers }, (_, worker) =>
    at(state, layout.task(worker, row) + TASK.stage),
  ).some((stage) => stage !== STAGE.idle && stage !== STAGE.read)
  if (isBeingSent || at(state, layout.row(row) + ROW.publications) > 0) model.violate(INVARIANT.droppedUnsent)
  emit({ verb: 'an operator drops the scheduled', row }, next, true)
}
