import { expect, it } from 'vitest'
import { conclude, findProblems, type Scenario } from '../../scripts/demo/conclusion.js'
import type { DemoResult } from '../../scripts/demo/output.js'

const GOOD: DemoResult = {
  committed: 20,
  published: 20,
  consumed: 20,
  duplicates: 3,
  repeated: 3,
  deduplicated: 0,
  lost: 0,
  phantom: 0,
  altered: 0,
  deadLettered: 1,
  duringOutage: 4,
  redelivered: 20,
  shipped: 10,
  mailed: 10,
  redriven: 1,
  retried: 1,
  rejected: 1,
  latencyMs: { p50: 1, p99: 2 },
}

function concludeWith(change: Partial<DemoResult>, bus: Scenario['bus'] = 'classic'): string {
  const result = { ...GOOD, ...change }
  return conclude(result, findProblems(result, { orders: 10, brokenEvents: 1, failingMails: 2, bus }))
}

it('the demo says that nothing is lost if every count is right', () => {
  expect(concludeWith({})).toMatch(/^Nothing is lost. All 20 events arrived/)
})

it.each([
  [{ shipped: 9 }, 'shipped to be 10, got 9'],
  [{ mailed: 11 }, 'mailed to be 10, got 11'],
  [{ consumed: 19 }, 'consumed to be 20, got 19'],
  [{ lost: 1 }, 'lost to be 0, got 1'],
])('the demo fails with %o, and names the count', (change, problem) => {
  expect(concludeWith(change)).toBe(`The demo FAILED.\n  Expected ${problem}.`)
})

it('the demo fails if a v2 bus delivers a duplicate', () => {
  expect(concludeWith({}, 'custom')).toContain('duplicates to be 0, got 3')
})
