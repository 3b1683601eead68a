import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { DAY, MINUTE, refused } from './measures.js'
import { type Scenario, simulate } from './simulate.js'

/** Every tenth event fails once. Some others are refused with a pause of this many seconds. */
async function expectAllHandled(scenario: Scenario, pause = 0): Promise<void> {
  const { rate, backlogs, groups, computing, calls = 1 } = scenario
  const { starts, handled, errors, deadLetters } = await simulate({
    ...scenario,
    // An outage or a pause between an event's two calls is a real failure, which needs time for its retries.
    giveUpAfter: calls > 1 ? DAY : 10 * MINUTE,
    outcome: ({ id, number }) =>
      number === 1 && (id.endsWith('3') ? 'fails' : pause > 0 && id.endsWith('-7') && { pause }),
  })
  expect(deadLetters).toEqual({})
  expect(new Set(handled).size).toBe(backlogs.reduce((sum, count) => sum + count))
  // A small function can start a handler late, so its provider may rarely refuse a call.
  expect(refused(starts, rate).length).toBeLessThanOrEqual(computing ? 1 + starts.length / 10 : 0)
  // Only a second call can fail for lack of a turn or of time.
  const expected = calls > 1 ? /The provider is down|OutOfTime/ : /The provider is down/
  expect(errors.filter((error) => !expected.test(error))).toEqual([])
  if (groups === undefined) return
  // Each FIFO event is first handled after the one before it in its group.
  for (const id of handled) {
    const [consumer, index] = id.split('-').map(Number)
    expect(handled.indexOf(`${consumer}-${Number(index) - groups}`)).toBeLessThan(handled.indexOf(id))
  }
}

it('whatever goes wrong, no window has too many calls, and waiting makes no dead letter', async () => {
  const share = fc.constantFrom(0, 0.05, 0.3)
  const scenarios = fc.record({
    rate: fc.tuple(fc.integer({ min: 1, max: 100 }), fc.constantFrom(1, 1, 2, 10)),
    backlogs: fc.array(fc.integer({ min: 1, max: 60 }), { minLength: 1, maxLength: 4 }),
    spareTimeout: fc.integer({ min: 0, max: 30 }),
    latency: fc.integer({ min: 1, max: 2_000 }),
    handlerTime: fc.constantFrom(undefined, undefined, 3),
    computing: fc.constantFrom(undefined, [256, 40] as const),
    calls: fc.constantFrom(undefined, 1, 2),
    pause: fc.constantFrom(0, 5, 30 * MINUTE),
    retriesGoLast: fc.boolean(),
    groups: fc.option(fc.integer({ min: 1, max: 8 }), { nil: undefined, freq: 2 }),
    outage: fc.tuple(fc.integer({ min: 0, max: 20 }), fc.constantFrom(0, 5, 15 * MINUTE)),
    faults: fc.record({ lost: share, late: share, crashes: fc.constantFrom(0, 0.1) }),
    seed: fc.nat(),
  })
  const holds = fc.property(scenarios, ({ spareTimeout, outage: [from, length], pause, ...scenario }) => {
    const { rate, backlogs, handlerTime, computing, calls } = scenario
    // The least that synth accepts, and that leaves the slowest provider its time.
    const forEach = Math.max((5.3 * rate[1]) / rate[0], handlerTime === undefined ? 0 : 28)
    // A batch computes for 3 seconds, and may then wait for half the timeout. A handler's only call must still fit.
    const shortest = computing && calls === 1 ? 16 : 10
    const timeout = Math.max(shortest, Math.ceil(backlogs.length * forEach)) + spareTimeout
    return expectAllHandled({ ...scenario, timeout, tableOutage: [from, from + length] }, pause)
  })
  await fc.assert(holds, { numRuns: process.env['OUTBOX_LONG_TESTS'] ? 300 : 15, endOnFailure: true })
}, 1_200_000)
