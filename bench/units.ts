import { type BenchRun, type Figure, figure } from './shared/benchmark.js'
import { totalCalls } from './shared/meter.js'
import { assertCurrent } from './units/compare.js'
import { BATCHES, type Counts, recordCounts, recordedCounts } from './units/counts.js'
import { measureSteps } from './units/steps.js'
import { countStacks } from './units/whole-stack.js'

/** Calls and capacity units of one event at each step, and what the README's stack uses from request to effect. */
export async function units(run: BenchRun): Promise<readonly Figure[]> {
  const { steps, outbox } = await countUnits(run)
  const named = (prefix: string, counts: object): Figure[] =>
    Object.entries(counts)
      .filter(([, count]) => count > 0)
      .map(([unit, count]) => figure(`${prefix}: ${unit}`, count))
  return [
    ...Object.entries(steps).flatMap(([step, used]) => named(step, { ...used, calls: totalCalls(used) })),
    ...named('template', outbox.template),
    ...named('metrics', outbox.metrics.busy),
    ...Object.entries(outbox.idleHour).flatMap(([role, usage]) => named(`an idle hour, ${role}`, usage)),
    ...Object.entries(outbox.event[100]).flatMap(([role, usage]) =>
      named(`an event in batches of ${BATCHES[100].relay} and ${BATCHES[100].consumer}, ${role}`, usage),
    ),
  ]
}

let counted: Promise<Counts> | undefined

/** Counts once for both parts that need it, and records the result in `units/counts.json`. A tiny run only compares it. */
export function countUnits(run: BenchRun): Promise<Counts> {
  counted ??= (async () => {
    const counts = { ...(await countStacks(run)), steps: await measureSteps(run) }
    if (run.isTiny) assertCurrent(recordedCounts(), counts)
    else recordCounts(counts)
    return recordedCounts()
  })()
  return counted
}
