import type { Emit, Model } from '../model.js'
import { at, BUS, GLOBAL, STAGE, type State, TASK } from '../state.js'

/** One possible result for an entry of a call, and whether it uses up a fault. */
interface EntryResult {
  readonly stage: number
  readonly isFault: boolean
}

/** A worker sends one or more of an aggregate's waiting events, in order. Returns false if none are waiting. */
export function sendNext(model: Model, state: State, worker: number, emit: Emit): boolean {
  const { layout, config } = model
  const waiting: number[] = []
  for (let row = 0; row < layout.rows; row += 1)
    if (state[layout.task(worker, row) + TASK.stage] === STAGE.toSend) waiting.push(row)
  const first = waiting[0]
  if (first === undefined) return false
  const aggregate = waiting.filter((row) => config.events[row]?.aggregate === config.events[first]?.aggregate)
  if (state[GLOBAL.bus] === BUS.missing && config.protocol.checksBusAgain) {
    const next = model.next(state)
    setStages(model, next, worker, aggregate, STAGE.held)
    emit({ verb: 'finds the bus missing and holds', worker, rows: aggregate }, next)
    return true
  }
  for (let size = 1; size <= aggregate.length; size += 1)
    call(model, state, worker, aggregate.slice(0, size), aggregate.slice(size), emit)
  return true
}

function call(
  model: Model,
  state: State,
  worker: number,
  sent: readonly number[],
  rest: readonly number[],
  emit: Emit,
): void {
  for (const kind of ['outage', 'responseLost'] as const) {
    if (!model.canHappen(state, kind)) continue
    const next = model.nextWithFault(state)
    if (kind === 'responseLost')
      for (const row of sent) {
        model.publish(next, row)
        model.allowDuplicate(next, row)
      }
    setStages(model, next, worker, [...sent, ...rest], STAGE.held)
    const verb = kind === 'outage' ? 'hits an outage when sending' : 'loses the response after publishing'
    emit({ verb, worker, rows: sent }, next, true)
  }
  for (const results of possibleResponses(model, sent, at(state, GLOBAL.faultsLeft)))
    readResponse(model, state, worker, sent, rest, results, emit)
}

/** The worker reads the response entry by entry. A failure can stop the aggregate's later events from being sent. */
function readResponse(
  model: Model,
  state: State,
  worker: number,
  sent: readonly number[],
  rest: readonly number[],
  results: readonly EntryResult[],
  emit: Emit,
): void {
  const stages = applyHealthCheck(
    model,
    results.map(({ stage }) => stage),
  )
  const next = model.next(state)
  const faults = results.filter(({ isFault }) => isFault).length
  next[GLOBAL.faultsLeft] = at(state, GLOBAL.faultsLeft) - faults
  for (const [index, row] of sent.entries()) {
    const stage = stages[index] as number
    if (stage === STAGE.accepted) model.publish(next, row)
    next[model.layout.task(worker, row) + TASK.stage] = stage
  }
  if (stages.includes(STAGE.held)) setStages(model, next, worker, rest, STAGE.held)
  else if (
    (stages.includes(STAGE.attemptFailed) || stages.includes(STAGE.postponed)) &&
    queuesFollowers(model, worker)
  )
    setStages(model, next, worker, rest, STAGE.queuedBehind)
  emit({ verb: 'sends', worker, rows: sent, outcomes: stages }, next, faults > 0)
}

function queuesFollowers(model: Model, worker: number): boolean {
  return model.layout.isRelay(worker) || !model.config.protocol.sweeperSendsFollowers
}

/** Without a health check, a call in which every entry fails looks like an outage, even if an event is the cause. */
function applyHealthCheck(model: Model, stages: readonly number[]): readonly number[] {
  if (model.config.protocol.healthChecks) return stages
  const looksLikeOutage = stages.every((stage) => stage !== STAGE.accepted && stage !== STAGE.rejected)
  return looksLikeOutage ? stages.map(() => STAGE.held) : stages
}

function entryResults(model: Model, row: number): EntryResult[] {
  switch (model.config.events[row]?.kind) {
    case 'bad':
      return [{ stage: STAGE.rejected, isFault: false }]
    case 'poison':
      return [{ stage: STAGE.attemptFailed, isFault: false }]
    default: {
      const results: EntryResult[] = [{ stage: STAGE.accepted, isFault: false }]
      if (model.allows('rejected')) results.push({ stage: STAGE.rejected, isFault: true })
      if (model.allows('attemptFails')) results.push({ stage: STAGE.attemptFailed, isFault: true })
      if (model.allows('postponed')) results.push({ stage: STAGE.postponed, isFault: true })
      if (model.allows('throttled')) results.push({ stage: STAGE.held, isFault: true })
      return results
    }
  }
}

/** Caches `possibleResponses`, because the search needs it for almost every state. */
const responseCache = new WeakMap<Model, Map<string, EntryResult[][]>>()

/** Returns every combination of entry results that the remaining faults allow. */
function possibleResponses(
  model: Model,
  sent: readonly number[],
  faultsLeft: number,
): readonly EntryResult[][] {
  const known = responseCache.get(model) ?? new Map<string, EntryResult[][]>()
  responseCache.set(model, known)
  const name = `${sent.join()} ${faultsLeft}`
  const found =
    known.get(name) ??
    combinations(
      sent.map((row) => entryResults(model, row)),
      faultsLeft,
    )
  known.set(name, found)
  return found
}

function combinations(results: readonly (readonly EntryResult[])[], faultsLeft: number): EntryResult[][] {
  return results
    .reduce<EntryResult[][]>(
      (known, choices) => known.flatMap((combination) => choices.map((choice) => [...combination, choice])),
      [[]],
    )
    .filter((combination) => combination.filter(({ isFault }) => isFault).length <= faultsLeft)
}

function setStages(model: Model, state: State, worker: number, rows: readonly number[], stage: number): void {
  for (const row of rows) state[model.layout.task(worker, row) + TASK.stage] = stage
}
