import { seededRandom } from '../../../local/cloud/time/seeded-random.js'
import type { OutageKind } from '../faults.js'
import type { ChaosOptions } from '../options.js'
import { RELAY_GIVES_UP_MINUTES } from '../stack.js'

export type Victim = 'relay' | 'sweeper' | 'redrive'

export interface PlannedKill {
  readonly victim: Victim
  /** Whether the kill targets any call, or only one that changes something. */
  readonly aim: 'any' | 'effect'
  /** How many matching calls to skip first. */
  readonly skip: number
  /** Before the call reaches the service, or after it took effect. */
  readonly when: 'before' | 'after'
}

/** The schedule of faults for a run. Waves are numbered from 0. */
export interface Plan {
  readonly waves: number
  readonly kills: readonly PlannedKill[]
  readonly redriveKills: readonly PlannedKill[]
  /** The waves in which the writer crashes, just before or after a commit. */
  readonly writerCrashes: ReadonlyMap<number, 'before' | 'after'>
  readonly outage: {
    readonly wave: number
    readonly minutes: number
    readonly kind: OutageKind
  }
  /** In which wave each kind of poison is written. */
  readonly poison: { readonly broken: number; readonly refused: number }
  /** Dead letters are repaired and redriven from this wave on. */
  readonly repair: number
}

/** There are more waves than kills, so that most waves have at most one kill. */
const WAVES_PER_KILL = 1.25
const MIN_WAVES = 8
const MAX_WAVES = 60

/**
 * The share of kills that target a call that changes something. The two limits below bound how many such calls, or
 * calls of any kind, are skipped first.
 */
const EFFECT_SHARE = 0.7
const MAX_EFFECTS_BEFORE = 4
const MAX_CALLS_BEFORE = 12
/** Each kill delays the redrive by minutes, and SQS delivers a redrive message at most five times. */
const MAX_REDRIVE_KILLS = 2

/** The relay's share of the kills that don't target the redrive function. The sweeper gets the rest. */
const RELAY_SHARE = 0.6

/** Outage lengths in minutes. The longest outlasts the relay's retries, so that the sweeper has to take over. */
const OUTAGES = [4, 8, 15, RELAY_GIVES_UP_MINUTES + 25] as const

export function makePlan({ events, kills, seed }: ChaosOptions): Plan {
  const random = seededRandom(seed)
  const below = (limit: number): number => Math.floor(random() * limit)
  const when = (): 'before' | 'after' => (random() < 0.5 ? 'before' : 'after')
  const waves = Math.min(
    Math.max(MIN_WAVES, Math.ceil(kills * WAVES_PER_KILL)),
    MAX_WAVES,
    Math.floor(events / 2) + MIN_WAVES,
  )
  const redriveKills = Array.from(
    { length: Math.min(MAX_REDRIVE_KILLS, Math.floor(kills / 5)) },
    (): PlannedKill => ({ victim: 'redrive', aim: 'any', skip: below(3), when: when() }),
  )
  const others = Array.from({ length: kills - redriveKills.length }, (): PlannedKill => {
    const victim = random() < RELAY_SHARE ? 'relay' : 'sweeper'
    const aim = random() < EFFECT_SHARE ? 'effect' : 'any'
    const skip = below(aim === 'effect' ? MAX_EFFECTS_BEFORE : MAX_CALLS_BEFORE)
    return { victim, aim, skip, when: when() }
  })
  const third = Math.floor(waves / 3)
  const middle = Math.floor(waves / 2)
  const poison = { broken: below(third), refused: below(third) }
  const crashes = Array.from({ length: Math.ceil(kills / 10) }, () => [below(waves), when()] as const)
  return {
    waves,
    kills: others,
    redriveKills,
    // The writer never crashes in a poison wave, because the poison must be committed as planned.
    writerCrashes: new Map(crashes.filter(([wave]) => wave !== poison.broken && wave !== poison.refused)),
    outage: {
      wave: middle,
      minutes: OUTAGES[below(OUTAGES.length)] ?? OUTAGES[0],
      kind: random() < 0.7 ? 'unavailable' : 'time-out',
    },
    poison,
    repair: middle + third,
  }
}
