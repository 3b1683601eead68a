import type { Emit, Model } from '../model.js'
import { at, PHASE, type State, WORKER } from '../state.js'
import { externalActions } from './external.js'
import { redriveActions } from './redrive.js'
import { lookUpBatch, respondToMapping, startBatch } from './relay.js'
import { sendNext } from './send.js'
import { settleNext } from './settle.js'
import { claimNext, startSweep } from './sweeper.js'

/** Calls `emit` for every action that is possible in this state. */
export function forEachAction(model: Model, state: State, emit: Emit): void {
  externalActions(model, state, emit)
  redriveActions(model, state, emit)
  for (let worker = 0; worker < model.layout.workers; worker += 1) workerActions(model, state, worker, emit)
}

function workerActions(model: Model, state: State, worker: number, emit: Emit): void {
  const isRelay = model.layout.isRelay(worker)
  const phase = at(state, model.layout.worker(worker) + WORKER.phase)
  if (phase === PHASE.idle) {
    if (isRelay) startBatch(model, state, worker, emit)
    else startSweep(model, state, worker, emit)
    return
  }
  if (model.canHappen(state, isRelay ? 'relayCrash' : 'sweeperCrash')) {
    const next = model.nextWithFault(state)
    model.crash(next, worker)
    emit({ verb: 'crashes', worker }, next, true)
  }
  if (phase === PHASE.taken) lookUpBatch(model, state, worker, emit)
  else if (!isRelay && claimNext(model, state, worker, emit)) return
  else if (sendNext(model, state, worker, emit)) return
  else if (settleNext(model, state, worker, emit)) return
  else if (isRelay) respondToMapping(model, state, worker, emit)
}
