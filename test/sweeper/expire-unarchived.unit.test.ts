import { describe, expect, it } from 'vitest'
import { OWNER } from '../../lib/store/layout.js'
import { newExpiringFence } from '../../lib/store/row.js'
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

describe('a published row that has its TTL, and is in the index for the scheduled check,', () => {
  const expiring = (due: number) => ({ ...published, obDue: newExpiringFence(START + due), expiresAt: 1 })

  it('is what the sweeper leaves of an event that it sends', async () => {
    const setup = setUpSweeper({ hasVerifier: true, retentionSeconds: 3_600 })
    setup.write(OWNER.retry, ['a1'], -MINUTE)
    await setup.sweep()
    expect(setup.state('a1')).toBe('PUBLISHED/archive')
    expect(Number(setup.row('a1')['expiresAt']) * SECOND - setup.dueIn('a1') - START).toBeLessThan(SECOND)
  })

  it.each([Number.POSITIVE_INFINITY, -1])(
    'is left to DynamoDB (largest scanned index: %d)',
    async (maxAtOnce) => {
      const setup = setUpSweeper({
        hasVerifier: true,
        random: () => (((setup.clock.now() - START) / MINUTE) % 32) / 32,
      })
      setup.index.maxAtOnce = maxAtOnce
      setup.write(OWNER.archive, ['a1'], 0, expiring(-2 * HOUR))
      // These two waited for an archive that is now off. The check needs each until it is due, and no longer.
      setup.write(OWNER.archive, ['a2'], -HOUR, published)
      setup.write(OWNER.archive, ['a3'], HOUR, published)
      await sweepEveryShard(setup)
      expect(setup.states('a1', 'a2', 'a3')).toEqual(['PUBLISHED/archive', 'PUBLISHED', 'PUBLISHED/archive'])
      expect(setup.row('a1')['expiresAt']).toBe(1)
      expect(setup.row('a2')['expiresAt']).toBeLessThan(START / SECOND + 33 * 60)
    },
  )

  it('leaves the index once the check is off', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.archive, ['a1'], 0, expiring(HOUR))
    await sweepEveryShard(setup)
    expect(setup.state('a1')).toBe('PUBLISHED')
    expect(setup.row('a1')['expiresAt']).toBe((START + HOUR) / SECOND)
  })
})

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
