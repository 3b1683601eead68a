import fc from 'fast-check'

export const SECOND = 1_000
export const MINUTE: number = 60 * SECOND

/** In the far future: an engine that deletes expired rows by its own clock must find none. */
export const START: number = Date.parse('2040-03-01T12:00:00.000Z')

/** As the constructs set them by default, but for giving up and the retention, which end within hours here. */
export const TIMES = {
  relayTimeout: MINUTE,
  sweeperTimeout: 55 * SECOND,
  redriveTimeout: 30 * SECOND,
  maxRecordAge: 60 * MINUTE,
  grace: 75 * MINUTE,
  /** While the mapping was seen disabled twice. */
  shortGrace: 2 * MINUTE,
  lease: 2 * MINUTE,
  giveUpAfter: 15 * MINUTE,
  minAttempts: 2,
  retentionSeconds: 900,
  /** How long few rows wait for others before they are archived. */
  archiveWait: 61 * MINUTE,
  backoff: { base: MINUTE, cap: 15 * MINUTE },
} as const

/** What differs from world to world. */
export interface WorldSettings {
  readonly profile: ProfileName
  /** Of fences, ids, jitter and the lag of the index. */
  readonly seed: number
  readonly strictOrder: boolean
  /** Events per second of a sweeper. */
  readonly maxPublishRate: number | undefined
  /** Whether there is an archive at first. */
  readonly archive: boolean
  /** While so many are at work nobody begins. */
  readonly crowd: number
  /** Of a hundred events so many are born with something wrong. */
  readonly poisonRate: number
  /** Of a hundred calls that change something so many fail, wholly or in part; of those that ask, a quarter of it. */
  readonly faultRate: number
}

/** What can happen next; `release` lets one call go on. How often each is drawn where nothing is stressed. */
const USUAL = {
  release: 100,
  write: 10,
  deliver: 14,
  sweep: 8,
  arrive: 3,
  showIndex: 6,
  redrive: 8,
  consume: 8,
  poison: 4,
  cure: 4,
  outage: 1.2,
  outageEnds: 5,
  queueFails: 1,
  queueWorks: 1.5,
  deleteBus: 0.4,
  makeBus: 1.5,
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

export type StepName = keyof typeof USUAL

export interface Profile {
  readonly weights: Readonly<Record<StepName, number>>
  /** Events that wait; with more of them nobody writes. */
  readonly maxWaiting: number
  /** Of the events that may be delayed one in so many is. */
  readonly delayedOneIn: number
}

export const PROFILES = {
  /** Everything, evenly. */
  usual: { weights: USUAL, maxWaiting: 10, delayedOneIn: 5 },
  /** Few events, which sweepers that stand still and overlap fight for. */
  sweeps: {
    weights: { ...USUAL, write: 5, deliver: 5, sweep: 22, outage: 2.5, outageEnds: 8, stall: 6, wait: 3 },
    maxWaiting: 4,
    delayedOneIn: 2,
  },
  /** Much time, in which what was published is archived or expires, and sweepers that are at it together. */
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
      cure: 2,
      queueFails: 2,
      stall: 4,
    },
    maxWaiting: 4,
    delayedOneIn: 5,
  },
} as const satisfies Readonly<Record<string, Profile>>

export type ProfileName = keyof typeof PROFILES

/** @param roll from 0 to below 1; 0 gives `release` */
export function stepName({ weights }: Profile, roll: number): StepName {
  const entries = Object.entries(weights) as [StepName, number][]
  let rest = roll * entries.reduce((sum, [, weight]) => sum + weight, 0)
  for (const [name, weight] of entries) {
    rest -= weight
    if (rest < 0) return name
  }
  return 'release'
}


export interface Step {
  /** Which step it is, by the profile; from 0 to below `ROLLS`. */
  readonly roll: number
  /** What is drawn within the step. */
  readonly number: number
}

export const ROLLS = 10_000

const step: fc.Arbitrary<Step> = fc.record({
  roll: fc.noBias(fc.nat({ max: ROLLS - 1 })),
  number: fc.noBias(fc.maxSafeNat()),
})

/** So many, before shrinking. */
export function steps(count: number): fc.Arbitrary<Step[]> {
  return fc.array(step, { minLength: count, maxLength: count, size: 'max' })
}

export const worldSettings: fc.Arbitrary<WorldSettings> = fc.record({
  profile: fc.constantFrom(...(Object.keys(PROFILES) as ProfileName[])),
  seed: fc.noBias(fc.nat()),
  strictOrder: fc.boolean(),
  maxPublishRate: fc.constantFrom(undefined, undefined, undefined, 5),
  archive: fc.boolean(),
  crowd: fc.constantFrom(1, 2, 3, 6),
  poisonRate: fc.constantFrom(0, 10, 40),
  faultRate: fc.constantFrom(2, 10, 30),
})
