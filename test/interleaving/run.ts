import * as fc from 'fast-check'
import { ACTIONS } from './actions.js'
import type { Table, TableOptions } from './aws/table.js'
import { runFinalChecks } from './checks/final-checks.js'
import { Chooser } from './random.js'
import {
  PROFILES,
  pickAction,
  ROLLS,
  type SimulationSettings,
  type Step,
  simulationSettings,
  steps,
} from './settings.js'
import { Simulation } from './simulation.js'
import { Writers } from './workers/writers.js'

export interface SimulationsOptions {
  readonly simulations: number
  /** The number of random steps in each simulation. */
  readonly steps: number
  /** Creates an empty table for each simulation. */
  readonly newTable: () => Promise<(options: TableOptions) => Table>
}

/**
 * Runs random simulations, and returns the total number of steps that they took. The README explains
 * `INTERLEAVING_PATH` and `INTERLEAVING_SHRINK`.
 *
 * @throws the first violation, with its history and how to repeat it
 */
export async function runSimulations(options: SimulationsOptions): Promise<number> {
  const { INTERLEAVING_PATH: path, INTERLEAVING_SHRINK: shrink } = process.env
  let stepsTaken = 0
  const property = fc.property(simulationSettings, steps(options.steps), async (settings, randomSteps) => {
    const history: History = await runSimulation(settings, randomSteps, await options.newTable())
    stepsTaken += history.steps
  })
  await fc.assert(property, {
    numRuns: options.simulations,
    endOnFailure: shrink === undefined,
    ...(path === undefined ? {} : { path }),
    noDefaultPlugins: true,
    plugins: [() => ({ onAllRunsComplete: reportViolation })],
  })
  return stepsTaken
}

/** fast-check's own report would list every random step. */
function reportViolation(result: fc.RunDetails<[SimulationSettings, readonly Step[]]>): void {
  if (!result.failed) return
  const variables = `TEST_SEED=${result.seed} INTERLEAVING_PATH=${result.counterexamplePath}`
  const settings = JSON.stringify(result.counterexample?.[0])
  throw new Error(
    `To repeat this failure, run only this test with ${variables}\n${settings}\n${String(result.errorInstance)}`,
  )
}

export interface History {
  readonly simulation: Simulation
  /** The number of random steps that were taken. */
  readonly steps: number
  /** How often each situation came up during the random steps. */
  readonly counts: ReadonlyMap<string, number>
  /** What happened, in order. Only the end of a long history is kept. */
  readonly lines: readonly string[]
}

const KEPT_LINES = 400

/** The actions to try when a step's action is not possible. */
const FALLBACKS = ['release', 'deliver', 'consume', 'write', 'sweep', 'jump'] as const

/**
 * Runs the random steps, and then the final checks.
 *
 * @throws the first violation, with the history that led to it
 */
export async function runSimulation(
  settings: SimulationSettings,
  steps: readonly Step[],
  makeTable: (options: TableOptions) => Table,
): Promise<History> {
  const simulation = new Simulation(settings, makeTable)
  const writers = new Writers(simulation)
  const notes: { readonly at: number; readonly line: string }[] = []
  const lines = (): string[] => notes.map(({ at, line }) => `${new Date(at).toISOString()} ${line}`)
  const note = (line: string): void => {
    notes.push({ at: simulation.now, line })
    if (notes.length > KEPT_LINES) notes.shift()
    if (simulation.observer.violations.length > 0)
      throw new Error([...lines(), '', ...simulation.observer.violations].join('\n'))
  }
  let stepsTaken = 0
  for (const { roll, number } of steps) {
    const name = pickAction(PROFILES[settings.profile], roll / ROLLS)
    for (const tried of [name, ...FALLBACKS]) {
      const done = await ACTIONS[tried](simulation, new Chooser(number), writers)
      if (done === undefined) continue
      stepsTaken += 1
      simulation.observer.count(`step ${tried}`)
      note(done)
      break
    }
  }
  const counts = new Map(simulation.observer.counts)
  await runFinalChecks(simulation, note)
  return { simulation, steps: stepsTaken, counts, lines: lines() }
}
