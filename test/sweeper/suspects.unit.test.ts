import { describe, expect, it } from 'vitest'
import { OWNER } from '../../lib/store/layout.js'
import { idOf } from '../support/delivery/rows.js'
import { MINUTE, setUpSweeper } from '../support/delivery/sweeper.js'

describe('deliverSuspects, for rows whose claims expired three times', () => {
  it('sends each of them alone, after all other rows', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1', 'a2'], -MINUTE, { obClaims: 3 })
    setup.write(OWNER.retry, ['a3', 'b1', 'b2'], -MINUTE)
    await setup.sweep()
    expect(setup.calls().slice(-2)).toEqual(['a1', 'a2'])
    expect(new Set(setup.states('a1', 'a2', 'a3', 'b1', 'b2'))).toEqual(new Set(['PUBLISHED']))
    expect(setup.sink.counts).toMatchObject({ EventsSuspected: 2, EventsPublished: 5 })
  })

  it('runs after the dead-letter notices', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1'], -MINUTE, { obClaims: 3 })
    setup.write(OWNER.notice, ['b1'], -5 * MINUTE, {
      obStatus: 'DEAD',
      obDiedAt: '2026-03-01T11:00:00.000Z#0badcafe',
    })
    setup.beforeSend = async () => {
      expect(setup.state('b1')).toBe('DEAD/operator')
    }
    await setup.sweep()
    expect(setup.sent()).toEqual(['a1'])
  })

  it('delivers the other rows if one row keeps crashing the process, and counts no attempt for it', async () => {
    const setup = setUpSweeper()
    const ids = ['a1', 'a2', 'a3', 'b1', 'c1']
    setup.write(OWNER.retry, ids, -MINUTE)
    // A killed process writes nothing more, and loses its memory.
    setup.beforeSend = async (events) => {
      if (!events.some((event) => idOf(event) === 'a2')) return
      setup.store.fail(() => true)
      throw new Error('killed')
    }
    for (let sweep = 0; sweep < 8; sweep += 1) {
      await setup.sweepInNewProcess()
      setup.store.fail(() => false)
      setup.clock.advance(3 * MINUTE)
    }
    expect(setup.states(...ids)).toEqual([
      'PUBLISHED',
      'PENDING/retry',
      'PUBLISHED',
      'PUBLISHED',
      'PUBLISHED',
    ])
    expect(Number(setup.row('a2')['obClaims'])).toBeGreaterThan(3)
    expect(setup.row('a2')).not.toHaveProperty('obAttempts')
  })

  it('sends rows with fewer claims first, because the row that crashes gains a claim each time', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1'], -MINUTE, { obClaims: 9 })
    setup.write(OWNER.retry, ['a2'], -MINUTE, { obClaims: 3 })
    setup.write(OWNER.retry, ['b1'], -MINUTE, { obClaims: 4 })
    await setup.sweep()
    expect(setup.calls()).toEqual(['a2', 'b1', 'a1'])
  })
})
