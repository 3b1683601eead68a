import { INVARIANT, type Invariant } from '../support/invariants.js'
import { forEachAction } from './actions/for-each-action.js'
import { canonical } from './canonical.js'
import { modelConfig, type Settings } from './config.js'
import { EdgeList } from './edge-list.js'
import { type Action, Model } from './model.js'
import { at, OWNER_NAMES, PRESENCE, ROW, STAGE_NAMES, STATUS_NAMES, type State } from './state.js'
import { StateStore } from './state-store.js'

export interface Exploration {
  readonly states: number
  readonly edges: number
  readonly depth: number
  /** The most times that one event was published. */
  readonly mostPublications: number
  /** Whether a fault-free run can loop, as it does when it retries an event that always fails. */
  readonly hasCycle: boolean
  /** How often each transition succeeded or lost its condition, and how often other notable situations came up. */
  readonly covered: ReadonlyMap<string, number>
  readonly violation?: Violation
}

export interface Violation {
  readonly invariant: Invariant
  /** A shortest sequence of actions that leads to it. */
  readonly trace: readonly string[]
}

/**
 * Visits every reachable state, breadth first, and stops at the first one that breaks an invariant. If none does, it
 * checks liveness: from each state, every event must be able to finish without another fault.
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
    forEachAction(model, store.get(number), (action, next, isOptional = false) => {
      if (violation !== undefined) return
      edges += 1
      const invariant = model.violation ?? model.brokenInvariant(next)
      if (invariant !== undefined) {
        const last = traceLine(model, action, next)
        violation = { invariant, trace: [...trace(model, store, number), last] }
        return
      }
      const reached = store.intern(canonical(next, model.layout, fencesDiffer), number)
      if (!isOptional && reached !== number) faultFree.add(number, reached)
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

/** Formats a violation with its numbered trace. */
export function report({ invariant, trace: lines }: Violation): string {
  return [invariant, ...lines.map((line, index) => `${String(index + 1).padStart(3)}. ${line}`)].join('\n')
}

/** Describes how a state was reached. Each line has an action, and the rows after it. */
function trace(model: Model, store: StateStore, target: number): string[] {
  const lines: string[] = []
  const path = store.path(target)
  for (const [index, from] of path.entries()) {
    const to = path[index + 1]
    if (to === undefined) break
    let line: string | undefined
    forEachAction(model, store.get(from), (action, next) => {
      if (line !== undefined) return
      const reached = next.slice()
      if (store.is(to, canonical(next, model.layout, model.config.protocol.fencesDiffer)))
        line = traceLine(model, action, reached)
    })
    lines.push(line ?? 'an unknown action')
  }
  return lines
}

function traceLine(model: Model, action: Action, state: State): string {
  return `${actionText(model, action).padEnd(60)} ${rowsText(model, state)}`
}

function actionText({ layout }: Model, { verb, worker, row, rows, outcomes }: Action): string {
  const who = worker === undefined ? [] : [workerName(layout.relays, layout.workers, worker)]
  const involved = row === undefined ? (rows ?? []) : [row]
  const named = involved.map((event, index) => {
    const outcome = outcomes?.[index]
    return outcome === undefined ? `e${event + 1}` : `e${event + 1}: ${STAGE_NAMES[outcome]}`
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
    if (state[offset + ROW.presence] === PRESENCE.notCommitted) return 'not committed'
    if (state[offset + ROW.presence] === PRESENCE.deleted) return `deleted, ${times}`
    const status = STATUS_NAMES[at(state, offset + ROW.status)]
    return `${status}/${OWNER_NAMES[at(state, offset + ROW.owner)]} ${times}`
  }).join(' | ')
}
