import { describe, expect, it } from 'vitest'
import { OWNER } from '../../lib/store/layout.js'
import type { ChangeResult, RowChange } from '../../lib/store/outbox-store.js'
import { HOUR, idsOf, MINUTE, SECOND, type SweeperSetup, setUpSweeper } from '../support/delivery/sweeper.js'

/** Acts as if these rows were at DynamoDB's size limit, so that every claim is rejected. */
function refuseClaims(setup: SweeperSetup, isFull: (id: string) => boolean): void {
  const apply = setup.store.apply.bind(setup.store)
  setup.store.apply = async (changes: readonly RowChange[]): Promise<ChangeResult[]> => {
    const results: ChangeResult[] = []
    for (const change of changes)
      if (change.transition === 'claim' && isFull(change.key.sort ?? ''))
        results.push({ kind: 'failed', errorCode: 'ValidationError', permanent: true })
      else results.push(...(await apply([change])))
    return results
  }
}

async function sweepFor(setup: SweeperSetup, sweeps: number): Promise<void> {
  for (let sweep = 0; sweep < sweeps; sweep += 1) {
    await setup.sweep()
    setup.clock.advance(30 * SECOND)
  }
}

describe('a sweep, with rows that are too large to claim', () => {
  it.each([
    [1, 3],
    [10, 30],
    [undefined, 70],
  ])(
    'logs them and delivers other rows (maxPublishRate: %s, large rows: %i)',
    async (maxPublishRate, count) => {
      const setup = setUpSweeper({ maxPublishRate })
      // All rows have the same aggregate, so they share a shard, and the large ones come first.
      const full = idsOf('a', count)
      setup.write(OWNER.retry, full, -HOUR)
      setup.write(OWNER.retry, ['a999'], -MINUTE)
      refuseClaims(setup, (id) => full.includes(id))
      await sweepFor(setup, 30)
      expect(setup.state('a999')).toBe('PUBLISHED')
      const named = setup.sink.lines.filter(({ errorCode }) => errorCode === 'ValidationError')
      expect(new Set(named.map(({ eventId }) => eventId))).toEqual(new Set(full))
    },
  )

  it('delivers other suspect rows if one suspect cannot be claimed', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1'], -HOUR, { obClaims: 3 })
    setup.write(OWNER.retry, ['b1'], -HOUR, { obClaims: 4 })
    refuseClaims(setup, (id) => id === 'a1')
    await sweepFor(setup, 3)
    expect(setup.state('b1')).toBe('PUBLISHED')
  })
})
