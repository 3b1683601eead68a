import { INVARIANT } from '../../support/invariants.js'
import type { Emit, Model } from '../model.js'
import {
  AGE,
  at,
  BUS,
  GLOBAL,
  MAPPING,
  OWNER,
  PRESENCE,
  ROW,
  STAGE,
  STATUS,
  type State,
  TASK,
  WORKER,
} from '../state.js'

/** The actions of everything around the outbox: services commit, infrastructure changes, and time passes. */
export function externalActions(model: Model, state: State, emit: Emit): void {
  commit(model, state, emit)
  const set = (field: number, value: number, verb: string, isFault = false): void => {
    const next = isFault ? model.nextWithFault(state) : model.next(state)
    next[field] = value
    emit({ verb }, next, isFault)
  }
  const bus = at(state, GLOBAL.bus)
  if (bus === BUS.exists && model.canHappen(state, 'busDeleted'))
    set(GLOBAL.bus, BUS.deletedJustNow, 'the bus is deleted', true)
  if (bus === BUS.deletedJustNow) set(GLOBAL.bus, BUS.missing, 'a minute passes without the bus')
  if (bus !== BUS.exists) set(GLOBAL.bus, BUS.exists, 'the bus is recreated')

  const mapping = at(state, GLOBAL.mapping)
  if (mapping === MAPPING.enabled && model.canHappen(state, 'mappingDisabled'))
    set(GLOBAL.mapping, MAPPING.disabled, 'the mapping is disabled', true)
  if (mapping === MAPPING.enabled && model.canHappen(state, 'mappingUpdating'))
    set(GLOBAL.mapping, MAPPING.updating, 'the mapping is being updated', true)
  if (mapping !== MAPPING.enabled) set(GLOBAL.mapping, MAPPING.enabled, 'the mapping is enabled')
  if (at(state, GLOBAL.archive) === 1 && model.canHappen(state, 'archiveOff'))
    set(GLOBAL.archive, 0, 'the archive is switched off', true)

  for (let row = 0; row < model.layout.rows; row += 1)
    if (state[model.layout.row(row) + ROW.presence] === PRESENCE.present) passTime(model, state, row, emit)
}

function commit(model: Model, state: State, emit: Emit): void {
  const { events, transactions, log, protocol } = model.config
  const committed = at(state, GLOBAL.committed)
  const transaction = transactions[committed]
  if (transaction === undefined) return
  const next = model.next(state)
  for (const row of transaction) {
    const offset = model.layout.row(row)
    next[offset + ROW.presence] = PRESENCE.present
    next[offset + ROW.status] = STATUS.PENDING
    next[offset + ROW.owner] = events[row]?.scheduled === true ? OWNER.schedule : OWNER.relay
    if (!protocol.expiresPublishedOnly) next[offset + ROW.ttl] = 1
  }
  next[GLOBAL.committed] = committed + 1
  const written = new Set(transactions.slice(0, committed + 1).flat())
  const missing = log.findIndex((row) => !written.has(row))
  next[GLOBAL.logLength] = missing < 0 ? log.length : missing
  emit({ verb: 'a service commits', rows: transaction }, next)
}

/** Time passes: a row becomes due, outlives the grace period, or is deleted by TTL. */
function passTime(model: Model, state: State, row: number, emit: Emit): void {
  const offset = model.layout.row(row)
  const age = at(state, offset + ROW.age)
  const owner = state[offset + ROW.owner]
  const status = state[offset + ROW.status]
  const becomes = (value: number, verb: string, isFault = false): void => {
    const next = isFault ? model.nextWithFault(state) : model.next(state)
    next[offset + ROW.age] = value
    emit({ verb, row }, next, isFault)
  }
  const isPending = status === STATUS.PENDING
  if (isPending && owner === OWNER.retry && age === AGE.young) {
    if (model.holders(state, row).length === 0) becomes(AGE.due, 'the retry is due for')
    else if (model.canHappen(state, 'leaseExpires'))
      becomes(AGE.due, 'a sweeper stalls past its lease on', true)
  }
  if (isPending && owner === OWNER.relay && age < AGE.pastGrace) {
    if (age === AGE.young && (model.allows('mappingDisabled') || model.allows('mappingUpdating')))
      becomes(AGE.due, 'two minutes pass for')
    if (!relayMayHave(model, state, row) || !model.config.protocol.waitsForGrace)
      becomes(AGE.pastGrace, 'the grace period ends for')
  }
  if (isPending && owner === OWNER.schedule && age === AGE.young)
    becomes(AGE.due, 'the scheduled time comes for')
  if (owner === OWNER.archive && age === AGE.young) becomes(AGE.due, 'the retention ends for')
  if (
    at(state, offset + ROW.ttl) === 1 &&
    (status === STATUS.PUBLISHED || !model.config.protocol.expiresPublishedOnly)
  ) {
    const next = model.next(state)
    next[offset + ROW.presence] = PRESENCE.deleted
    if (status !== STATUS.PUBLISHED) model.violate(INVARIANT.deletedPublished)
    emit({ verb: 'TTL deletes', row }, next)
  }
}

/**
 * The grace period must be longer than a record's maximum age plus one invocation, so it cannot end while this is true.
 */
function relayMayHave(model: Model, state: State, row: number): boolean {
  const position = model.config.log.indexOf(row)
  for (let worker = 0; worker < model.layout.relays; worker += 1) {
    if (at(state, model.layout.worker(worker) + WORKER.cursor) <= position) return true
    if (state[model.layout.task(worker, row) + TASK.stage] !== STAGE.idle) return true
  }
  return false
}
