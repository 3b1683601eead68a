import { describe, expect, it } from 'vitest'
import { PublishPace } from '../../lib/delivery/publish-pace.js'
import { OWNER } from '../../lib/store/layout.js'
import { HOUR, idsOf, MINUTE, setUpSweeper } from '../support/delivery/set-up-sweeper.js'
import { FakeClock, START } from '../support/fake-clock.js'

describe('maxPublishRate', () => {
  it('limits a sweep to that many events in any second', async () => {
    const setup = setUpSweeper({ maxPublishRate: 5 })
    const ids = idsOf('a', 40)
    setup.write(OWNER.retry, ids, -HOUR)
    const times: number[] = []
    setup.beforeSend = async (events) => {
      times.push(...events.map(() => setup.clock.now()))
    }
    await setup.sweep()
    expect(setup.sent()).toEqual(ids)
    for (const [index, time] of times.entries())
      expect(
        times.filter((other) => other > time - 1_000 && other <= time).length,
        `${index}`,
      ).toBeLessThanOrEqual(5)
    expect(setup.clock.now() - START).toBeGreaterThan(7_000)
  })

  it('leaves rows that do not fit into a sweep unclaimed for the next one', async () => {
    const setup = setUpSweeper({ maxPublishRate: 1 })
    const ids = idsOf('a', 100)
    setup.write(OWNER.retry, ids, -HOUR)
    await setup.sweep()
    // A sweep claims rows for 28 s.
    expect(setup.sent().length).toBeGreaterThan(25)
    expect(setup.sent().length).toBeLessThanOrEqual(28)
    expect(setup.sink.counts).toMatchObject({ SweepsIncomplete: 1 })
    const left = ids.slice(setup.sent().length)
    expect(new Set(left.map((id) => setup.row(id)['obClaims']))).toEqual(new Set([undefined]))
    setup.clock.advance(MINUTE)
    await setup.sweep()
    expect(setup.sent()).toEqual(ids.slice(0, setup.sent().length))
    expect(setup.sent().length).toBeGreaterThan(50)
  })

  it('does not stall the sweeper after the clock is set back by an hour', async () => {
    const setup = setUpSweeper({ maxPublishRate: 5 })
    setup.write(OWNER.retry, idsOf('a', 10), -2 * HOUR)
    await setup.sweep()
    setup.clock.advance(-HOUR)
    setup.write(OWNER.retry, ['b1'], -2 * HOUR)
    await setup.sweep()
    expect(setup.state('b1')).toBe('PUBLISHED')
  })

  it('stops the sweeper from reading many more rows than it may send', async () => {
    const setup = setUpSweeper({ maxPublishRate: 5 })
    setup.write(
      OWNER.retry,
      [...'abcdefghijklmnop'].flatMap((name) => idsOf(name, 50)),
      -HOUR,
    )
    await setup.sweep()
    const read = setup.store.lookedUp.reduce((sum, keys) => sum + keys.length, 0)
    expect(read).toBeLessThan(2 * setup.sent().length)
  })

  it('causes no waiting if it is not set', async () => {
    const clock = new FakeClock()
    const pace = new PublishPace(clock, undefined)
    expect(await pace.turn(1_000_000, clock.now() + 1)).toBe(true)
    expect(await pace.turn(1, clock.now())).toBe(false)
    expect(clock.sleeps).toEqual([])
  })
})
