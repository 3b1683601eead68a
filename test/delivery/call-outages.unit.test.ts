import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { CALL_TIMEOUT, deliver } from '../support/delivery/deliver.js'
import { outages, play } from '../support/delivery/outages.js'
import { makeRows } from '../support/delivery/rows.js'

// At most ten rows, so that they share one lane and its requests are the only ones.
const deliveries = fc.record({
  aggregates: fc.array(fc.constantFrom(...'abcd'), { minLength: 1, maxLength: 10 }),
  strictOrder: fc.boolean(),
  followers: fc.constantFrom('queue-behind' as const, 'overtake' as const),
  lasts: fc.oneof(fc.constant(10), fc.integer({ min: 0, max: CALL_TIMEOUT })),
  retryFor: fc.constantFrom(0, 8_000, 20_000),
  sendFor: fc.integer({ min: 0, max: 120_000 }),
})

describe('sendCall, with random outages of two or more requests', () => {
  it('never blames a healthy event', async () => {
    await fc.assert(
      fc.asyncProperty(deliveries, outages(14), async ({ aggregates, lasts, ...options }, responses) => {
        const { kinds } = await deliver(makeRows(aggregates), { ...play(responses), lasts }, options)

        expect(Object.entries(kinds).filter(([, kind]) => kind !== 'published' && kind !== 'held')).toEqual(
          [],
        )
      }),
      { numRuns: 5_000 },
    )
  })

  it('publishes every event if the outages end in time', async () => {
    await fc.assert(
      fc.asyncProperty(deliveries, outages(14), async ({ aggregates, strictOrder, followers }, responses) => {
        const options = { strictOrder, followers, retryFor: 600_000, sendFor: 600_000 }
        const { kinds } = await deliver(makeRows(aggregates), play(responses), options)

        expect(new Set(Object.values(kinds))).toEqual(new Set(['published']))
      }),
      { numRuns: 1_000 },
    )
  })
})
