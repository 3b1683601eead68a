// The yardstick for a consumer with `batch` is the same consumer without it. A healthy app must be faster with `batch`, and
// a fault must not hurt innocent events much more. Each scene also has bounds of its own, in rows.ts.
//
// `npm run test:long` adds the slow runs and two more seeds. `--reporter=verbose` prints the figures.

import { describe, expect, it, type TestContext } from 'vitest'
import { FAULTY, HEALTHY, type Row } from './rows.js'
import { type Kind, type Outcome, simulateScene } from './simulate-scene.js'

const IS_LONG = process.env['OUTBOX_LONG_TESTS'] !== undefined

/** The batching window, and the retries of a shared run before its events run alone. Seconds. */
const DELAY_OF_SHARING = 3

/** It only catches hangs. The longest scene has 200,000 events, which take minutes on a busy machine. */
const TIMEOUT_MS = 20 * 60_000

function seedsOf({ slow }: Row): number[] {
  if (slow === 'both') return IS_LONG ? [1] : []
  return IS_LONG ? [1, 2, 3] : [1]
}

/** Runs a scene, and checks what must hold for both kinds of consumer. */
async function run(row: Row, kind: Kind, seed: number, { annotate }: TestContext): Promise<Outcome> {
  const outcome = await simulateScene(row, kind, seed)
  const { counters, expectedCounters, ...figures } = outcome
  const rounded = Object.entries(figures).map(([name, value]) => `${name} ${Number(value.toFixed(3))}`)
  await annotate(`${kind}: ${rounded.join(', ')}`)
  expect(counters.size, `the counters ${kind}`).toBeGreaterThan(0)
  expect(counters, `the counters ${kind}`).toEqual(expectedCounters)
  expect(figures, kind).toMatchObject({ lost: 0, deadLetters: 0 })
  return outcome
}

function expectBounds({ atMost = {}, atLeast = {} }: Row, outcome: Outcome): void {
  for (const [figure, bound] of Object.entries(atMost))
    expect.soft(Object(outcome)[figure], figure).toBeLessThanOrEqual(bound)
  for (const [figure, bound] of Object.entries(atLeast))
    expect.soft(Object(outcome)[figure], figure).toBeGreaterThanOrEqual(bound)
}

function testRows(rows: readonly Row[], compare: (batch: Outcome, single: Outcome, row: Row) => void): void {
  for (const row of rows)
    for (const seed of seedsOf(row))
      it(`if ${row.title} (seed ${seed})`, { timeout: TIMEOUT_MS }, async (context) => {
        const batch = await run(row, 'with batch', seed, context)
        expectBounds(row, batch)
        if (IS_LONG || row.slow === undefined)
          compare(batch, await run(row, 'without batch', seed, context), row)
      })
}

describe('a healthy consumer meets its bounds, and is at least twice as fast with `batch`', () => {
  testRows(HEALTHY, (batch, single) => {
    expect(batch.eventsPerSecond).toBeGreaterThanOrEqual(2 * single.eventsPerSecond)
  })
})

describe('a fault stays within its bounds, and does not hurt innocent events much more with `batch`', () => {
  testRows(FAULTY, (batch, single, { extraDelay = 0 }) => {
    expect(batch.medianDelay).toBeLessThanOrEqual(1.5 * single.medianDelay + DELAY_OF_SHARING + extraDelay)
    expect(batch.eventsPerSecond).toBeGreaterThanOrEqual(0.75 * single.eventsPerSecond)
  })
})
