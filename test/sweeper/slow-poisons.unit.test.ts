import { describe, expect, it } from 'vitest'
import { OWNER } from '../../lib/store/layout.js'
import { seededRandom } from '../../local/cloud/time/seeded-random.js'
import { idOf } from '../support/delivery/rows.js'
import { timesOutFor, UNAVAILABLE } from '../support/delivery/scripted-destination.js'
import { MINUTE, SECOND, setUpSweeper } from '../support/delivery/sweeper.js'

/** Ten aggregates of one shard of the index: one page, one call. */
const TEN = ['Ā', 'ė', 'ĵ', 'Ŗ', 'Ɓ', 'Ɗ', 'Ƴ', 'ǎ', 'ǒ', 'ǔ']

/**
 * Each case has the number of slow events, and the seconds that the first health check and the backlog count take.
 * Finding a slow event needs 15 of the 23 seconds that the shortest sweep has for sending.
 */
const CASES = [
  [1, 0, 0],
  [1, 3, 4],
  [1, 2.9, 5],
  [2, 0, 0],
  [4, 0, 0],
] as const

// Each call that contains a slow event times out. Such events must not use up every sweep forever.
describe.each([44, 55])('sweeps of %i s, with events that make their call time out', (timeout) => {
  it.each(CASES)(
    'deliver the healthy events next to %i slow ones (health check: %f s, backlog count: %f s)',
    async (count, healthCheck, backlogCount) => {
      // Jitter decides which events are retried together, so it has to vary.
      const setup = setUpSweeper({ random: seededRandom(1) })
      const all = TEN.map((name) => `${name}1`)
      const bad = all.slice(0, count)
      setup.answer = timesOutFor(bad, setup.clock)
      let isFirstCheck = true
      setup.healthCheck = () => {
        if (isFirstCheck) setup.clock.advance(healthCheck * SECOND)
        isFirstCheck = false
        return undefined
      }
      setup.index.onAll = () => setup.clock.advance(backlogCount * SECOND)
      setup.write(OWNER.retry, all, -MINUTE)
      const sweeper = setup.newSweeper()
      for (let sweep = 0; sweep < 120; sweep += 1) {
        const start = setup.clock.now()
        isFirstCheck = true
        await sweeper.sweep({ getRemainingTimeInMillis: () => start + timeout * SECOND - setup.clock.now() })
        setup.clock.advance(Math.max(0, MINUTE - (setup.clock.now() - start)))
      }
      expect(new Set(setup.states(...all.slice(count)))).toEqual(new Set(['PUBLISHED']))
      // The slow events back off, and never become dead letters.
      expect(new Set(setup.states(...bad))).toEqual(new Set(['PENDING/retry']))
      const tries = setup.destination.calls.flat().filter((event) => bad.includes(idOf(event))).length
      expect(tries / count).toBeLessThan(60)
    },
  )
})

describe('a sweep, when the calls of all due events fail', () => {
  it('postpones the events and reports no outage if the health check passes', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1', 'b1', 'c1'], -MINUTE)
    setup.answer = () => UNAVAILABLE
    await setup.sweep()
    expect(setup.sink.counts).toMatchObject({ EventsBackedOff: 3 })
    expect(setup.sink.counts['Outages']).toBeUndefined()
    expect(setup.states('a1', 'b1', 'c1')).toEqual(['PENDING/retry', 'PENDING/retry', 'PENDING/retry'])
  })

  it('reports an outage if the health check fails too', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, [`${TEN[0]}1`, `${TEN[1]}1`], -MINUTE)
    setup.answer = () => UNAVAILABLE
    // The checks at the start of the sweep and after the retries pass. Later ones fail.
    let passing = 2
    setup.healthCheck = () => (passing-- > 0 ? undefined : { code: 'Down', message: 'Down' })
    await setup.sweep()
    expect(setup.sink.counts).toMatchObject({ Outages: 1 })
    expect(setup.sink.counts['EventsBackedOff']).toBeUndefined()
  })
})
