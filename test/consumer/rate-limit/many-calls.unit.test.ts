// Events that need many turns each, with the figures that docs/rate-limits.md gives.

import { expect, it } from 'vitest'
import { MINUTE } from './measures.js'
import { type Scenario, simulate } from './simulate.js'

const EVENTS = 30
const BACKLOG: Scenario = { rate: [2, 1], backlogs: [EVENTS], calls: 20, timeout: 30, stopAt: 10 * MINUTE }

it("runs out of time in a backlog with 20 calls for each event, and the events' errors name the cure", async () => {
  const { handled, errors } = await simulate(BACKLOG)
  expect(handled.length).toBeLessThan(EVENTS / 5)
  const withCure = errors.filter((error) => /`batchSize: 1`.*longer timeout/.test(error))
  expect(withCure.length / errors.length).toBeGreaterThan(0.9)
})

it.each<Partial<Scenario>>([
  { calls: 5 },
  { batchSize: 1 },
  { timeout: 120 },
  { batchSize: 1, handlerTime: 4, timeout: 180 },
])('finishes each event at its first try with %j', async (settings) => {
  const scenario = { ...BACKLOG, ...settings }
  const { handled, errors, starts } = await simulate(scenario)
  expect([handled.length, errors, starts.length]).toEqual([EVENTS, [], EVENTS * Number(scenario.calls)])
})

it('needs more than `batchSize: 1` if `handlerTime` adds invocations', async () => {
  const { errors } = await simulate({ ...BACKLOG, batchSize: 1, handlerTime: 4, timeout: 40 })
  expect(errors).not.toEqual([])
})
