import { describe, expect, it } from 'vitest'
import { OWNER } from '../../lib/store/layout.js'
import {
  HOUR,
  idsOf,
  MINUTE,
  SECOND,
  type SweeperSetup,
  setUpSweeper,
} from '../support/delivery/set-up-sweeper.js'
import { START } from '../support/fake-clock.js'

const published = { obStatus: 'PUBLISHED', obPublishedAt: 'then' }

/** If the index is too large to scan, each sweep checks only one random shard. */
async function sweepEveryShard(setup: SweeperSetup): Promise<void> {
  for (let minute = 0; minute < 32; minute += 1) {
    await setup.sweep()
    setup.clock.advance(MINUTE)
  }
}

describe('expireUnarchived, after the archive was turned off', () => {
  it('removes a row from the index, and sets its TTL to the archive time, or to now if that has passed', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.archive, ['a1'], HOUR, published)
    setup.write(OWNER.archive, ['b1'], -HOUR, published)
    await sweepEveryShard(setup)
    expect(setup.states('a1', 'b1')).toEqual(['PUBLISHED', 'PUBLISHED'])
    expect(setup.row('a1')['expiresAt']).toBe((START + HOUR) / SECOND)
    // The TTL is the time of one of the sweeps, in epoch seconds.
    expect(setup.row('b1')['expiresAt']).toBeGreaterThan(START / SECOND)
    expect(setup.row('b1')['expiresAt']).toBeLessThan(START / SECOND + 33 * 60)
  })

  it('reaches every row even if the index is too large to scan', async () => {
    const setup = setUpSweeper({ random: () => (((setup.clock.now() - START) / MINUTE) % 32) / 32 })
    setup.index.maxAtOnce = -1
    const ids = idsOf('a', 60)
    setup.write(OWNER.archive, ids, -HOUR, published)
    await sweepEveryShard(setup)
    expect(ids.filter((id) => setup.row(id)['expiresAt'] === undefined)).toEqual([])
  })

  it('does not touch an unpublished row', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.archive, ['a1'], -HOUR, { obStatus: 'PENDING' })
    await sweepEveryShard(setup)
    expect(setup.row('a1')).not.toHaveProperty('expiresAt')
    expect(setup.state('a1')).toBe('PENDING/archive')
  })
})
