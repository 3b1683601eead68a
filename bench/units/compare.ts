// Compares a tiny run's counts with the recorded ones, so that the cost page cannot fall behind the code.

import { type Counts, type StackCounts, TINY_LOAD } from './counts.js'

/** The recorded counts are rounded, and an item's size varies by a few bytes. */
const TOLERANCE = 0.01

/** @throws Error listing the counts that differ */
export function assertCurrent(recorded: Counts, tiny: Counts): void {
  const [before, now] = [comparable(recorded), comparable(tiny)]
  const differences = [...new Set([...before.keys(), ...now.keys()])].flatMap((path) => {
    const [was, is] = [before.get(path) ?? 0, now.get(path) ?? 0]
    return Math.abs(is - was) <= TOLERANCE * was ? [] : `  ${path}: recorded ${was}, counted ${is}`
  })
  if (differences.length === 0) return
  const fix = 'Run `npm run bench -- money`, and copy its tables to docs/cost.md'
  throw new Error(['bench/units/counts.json is out of date:', ...differences, fix].join('\n'))
}

/** The counts that depend on neither the size nor the speed of a run, by their paths. */
function comparable({
  outbox,
  handWritten,
  furtherConsumer,
  allAlarms,
  ownKeepers,
  steps,
}: Counts): Map<string, number> {
  const ofStack = (stack: StackCounts): object => ({
    ...stack,
    event: { [TINY_LOAD]: stack.event[TINY_LOAD] },
  })
  const { write, inbox, inboxWithOrder, emptySweep, ...batched } = steps
  // These steps share calls and reads among their rows.
  const writes = Object.entries(batched).map(([step, { writeUnits }]) => [step, { writeUnits }])
  const counts = numbersIn({
    outbox: ofStack(outbox),
    handWritten: ofStack(handWritten),
    furtherConsumer,
    allAlarms,
    ownKeepers,
    steps: { write, inbox, inboxWithOrder, emptySweep, ...Object.fromEntries(writes) },
  })
  // Log lines contain durations.
  return new Map(counts.filter(([path]) => !path.endsWith('.logBytes')))
}

function numbersIn(counts: object, prefix = ''): [path: string, count: number][] {
  return Object.entries(counts).flatMap(([key, value]) =>
    typeof value === 'number' ? [[prefix + key, value]] : numbersIn(value, `${prefix}${key}.`),
  )
}
