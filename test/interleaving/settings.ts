import * as fc from 'fast-check'

export const SECOND = 1_000
export const MINUTE: number = 60 * SECOND

/** This is far in the future, so that a real engine's TTL does not delete any rows. */
export const START: number = Date.parse('2040-03-01T12:00:00.000Z')

/** The constructs' defaults, except that giving up and retention are shortened to fit into a simulation. */
export const TIMES = {
  relayTimeout: MINUTE,
  sweeperTimeout: 55 * SECOND,
  redriveTimeout: 30 * SECOND,
  maxRecordAge: 60 * MINUTE,
  grace: 75 * MINUTE,
  /** The grace period after a sweeper has found the mapping disabled twice. */
  shortGrace: 2 * MINUTE,
  lease: 2 * MINUTE,
  giveUpAfter: 15 * MINUTE,
  minAttempts: 2,
  retentionSeconds: 900,
  /** How long a small batch of rows waits for more before it is archived. */
  archiveWait: 61 * MINUTE,
  backoff: { base: MINUTE, cap: 15 * MINUTE },
} as const

/** The settings that vary between simulations. */
export interface SimulationSettings {
  readonly profile: ProfileName
  /** The seed for `seeded` in random.ts. */
  readonly seed: number
  readonly strictOrder: boolean
  /** The most events that a sweeper sends per second. */
  readonly maxPublishRate: number | undefined
  /** Whether the archive is on at the start. */
  readonly archive: boolean
  /** Whether the relay leaves published rows in the index. The sweeper must take them out, as after a rollback. */
  readonly hasVerifier?: boolean
  /** No worker starts while this many are running. */
  readonly maxWorkers: number
  /** The percentage of events that are poisoned from the start. */
  readonly poisonRate: number
  /** The percentage of writing calls that fail fully or partly. Reads fail a quarter as often. */
  readonly faultRate: number
}

/** The default weight of each action in actions.ts. `release` lets one waiting call run. */
const USUAL = {
  release: 100,
  write: 10,
  deliver: 14,
  sweep: 8,
  arrive: 3,
  updateIndex: 6,
  redrive: 8,
  consume: 8,
  poison: 4,
  repair: 4,
  outage: 1.2,
  outageEnds: 5,
  queueFails: 1,
  queueWorks: 1.5,
  deleteBus: 0.4,
  recreateBus: 1.5,
  disableMapping: 0.5,
  enableMapping: 1.5,
  replaceMapping: 0.7,
  repeatBatch: 1.5,
  kill: 1,
  expire: 1,
  switchArchive: 0.7,
  wait: 2,
  jump: 4,
  stall: 2.5,
}

export type ActionName = keyof typeof USUAL

export interface Profile {
  readonly weights: Readonly<Record<ActionName, number>>
  /** No writer starts while this many events are PENDING. */
  readonly maxWaiting: number
  /** One in this many unversioned changes schedules its events for later. */
  readonly delayedOneIn: number
}

export const PROFILES = {
  /** A balanced mix of all actions. */
  usual: { weights: USUAL, maxWaiting: 10, delayedOneIn: 5 },
  /** Overlapping and stalled sweepers compete for a few events. */
  sweeps: {
    weights: { ...USUAL, write: 5, deliver: 5, sweep: 22, outage: 2.5, outageEnds: 8, stall: 6, wait: 3 },
    maxWaiting: 4,
    delayedOneIn: 2,
  },
  /** A lot of time passes, so rows are archived or expire, often by overlapping sweepers. */
  archives: {
    weights: { ...USUAL, write: 6, sweep: 24, jump: 12, stall: 4, wait: 3, switchArchive: 1.5 },
    maxWaiting: 4,
    delayedOneIn: 5,
  },
  /** Events that die, are redriven, and die again. */
  deaths: {
    weights: {
      ...USUAL,
      write: 6,
      sweep: 14,
      arrive: 6,
      redrive: 18,
      consume: 16,
      poison: 8,
      repair: 2,
      queueFails: 2,
      stall: 4,
    },
    maxWaiting: 4,
    delayedOneIn: 5,
  },
} as const satisfies Readonly<Record<string, Profile>>

export type ProfileName = keyof typeof PROFILES

/** Picks an action by weight. `roll` is from 0 (inclusive) to 1 (exclusive), and 0 gives `release`. */
export function pickAction({ weights }: Profile, roll: number): ActionName {
  const entries = Object.entries(weights) as [ActionName, number][]
  let rest = roll * entries.reduce((sum, [, weight]) => sum + weight, 0)
  for (const [name, weight] of entries) {
    rest -= weight
    if (rest < 0) return name
  }
  return 'release'
}

export interface Step {
  /** Selects the action, by the profile's weights. It is from 0 to `ROLLS - 1`. */
  readonly roll: number
  /** Feeds the `Chooser` that makes the choices within the action. */
  readonly number: number
}

export const ROLLS = 10_000

const step: fc.Arbitrary<Step> = fc.record({
  roll: fc.noBias(fc.nat({ max: ROLLS - 1 })),
  number: fc.noBias(fc.maxSafeNat()),
})

/** Generates exactly `count` random steps. */
export function steps(count: number): fc.Arbitrary<Step[]> {
  return fc.array(step, { minLength: count, maxLength: count, size: 'max' })
}

export const simulationSettings: fc.Arbitrary<SimulationSettings> = fc.record({
  profile: fc.constantFrom(...(Object.keys(PROFILES) as ProfileName[])),
  seed: fc.noBias(fc.nat()),
  strictOrder: fc.boolean(),
  maxPublishRate: fc.constantFrom(undefined, undefined, undefined, 5),
  archive: fc.boolean(),
  maxWorkers: fc.constantFrom(1, 2, 3, 6),
  poisonRate: fc.constantFrom(0, 10, 40),
  faultRate: fc.constantFrom(2, 10, 30),
})
