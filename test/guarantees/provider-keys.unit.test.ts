// An outside effect is not repeated once its provider has forgotten the idempotency key, whatever has kept the retry away.
// The consumers have the construct's default props, and run against models of SQS, Lambda and DynamoDB. Times are seconds.

import { describe, expect, it } from 'vitest'
import { RetryLaterError } from '../../lib/index.js'
import { KINDS } from './noticed/rows.js'
import { type Kind, type Scenario, simulateAlarms, type World } from './noticed/simulate-alarms.js'

const HOUR = 3_600
const DAY = 24 * HOUR

const { outside, limited, withTurns } = KINDS
const OUTSIDE: Record<string, Kind> = { outside, FIFO: { ...outside, fifo: true }, limited, withTurns }

interface Trouble extends Pick<Scenario, 'lambda'> {
  /** What the handler does after the provider has charged. */
  readonly afterCharge?: (world: World) => unknown
  /** What the provider does instead of charging, if anything. */
  readonly refusal?: (world: World) => unknown
  readonly pause?: readonly [from: number, to: number]
  /** Whether a second message of the event is sent when the pause begins, as a duplicate or by a redrive. */
  readonly isSentAgain?: boolean
  readonly hours: number
}

/** Sends one event. Its provider remembers a key for a day. */
async function simulate(kind: Kind, { afterCharge, refusal, pause, isSentAgain, lambda, hours }: Trouble) {
  const chargedAt: number[] = []
  const scenario = {
    lambda,
    isMappingOff: false,
    async begin({ send, sleep }: World) {
      send('fee')
      if (pause === undefined) return
      await sleep(pause[0])
      scenario.isMappingOff = true
      if (isSentAgain) send('fee', { messageId: 'fee again' })
      await sleep(pause[1] - pause[0])
      scenario.isMappingOff = false
      // A new message wakes the modelled pollers.
      send('other', { isSkipped: true })
    },
    call(_: string, world: World) {
      refusal?.(world)
      if (world.time() - (chargedAt.at(-1) ?? -DAY) >= DAY) chargedAt.push(world.time())
      return afterCharge?.(world)
    },
  }
  const { dead, waiting } = await simulateAlarms(kind, scenario, { isCold: false }, hours * 60)
  expect(waiting).toEqual([])
  return { charges: chargedAt.length, isDead: dead.includes('fee') }
}

function loseAnswer(): never {
  throw new Error('The connection was reset')
}
function askForPause(): never {
  throw new RetryLaterError('Quota', { seconds: HOUR, pausesRateLimit: true })
}
const crash = (world: World) => world.crash()
const once = (act: (world: World) => unknown) => (world: World) => world.count('charge') === 1 && act(world)
const throttles =
  (from: number, to: number) =>
  (_: unknown, { time }: World) =>
    time() >= from && time() < to && ('throttles' as const)
const TWO_DAYS = { pause: [1, 2 * DAY], hours: 49 } as const

describe.each(Object.entries(OUTSIDE))('a consumer (%s) charges once', (_, kind) => {
  it.each<[string, Trouble]>([
    ['every answer is lost', { afterCharge: loseAnswer, hours: 26 }],
    ['every try crashes', { afterCharge: crash, hours: 26 }],
    ['it is paused for two days after a lost answer', { afterCharge: once(loseAnswer), ...TWO_DAYS }],
    ['it is paused for two days after a crash', { afterCharge: once(crash), ...TWO_DAYS }],
    [
      'its second message first comes after such a pause',
      { afterCharge: once(loseAnswer), isSentAgain: true, ...TWO_DAYS },
    ],
    [
      'it is throttled for over a day after a lost answer',
      { afterCharge: once(loseAnswer), lambda: throttles(1, 25 * HOUR), hours: 26 },
    ],
  ])('and makes a dead letter if %s', async (_, trouble) => {
    expect(await simulate(kind, trouble)).toEqual({ charges: 1, isDead: true })
  })

  it.each<[string, Trouble]>([
    ['its duplicate comes two days after a success', { isSentAgain: true, ...TWO_DAYS }],
    ['its first try comes after a day of throttling', { lambda: throttles(0, 25 * HOUR), hours: 26 }],
    [
      'its retry comes ten minutes after `giveUpAfter`',
      { afterCharge: once(loseAnswer), pause: [1, 23 * HOUR + 600], hours: 24 },
    ],
  ])('and handles the event if %s', async (_, trouble) => {
    expect(await simulate(kind, trouble)).toEqual({ charges: 1, isDead: false })
  })
})

describe.each(Object.entries({ limited, withTurns }))(
  'under a rate limit (%s), waiting for a turn',
  (_, kind) => {
    it.each([loseAnswer, crash])(
      'is not a try, so a first try after a day is retried (%o)',
      async (failure) => {
        const refusal = ({ time }: World) => time() < 25 * HOUR && askForPause()
        expect(await simulate(kind, { refusal, afterCharge: once(failure), hours: 40 })).toEqual({
          charges: 1,
          isDead: false,
        })
      },
    )

    it('does not erase the record of a try that has crashed', async () => {
      const refusal = ({ time }: World) => time() > 10 && time() < 25 * HOUR && askForPause()
      expect(await simulate(kind, { refusal, afterCharge: once(crash), hours: 40 })).toEqual({
        charges: 1,
        isDead: true,
      })
    })
  },
)
