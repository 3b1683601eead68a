import { AGE, at, type Layout, OWNER, ROW, STAGE, type State, TASK } from './state.js'

/**
 * Normalises a state in place. States that differ only in the order of two equal workers, or in the numbers of their
 * fences, become identical, so the search visits just one of them.
 */
export function canonical(state: State, layout: Layout, fencesDiffer: boolean): State {
  sortPair(state, layout, 0, layout.relays)
  sortPair(state, layout, layout.relays, layout.workers)
  for (let row = 0; row < layout.rows; row += 1) {
    const offset = layout.row(row)
    // Age does not matter for these owners.
    const owner = at(state, offset + ROW.owner)
    if (owner === OWNER.none || owner === OWNER.notice || owner === OWNER.operator)
      state[offset + ROW.age] = AGE.young
    if (fencesDiffer) renameFences(state, layout, row)
  }
  return state
}

/**
 * Numbers the fences in order of appearance. Fence 0 is the row's first one, which the stream record has, and stays 0.
 */
function renameFences(state: State, layout: Layout, row: number): void {
  const names: number[] = []
  rename(state, layout.row(row) + ROW.due, names)
  for (let worker = layout.relays; worker < layout.workers; worker += 1) {
    const task = layout.task(worker, row)
    const stage = at(state, task + TASK.stage)
    const holdsFence = (stage >= STAGE.read && stage <= STAGE.held) || stage === STAGE.archiving
    if (holdsFence) rename(state, task + TASK.fence, names)
    else state[task + TASK.fence] = 0
  }
}

function rename(state: State, index: number, names: number[]): void {
  const fence = at(state, index)
  if (fence === 0) return
  const known = names.indexOf(fence)
  state[index] = known < 0 ? names.push(fence) : known + 1
}

/** Sorts the two workers from `first` to `end` by their bytes. */
function sortPair(state: State, layout: Layout, first: number, end: number): void {
  if (end - first < 2) return
  const { workerBytes } = layout
  const a = layout.worker(first)
  const b = layout.worker(first + 1)
  for (let index = 0; index < workerBytes; index += 1) {
    const difference = at(state, b + index) - at(state, a + index)
    if (difference === 0) continue
    if (difference > 0) return
    const copy = state.slice(a, a + workerBytes)
    state.copyWithin(a, b, b + workerBytes)
    state.set(copy, b)
    return
  }
}
