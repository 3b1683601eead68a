import { describe, expect, it, vi } from 'vitest'
import { OWNER } from '../../lib/store/layout.js'
import { HOUR, idsOf, MINUTE, setUpSweeper } from '../support/delivery/set-up-sweeper.js'

/** Schedules this many events in each of two shards, for three days from now. */
function setUp(rowsPerShard = 501) {
  const setup = setUpSweeper({}, { lasts: 0 })
  setup.index.maxAtOnce = 0
  const schedule = (shard: number, ids: readonly string[], due = 72 * HOUR): void =>
    setup.write(OWNER.schedule, ids, due, { obShard: `S#eu-west-1#0${shard}` })
  schedule(1, idsOf('a', rowsPerShard))
  schedule(2, idsOf('b', rowsPerShard))
  /** Sweeps, lets a minute pass, and returns the gauge. */
  const sweep = async (): Promise<number | undefined> => {
    await setup.sweep()
    setup.clock.advance(MINUTE)
    return setup.sink.levels['EventsScheduled']
  }
  return { ...setup, schedule, sweep }
}

describe('the count of scheduled events', () => {
  it('is taken once in 15 minutes if it is over 1,000', async () => {
    const { index, schedule, sweep } = setUp()
    const count = vi.spyOn(index, 'count')
    await sweep()
    schedule(1, ['c1'])
    for (let minute = 1; minute < 15; minute += 1) expect(await sweep()).toBe(1_002)
    expect(count.mock.calls.filter(([shard]) => shard.startsWith('S#'))).toHaveLength(2)
    expect(await sweep()).toBe(1_003)
  })

  it('is current up to 1,000', async () => {
    const { schedule, sweep } = setUp(500)
    await sweep()
    schedule(1, ['c1'])
    expect(await sweep()).toBe(1_001)
  })

  it('does not come back after the events are gone', async () => {
    const { store, schedule, sweep } = setUp()
    await sweep()
    store.items.clear()
    expect(await sweep()).toBe(0)
    schedule(1, ['c1'])
    expect(await sweep()).toBe(1)
  })

  it('delays no due event, no age and no other gauge', async () => {
    const { write, schedule, sweep, sent, sink } = setUp()
    write(OWNER.relay, ['p1'], 0)
    await sweep()
    write(OWNER.relay, ['p2'], 0)
    schedule(1, ['c1'], -7 * MINUTE)
    await sweep()
    expect(sent()).toEqual(['c1'])
    expect(sink.durations['OldestPendingAge']).toEqual([0, 420])
    expect(sink.levels['EventsPending']).toBe(2)
  })

  it('does not hide a shard that became empty while it was counted', async () => {
    const { index, schedule, sweep, sent } = setUp()
    const count = index.count.bind(index)
    index.count = async (shard, pages) =>
      shard.endsWith('03') ? { count: 0, isComplete: true } : count(shard, pages)
    schedule(3, ['c1'], MINUTE / 2)
    await sweep()
    index.count = count
    await sweep()
    expect(sent()).toEqual(['c1'])
  })

  it("does not keep the alarms' gauges from reporting 0 if it is only a lower bound", async () => {
    const { index, sweep, sink } = setUp(9)
    index.countPage = 2
    await sweep()
    expect(sink.levels).toEqual({ EventsScheduled: 16, EventsPending: 0, DeadLetters: 0, NoticesWaiting: 0 })
  })
})
