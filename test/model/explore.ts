import { INVARIANT, type Invariant } from '../support/invariants.js'
import { canonical } from './canonical.js'
import { modelConfig, type Settings } from './config.js'
import { EdgeList } from './edge-list.js'
import { Model } from './model.js'
import { moves } from './actions/for-each-action.js'
import { StateStore } from './state-store.js'
import { at, ROW, type State } from './state.js'
import type { Move } from './model.js'
import { OWNER_NAMES, STATUS_NAMES, STEP_NAMES, THERE } from './state.js'

export interface Exploration {
  readonly states: number
  readonly edges: number
  readonly depth: number
  /** The largest number of publications of one event. */
  readonly mostPublications: number
  /** Whether a run without faults can go round in circles: retries of what fails for ever. */
  readonly hasCycle: boolean
  /** Transitions that were made or lost, and other situations that a run should meet. */
  readonly covered: ReadonlyMap<string, number>
  readonly violation?: Violation
}

export interface Violation {
  readonly invariant: Invariant
  /** A shortest way to it. */
  readonly trace: readonly string[]
}

/**
 * Visits every state that the system can reach, breadth first, and stops at the first one that breaks an invariant.
 * If none does, it asks of each state whether every event can still come to its end without any further fault.
 */
export function explore(settings: Settings): Exploration {
  const model = new Model(modelConfig(settings))
  const { fencesDiffer } = model.config.protocol
  const store = new StateStore(model.layout.length)
  const faultFree = new EdgeList()
  let edges = 0
  let violation: Violation | undefined
  store.intern(canonical(model.initial(), model.layout, fencesDiffer), -1)

  for (let number = 0; number < store.count && violation === undefined; number += 1)
    moves(model, store.get(number), (move, next, isFault = false) => {
      if (violation !== undefined) return
      edges += 1
      const invariant = model.violation ?? model.judge(next)
      if (invariant !== undefined) {
        const last = traceLine(model, move, next)
        violation = { invariant, trace: [...trace(model, store, number), last] }
        return
      }
      const reached = store.intern(canonical(next, model.layout, fencesDiffer), number)
      if (!isFault && reached !== number) faultFree.add(number, reached)
    })

  let hasCycle = false
  if (violation === undefined) {
    const [stuck] = faultFree.stuck(store.count, (number) => model.isSettled(store.get(number)))
    if (stuck !== undefined) violation = { invariant: INVARIANT.liveness, trace: trace(model, store, stuck) }
    hasCycle = faultFree.hasCycle(store.count)
  }
  return {
    states: store.count,
    edges,
    depth: store.depth(store.count - 1),
    mostPublications: model.mostPublications,
    hasCycle,
    covered: model.covered,
    violation,
  }
}

/** A violation as a person reads it. */
export function report({ invariant, trace: lines }: Violation): string {
  return [invariant, ...lines.map((line, index) => `${String(index + 1).padStart(3)}. ${line}`)].join('\n')
}


/** How a state was reached, a line for each move: who does what, and how the rows stand afterwards. */
export function trace(model: Model, store: StateStore, target: number): string[] {
  const lines: string[] = []
  const path = store.path(target)
  for (const [index, from] of path.entries()) {
    const to = path[index + 1]
    if (to === undefined) break
    let line: string | undefined
    moves(model, store.get(from), (move, next) => {
      if (line !== undefined) return
      const reached = next.slice()
      if (store.is(to, canonical(next, model.layout, model.config.protocol.fencesDiffer)))
        line = traceLine(model, move, reached)
    })
    lines.push(line ?? 'an unknown move')
  }
  return lines
}

export function traceLine(model: Model, move: Move, state: State): string {
  return `${moveText(model, move).padEnd(60)} ${rowsText(model, state)}`
}

function moveText({ layout }: Model, { verb, worker, row, rows, outcomes }: Move): string {
  const who = worker === undefined ? [] : [workerName(layout.relays, layout.workers, worker)]
  const whom = row === undefined ? (rows ?? []) : [row]
  const named = whom.map((event, index) => {
    const outcome = outcomes?.[index]
    return outcome === undefined ? `e${event + 1}` : `e${event + 1}: ${STEP_NAMES[outcome]}`
  })
  return [...who, verb, named.join(', ')].filter((part) => part !== '').join(' ')
}

function workerName(relays: number, workers: number, worker: number): string {
  const isRelay = worker < relays
  const several = isRelay ? relays > 1 : workers - relays > 1
  const number = several ? ` ${(isRelay ? worker : worker - relays) + 1}` : ''
  return `${isRelay ? 'relay' : 'sweeper'}${number}`
}

function rowsText({ layout }: Model, state: State): string {
  return Array.from({ length: layout.rows }, (_, row) => {
    const offset = layout.row(row)
    const times = `published ${at(state, offset + ROW.publications)}x`
    if (state[offset + ROW.there] === THERE.notYet) return 'not yet'
    if (state[offset + ROW.there] === THERE.gone) return `gone, ${times}`
    const status = STATUS_NAMES[at(state, offset + ROW.status)]
    return `${status}/${OWNER_NAMES[at(state, offset + ROW.owner)]} ${times}`
  }).join(' | ')
}
