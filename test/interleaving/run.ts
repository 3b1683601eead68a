import fc from 'fast-check'
import { steps, worldSettings } from './settings.js'
import type { Table, TableOptions } from './aws/table.js'
import { ACTIONS } from './actions.js'
import { Draw } from './random.js'
import { PROFILES, stepName } from './settings.js'
import type { WorldSettings } from './settings.js'
import { settleWorld } from './checks/final-checks.js'
import { ROLLS, type Step } from './settings.js'
import { World } from './simulation.js'
import { Writers } from './workers/writers.js'

export interface WorldsOptions {
  readonly worlds: number
  /** Of each world, before all faults end. */
  readonly steps: number
  /** Makes an empty table, each time it is called. */
  readonly newTable: () => Promise<(options: TableOptions) => Table>
}

/**
 * Lets so many random worlds go their way. INTERLEAVING_SEED and INTERLEAVING_PATH, which a failure tells, run its world
 * again; with INTERLEAVING_SHRINK=1 also to look for a shorter one, which may take minutes.
 *
 * @returns how many steps were made
 * @throws what was found, with what led to it and how to run it again
 */
export async function assertWorlds(options: WorldsOptions): Promise<number> {
  const { INTERLEAVING_SEED: seed, INTERLEAVING_PATH: path, INTERLEAVING_SHRINK: shrink } = process.env
  let made = 0
  const property = fc.asyncProperty(worldSettings, steps(options.steps), async (settings, list) => {
    const history: History = await runWorld(settings, list, await options.newTable())
    made += history.steps
  })
  const result = await fc.check(property, {
    numRuns: options.worlds,
    endOnFailure: shrink === undefined,
    ...(seed === undefined ? {} : { seed: Number(seed), path }),
  })
  if (!result.failed) return made
  const again = `INTERLEAVING_SEED=${result.seed} INTERLEAVING_PATH=${result.counterexamplePath}`
  const settings = JSON.stringify(result.counterexample?.[0])
  throw new Error(
    `Run it again with ${again} and this test alone.\n${settings}\n${String(result.errorInstance)}`,
  )
}


export interface History {
  readonly world: World
  /** Released calls and other things that happened, without those of the end. */
  readonly steps: number
  /** How often what happened, without the end. */
  readonly counts: ReadonlyMap<string, number>
  /** What happened, in order; of a long history the end. */
  readonly lines: readonly string[]
}

const KEPT_LINES = 400

/** When a step cannot be made: what is tried instead. */
const INSTEAD = ['release', 'deliver', 'consume', 'write', 'sweep', 'jump'] as const

/**
 * Makes the drawn steps; then all faults end, and the world goes on until nothing changes any more.
 *
 * @throws what was found, with what led to it
 */
export async function runWorld(
  settings: WorldSettings,
  steps: readonly Step[],
  tableOf: (options: TableOptions) => Table,
): Promise<History> {
  const world = new World(settings, tableOf)
  const writers = new Writers(world)
  const notes: { readonly at: number; readonly line: string }[] = []
  const lines = (): string[] => notes.map(({ at, line }) => `${new Date(at).toISOString()} ${line}`)
  const note = (line: string): void => {
    notes.push({ at: world.now, line })
    if (notes.length > KEPT_LINES) notes.shift()
    if (world.findings.list.length > 0) throw new Error([...lines(), '', ...world.findings.list].join('\n'))
  }
  let made = 0
  for (const { roll, number } of steps) {
    const name = stepName(PROFILES[settings.profile], roll / ROLLS)
    for (const tried of [name, ...INSTEAD]) {
      const done = await ACTIONS[tried](world, new Draw(number), writers)
      if (done === undefined) continue
      made += 1
      world.ledger.count(`step ${tried}`)
      note(done)
      break
    }
  }
  const counts = new Map(world.ledger.counts)
  await settleWorld(world, note)
  return { world, steps: made, counts, lines: lines() }
}
