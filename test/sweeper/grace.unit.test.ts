import { describe, expect, it } from 'vitest'
import { OWNER } from '../../lib/store/layout.js'
import { METRIC } from '../../lib/telemetry/names.js'
import { MINUTE, SECOND, setUpSweeper } from '../support/delivery/sweeper.js'

/** Sets up a stopped mapping, and a row that the sweeper may take only after the short grace period. */
function setUpStoppedMapping() {
  const setup = setUpSweeper()
  setup.mapping = () => ({ isStopped: true, changedAt: 1 })
  setup.write(OWNER.relay, ['a1'], -3 * MINUTE)
  return setup
}

describe('Grace, while the mapping is disabled or absent', () => {
  it.each([
    ['disabled', { isStopped: true, changedAt: 1 }],
    ['absent', { isStopped: true }],
  ])(
    'gets shorter once two sweeps, over a relay timeout apart, have found the mapping %s',
    async (_, state) => {
      const setup = setUpStoppedMapping()
      setup.mapping = () => state
      await setup.sweep()
      expect(setup.sent()).toEqual([])
      // A relay that was invoked just before the first check may run for another minute.
      setup.clock.advance(59 * SECOND)
      await setup.sweep()
      expect(setup.sent()).toEqual([])
      setup.clock.advance(2 * SECOND)
      await setup.sweep()
      expect(setup.sent()).toEqual(['a1'])
      expect(setup.sink.counts[METRIC.rescued]).toBe(1)
    },
  )

  it('still leaves rows alone that are less than two minutes old', async () => {
    const setup = setUpStoppedMapping()
    await setup.sweep()
    setup.clock.advance(2 * MINUTE)
    setup.write(OWNER.relay, ['b1'], -MINUTE)
    await setup.sweep()
    expect(setup.sent()).toEqual(['a1'])
  })

  it('needs two new checks after a cold start', async () => {
    const setup = setUpStoppedMapping()
    await setup.sweep()
    setup.clock.advance(2 * MINUTE)
    await setup.sweepInNewProcess()
    expect(setup.sent()).toEqual([])
  })
})

describe('Grace, when the mapping may have run between two checks', () => {
  it('starts over if a sweep found the mapping enabled', async () => {
    const setup = setUpStoppedMapping()
    await setup.sweep()
    setup.mapping = () => ({ isStopped: false })
    setup.clock.advance(MINUTE)
    await setup.sweep()
    setup.mapping = () => ({ isStopped: true, changedAt: 1 })
    setup.clock.advance(MINUTE)
    await setup.sweep()
    expect(setup.sent()).toEqual([])
  })

  it('starts over if the mapping was modified, even if no sweep found it enabled', async () => {
    const setup = setUpStoppedMapping()
    await setup.sweep()
    setup.mapping = () => ({ isStopped: true, changedAt: 2 })
    setup.clock.advance(2 * MINUTE)
    await setup.sweep()
    expect(setup.sent()).toEqual([])
    setup.clock.advance(61 * SECOND)
    await setup.sweep()
    expect(setup.sent()).toEqual(['a1'])
  })

  it('starts over and logs a warning if the mapping could not be read', async () => {
    const setup = setUpStoppedMapping()
    await setup.sweep()
    setup.mapping = () => {
      throw Object.assign(new Error('no'), { name: 'AccessDeniedException' })
    }
    setup.clock.advance(2 * MINUTE)
    await setup.sweep()
    setup.mapping = () => ({ isStopped: true, changedAt: 1 })
    await setup.sweep()
    expect(setup.sent()).toEqual([])
    expect(setup.sink.lines).toMatchObject([{ level: 'warn', errorCode: 'AccessDeniedException' }])
  })
})
