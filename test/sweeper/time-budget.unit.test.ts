import { describe, expect, it } from 'vitest'
import { OWNER } from '../../lib/store/layout.js'
import { sweepTimes } from '../../lib/sweeper/sweeper.js'
import { HOUR, idsOf, MINUTE, SECOND, SWEEP_TIMEOUT, setUpSweeper } from '../support/delivery/sweeper.js'
import { START } from '../support/fake-clock.js'

describe('Sweeper, with more work than time', () => {
  it('stops claiming in time, marks what it sent, and leaves the rest unclaimed', async () => {
    const setup = setUpSweeper({}, { lasts: SECOND })
    const ids = idsOf('a', 2_000)
    setup.write(OWNER.retry, ids, -HOUR)
    const claimedAt: number[] = []
    setup.store.fail(({ transition }) => {
      if (transition === 'claim') claimedAt.push(setup.clock.now())
      return false
    })
    await setup.sweep()
    expect(setup.clock.now() - START).toBeLessThan(SWEEP_TIMEOUT - 5 * SECOND)
    expect(Math.max(...claimedAt) - START).toBeLessThanOrEqual(28 * SECOND)
    const sent = setup.sent()
    expect(sent.length).toBeGreaterThan(100)
    expect(sent.length).toBeLessThan(ids.length)
    expect(new Set(sent.map(setup.state))).toEqual(new Set(['PUBLISHED']))
    const left = ids.filter((id) => !sent.includes(id))
    expect(left.filter((id) => setup.row(id)['obClaims'] !== undefined)).toEqual([])
    expect(setup.sink.counts).toMatchObject({ SweepsIncomplete: 1 })
  })

  it('still sends missing dead-letter notices', async () => {
    const setup = setUpSweeper({}, { lasts: 4 * SECOND })
    setup.write(OWNER.retry, idsOf('a', 500), -HOUR)
    setup.write(OWNER.notice, ['b1'], -HOUR, {
      obStatus: 'DEAD',
      obDiedAt: '2026-03-01T11:00:00.000Z#0badcafe',
    })
    await setup.sweep()
    expect(setup.sent().length).toBeLessThan(500)
    expect(setup.state('b1')).toBe('DEAD/operator')
  })

  it('delivers the rest in later sweeps', async () => {
    const setup = setUpSweeper({}, { lasts: SECOND })
    const ids = idsOf('a', 600)
    setup.write(OWNER.retry, ids, -HOUR)
    for (let minute = 0; minute < 10; minute += 1) {
      await setup.sweep()
      setup.clock.advance(MINUTE)
    }
    expect(setup.sent().sort()).toEqual(ids)
  })

  it('claims nothing if there is no time to send', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1'], -HOUR)
    await setup.sweep(20 * SECOND)
    expect([setup.sent(), setup.row('a1')['obClaims']]).toEqual([[], undefined])
  })
})

describe('sweepTimes', () => {
  it.each([40, 55, 59, 300].flatMap((seconds) => [false, true].map((archive) => ({ seconds, archive }))))(
    'puts the deadlines of $seconds s in order, with time for a call after the last claim (archive: $archive)',
    ({ seconds, archive }) => {
      const remaining = seconds * SECOND
      const times = sweepTimes(0, remaining, archive)
      const inOrder = [
        times.backlogUntil,
        times.due.claimUntil,
        times.due.sendUntil,
        times.due.settleUntil,
        times.noticesUntil,
        times.archiveUntil,
        times.suspects.claimUntil,
        times.suspects.sendUntil,
        times.suspects.settleUntil,
        remaining - 4_999,
      ]
      expect(inOrder).toEqual([...inOrder].sort((a, b) => a - b))
      for (const { claimUntil, sendUntil } of [times.due, times.suspects])
        expect(sendUntil - claimUntil).toBeGreaterThan(5_000)
    },
  )
})
