import { randomInt } from 'node:crypto'
import { parseArgs } from 'node:util'

export interface ChaosOptions {
  /** How many events are committed, exactly. */
  readonly events: number
  /**
   * How many times the relay, the sweeper or the redrive function is killed in the middle of a call. The
   * handlers' part plans the same number of kills for the consumers.
   */
  readonly kills: number
  /** Seeds every random decision. */
  readonly seed: number
}

export type Bus = 'classic' | 'custom'

export interface Selection {
  /** @default 'classic' */
  readonly bus?: Bus
  /** @default - all parts */
  readonly only?: 'outbox' | 'handlers' | 'changes' | 'losses'
}

export const USAGE: string = `usage: npm run chaos -- [--events N] [--kills K] [--seed S] [--bus B] [--only PART] [--json]
  --events   10 to 20000, default 500
  --kills    0 to 1000, default 20
  --seed     0 to 4294967295, repeats the plan of an earlier run; default a new one
  --bus      classic or custom, default classic
  --only     outbox (from the commit to the bus), handlers (on to their effects), changes (deployments and
             pauses) or losses (what verify must find), default all four
  --json     the result as one JSON object on the last line`

const NUMBERS = {
  events: { from: 10, to: 20_000, fallback: () => 500 },
  kills: { from: 0, to: 1_000, fallback: () => 20 },
  seed: { from: 0, to: 2 ** 32 - 1, fallback: () => randomInt(2 ** 32) },
} as const

/** @throws Error saying which flag is wrong, and how */
export function parseOptions(args: readonly string[]): ChaosOptions & Selection & { readonly json: boolean } {
  const { values } = parseArgs({
    args: joinNegativeValues(args),
    options: {
      events: { type: 'string' },
      kills: { type: 'string' },
      seed: { type: 'string' },
      bus: { type: 'string' },
      only: { type: 'string' },
      json: { type: 'boolean', default: false },
    },
  })
  const number = (name: keyof typeof NUMBERS): number => {
    const { from, to, fallback } = NUMBERS[name]
    const text = values[name]
    if (text === undefined) return fallback()
    const value = /^\d{1,10}$/.test(text) ? Number(text) : Number.NaN
    if (value >= from && value <= to) return value
    throw new Error(`Expected \`--${name}\` to be a whole number from ${from} to ${to}, got \`${text}\``)
  }
  const choice = <Value extends string>(name: keyof Selection, ...choices: Value[]): Value | undefined => {
    const text = values[name]
    const value = choices.find((one) => one === text)
    if (text === value) return value
    throw new Error(
      `Expected \`--${name}\` to be ${choices.slice(0, -1).join(', ')} or ${choices.at(-1)}, got \`${text}\``,
    )
  }
  return {
    events: number('events'),
    kills: number('kills'),
    seed: number('seed'),
    bus: choice('bus', 'classic', 'custom'),
    only: choice('only', 'outbox', 'handlers', 'changes', 'losses'),
    json: values.json,
  }
}

/** Joins `--seed -1` into one argument. Otherwise the parser would read `-1` as a flag, and print a long error. */
function joinNegativeValues(args: readonly string[]): string[] {
  const joined: string[] = []
  for (const arg of args) {
    const flag = joined.at(-1)
    if (flag?.startsWith('--') === true && /^-\d/.test(arg)) joined.splice(-1, 1, `${flag}=${arg}`)
    else joined.push(arg)
  }
  return joined
}
