import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { type Scenario, type Start, simulate } from './simulate.js'

const MINUTE = 60
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR

const timesOf = (starts: readonly Start[]) => starts.map(({ at }) => at).toSorted((a, b) => a - b)

/** The calls that a provider with a sliding window would refuse. */
function refused(starts: readonly Start[], [events, per]: Scenario['rate']): number[] {
  return timesOf(starts).filter((at, index, times) => at - (times[index - events] ?? -Infinity) < per)
}

function shareOfRate(starts: readonly Start[], [events, per]: Scenario['rate']): number {
  const times = timesOf(starts)
  return ((times.length - 1) * per) / events / (Number(times.at(-1)) - Number(times[0]))
}

describe('a backlog', () => {
  it.each<Scenario>([
    { rate: [1, 60], backlogs: [20], timeout: 315 },
    { rate: [2, 1], backlogs: [100] },
    { rate: [2, 1], backlogs: [100], timeout: 3 },
    { rate: [2, 1], backlogs: [100], groups: 1 },
    { rate: [14, 1], backlogs: [150, 150] },
    { rate: [100, 1], backlogs: [1_000] },
    { rate: [100, 1], backlogs: [1_000], timeout: 3 },
  ])('gets at least 90% of the rate $rate, and no event is handed back: %j', async (scenario) => {
    const { starts, mostReceives } = await simulate(scenario)
    expect(shareOfRate(starts, scenario.rate)).toBeGreaterThan(0.9)
    expect([refused(starts, scenario.rate), mostReceives]).toEqual([[], 1])
  })

  it.each([1, 2, 3, 4])(
    "of %i consumers delays another consumer's event by under ten seconds",
    async (count) => {
      const backlogs = [...Array(count).fill(120 / count), 0]
      const { starts } = await simulate({ rate: [2, 1], backlogs, urgentAt: 20 })
      expect(starts.find(({ id }) => id === 'urgent')?.at).toBeLessThan(30)
      expect(starts.at(-1)?.at).toBeGreaterThan(60)
    },
  )

  it('of two days ends without a dead letter, although every tenth event fails once', async () => {
    const { handled, deadLetters, seconds } = await simulate({
      rate: [1, 170],
      timeout: 900,
      backlogs: [900],
      outcome: ({ id, number }) => id.endsWith('0') && number === 1 && 'fails',
    })
    expect([handled.length, deadLetters]).toEqual([900, {}])
    expect(seconds).toBeGreaterThan(2 * DAY)
  })
})

describe("while the limit's table is down", () => {
  const scenario = { rate: [2, 1], backlogs: [5], giveUpAfter: 10 * MINUTE } as const

  it('nothing is sent or reported as failing, and the consumer does not spin', async () => {
    const { starts, errors, retryReports, mostReceives, handled } = await simulate({
      ...scenario,
      giveUpAfter: undefined,
      tableOutage: [0, HOUR],
    })
    expect(Math.min(...timesOf(starts))).toBeGreaterThan(HOUR)
    expect([errors, retryReports, handled.length]).toEqual([[], 0, 5])
    expect(mostReceives).toBeLessThan(30)
  })

  it('for two days, `giveUpAfter` still counts from the first failure, and `isLastTry` agrees', async () => {
    const { starts, deadLetters } = await simulate({
      ...scenario,
      giveUpAfter: 2 * HOUR,
      tableOutage: [0, 2 * DAY],
      outcome: ({ id }) => id === '0-0' && 'fails',
    })
    const tries = starts.filter(({ id }) => id === '0-0')
    expect(Object.keys(deadLetters)).toEqual(['0-0'])
    expect(Number(tries.at(-1)?.at) - Number(tries[0]?.at)).toBeGreaterThanOrEqual(2 * HOUR)
    expect(tries.map(({ isLastTry }) => isLastTry)).toEqual(
      tries.map((_, index) => index === tries.length - 1),
    )
  })

  it("a FIFO event's waiting is not taken for crashes", async () => {
    const { handled, deadLetters, mostReceives, maxReceiveCount } = await simulate({
      ...scenario,
      groups: 1,
      tableOutage: [0, 2 * DAY],
    })
    expect(mostReceives).toBeGreaterThan(maxReceiveCount - 9)
    expect([handled, deadLetters]).toEqual([['0-0', '0-1', '0-2', '0-3', '0-4'], {}])
  })

  it('an event becomes a dead letter at its last receive, and its reason says why', async () => {
    const { deadLetters, mostReceives, maxReceiveCount } = await simulate({
      ...scenario,
      backlogs: [1],
      tableOutage: [0, 20 * DAY],
    })
    expect([deadLetters, mostReceives]).toEqual([
      { '0-0': expect.stringContaining('NoTurn') },
      maxReceiveCount,
    ])
  })
})

it('a FIFO event that crashes the function becomes a dead letter without taking its group along', async () => {
  const { handled, deadLetters } = await simulate({
    rate: [2, 1],
    backlogs: [3],
    groups: 1,
    giveUpAfter: 10 * MINUTE,
    outcome: ({ id }) => id === '0-0' && 'crashes',
  })
  expect([handled, deadLetters]).toEqual([['0-1', '0-2'], { '0-0': expect.stringContaining('NoTriesLeft') }])
})

it('whatever goes wrong, no window has too many starts, and waiting makes no dead letter', async () => {
  const share = fc.constantFrom(0, 0.05, 0.3)
  const scenarios = fc.record({
    rate: fc.tuple(fc.integer({ min: 1, max: 100 }), fc.constantFrom(1, 1, 2, 10)),
    backlogs: fc.array(fc.integer({ min: 1, max: 60 }), { minLength: 1, maxLength: 4 }),
    spareTimeout: fc.integer({ min: 0, max: 30 }),
    latency: fc.integer({ min: 1, max: 3_000 }),
    groups: fc.option(fc.integer({ min: 1, max: 8 }), { nil: undefined, freq: 2 }),
    outage: fc.tuple(fc.integer({ min: 0, max: 20 }), fc.constantFrom(0, 5, 15 * MINUTE)),
    faults: fc.record({ lost: share, late: share, crashes: fc.constantFrom(0, 0.1) }),
    seed: fc.nat(),
  })
  const holds = fc.asyncProperty(scenarios, async ({ spareTimeout, outage: [from, length], ...scenario }) => {
    const { rate, backlogs, groups } = scenario
    // The least that synth accepts, and that leaves the slowest provider its time.
    const timeout = Math.max(10, Math.ceil((5.3 * backlogs.length * rate[1]) / rate[0])) + spareTimeout
    const { starts, handled, errors, deadLetters } = await simulate({
      ...scenario,
      timeout,
      giveUpAfter: 10 * MINUTE,
      tableOutage: [from, from + length],
      outcome: ({ id, number }) => id.endsWith('3') && number === 1 && 'fails',
    })
    expect([refused(starts, rate), deadLetters]).toEqual([[], {}])
    expect(new Set(handled).size).toBe(backlogs.reduce((sum, count) => sum + count))
    expect(errors.filter((error) => !error.includes('The provider is down'))).toEqual([])
    if (groups === undefined) return
    // Each FIFO event is first handled after the one before it in its group.
    for (const id of handled) {
      const [consumer, index] = id.split('-').map(Number)
      expect(handled.indexOf(`${consumer}-${Number(index) - groups}`)).toBeLessThan(handled.indexOf(id))
    }
  })
  await fc.assert(holds, { numRuns: process.env['OUTBOX_LONG_TESTS'] ? 300 : 15, endOnFailure: true })
}, 1_200_000)
