import { V7Generator } from 'uuidv7'
import { describe, expect, it } from 'vitest'
import { OWNER } from '../../lib/store/layout.js'
import { shardOf } from '../../lib/store/row.js'
import { HOUR, idsOf, MINUTE, SECOND, setUpSweeper } from '../support/delivery/set-up-sweeper.js'
import { START } from '../support/fake-clock.js'

/** An event ID that was created `offset` milliseconds after `START`. */
function idAt(offset: number): string {
  return new V7Generator().generateOrResetCore(START + offset, 10_000).toString()
}

function nameInShard(shard: string): string {
  for (let code = 0x100; ; code += 1) {
    const name = String.fromCodePoint(code)
    if (shardOf('thing', name) === shard) return name
  }
}

const dead = { obStatus: 'DEAD', obDiedAt: '2026-03-01T11:00:00.000Z#0badcafe' }

describe('BacklogMetrics', () => {
  it.each([
    ['with one scan', Number.POSITIVE_INFINITY],
    ['shard by shard', 0],
  ])('counts pending, scheduled and dead events, and unsent notices, %s', async (_, maxAtOnce) => {
    const setup = setUpSweeper({}, { healthCheck: () => ({ code: 'Down', message: 'Down' }) })
    setup.index.maxAtOnce = maxAtOnce
    setup.write(OWNER.relay, ['a1', 'b1'], -MINUTE)
    setup.write(OWNER.retry, ['c1'], MINUTE)
    setup.write(OWNER.schedule, ['d1', 'd2', 'd3'], HOUR)
    setup.write(OWNER.notice, ['e1'], 0, dead)
    setup.write(OWNER.operator, ['f1', 'f2', 'f3', 'f4'], -HOUR, dead)
    setup.write(OWNER.archive, ['g1'], HOUR, { obStatus: 'PUBLISHED' })
    setup.write(OWNER.retry, ['h1'], 0, { obShard: 'R#us-east-1#01' })
    await setup.sweep()
    expect(setup.sink.levels).toEqual({
      EventsPending: 3,
      EventsScheduled: 3,
      DeadLetters: 5,
      NoticesWaiting: 1,
    })
  })

  it.each([
    ['an unknown shard', { obShard: 'R#eu-west-1#99' }],
    ['an unknown owner', { obShard: 'X#eu-west-1#01' }],
    ['a malformed `obShard`', { obShard: 'soon' }],
    ['a malformed `obDue`', { obDue: 'soon' }],
  ])('logs a row with %s, which no sweep would ever pick up', async (_, edit) => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1', 'b1'], MINUTE)
    Object.assign(setup.row('a1'), edit)
    await setup.sweep()
    expect(setup.sink.counts).toEqual({ RecordsUnreadable: 1 })
    expect(setup.sink.lines).toMatchObject([{ level: 'error', eventId: 'a1', aggregateType: 'thing' }])
  })

  it('finds a stray row over several sweeps if the index is too large for one scan', async () => {
    const setup = setUpSweeper()
    const published = { obStatus: 'PUBLISHED' }
    setup.write(OWNER.archive, idsOf('p', 2_500), HOUR, published)
    setup.write(OWNER.retry, ['z1'], MINUTE)
    Object.assign(setup.row('z1'), { obShard: 'X#eu-west-1#01', obDue: '9' })
    for (let sweep = 0; sweep < 6; sweep += 1) await setup.sweep()
    // The index has three parts, so six sweeps scan it twice.
    expect(setup.sink.counts).toMatchObject({ RecordsUnreadable: 2 })
    expect(setup.sink.lines.filter(({ level }) => level === 'error')).toMatchObject([
      { eventId: 'z1' },
      { eventId: 'z1' },
    ])
    expect(setup.sink.levels).toMatchObject({ EventsPending: 0, DeadLetters: 0 })
  })

  it('reports 0 for an empty outbox', async () => {
    const setup = setUpSweeper()
    await setup.sweep()
    expect(setup.sink.levels).toEqual({
      EventsPending: 0,
      EventsScheduled: 0,
      DeadLetters: 0,
      NoticesWaiting: 0,
    })
    expect(setup.sink.durations['OldestPendingAge']).toEqual([0])
  })

  it('logs that the counts are lower bounds if there are too many rows', async () => {
    const setup = setUpSweeper()
    setup.index.maxAtOnce = 8
    setup.index.countPage = 2
    setup.write(OWNER.operator, ['a1', 'a2', 'a3', 'a4', 'a5', 'a6', 'a7', 'a8', 'a9'], -HOUR, dead)
    await setup.sweep()
    expect(setup.sink.levels).toMatchObject({ DeadLetters: 8 })
    expect(setup.sink.lines).toMatchObject([{ level: 'info', phase: 'levels' }])
  })

  it('does not report 0 if time ran out before anything was found', async () => {
    const setup = setUpSweeper({ random: () => 0 })
    setup.index.maxAtOnce = 0
    setup.write(OWNER.retry, [`${nameInShard('31')}1`], HOUR)
    setup.index.onPage = () => setup.clock.advance(SECOND)
    await setup.sweep()
    expect([setup.sink.levels, setup.sink.durations['OldestPendingAge']]).toEqual([{}, undefined])
  })

  it('logs that the counts are lower bounds if time runs out', async () => {
    const setup = setUpSweeper()
    setup.index.maxAtOnce = 0
    setup.write(OWNER.retry, ['a1'], -HOUR)
    // Each page takes a second.
    setup.index.onPage = () => setup.clock.advance(SECOND)
    await setup.sweep()
    expect(setup.sink.lines[0]).toMatchObject({ level: 'info', phase: 'levels' })
    const counted = setup.index.asked.filter(({ limit }) => limit === 1).length
    expect(counted).toBeLessThan(32)
  })
})

describe.each([
  ['with one scan', Number.POSITIVE_INFINITY],
  ['shard by shard', 0],
])('the metric OldestPendingAge, read %s', (_, maxAtOnce) => {
  const ageOf = async (write: (setup: ReturnType<typeof setUpSweeper>) => void): Promise<number> => {
    const setup = setUpSweeper({}, { healthCheck: () => ({ code: 'Down', message: 'Down' }), lasts: 0 })
    setup.index.maxAtOnce = maxAtOnce
    write(setup)
    await setup.sweep()
    return (setup.sink.durations['OldestPendingAge']?.[0] ?? Number.NaN) * SECOND
  }

  it('uses the due time for rows that the relay owns', async () => {
    const age = await ageOf((setup) => {
      setup.write(OWNER.relay, ['a1'], -5 * MINUTE)
      setup.write(OWNER.relay, ['b1'], -7 * MINUTE)
    })
    expect(age).toBe(7 * MINUTE)
  })

  it('uses the time in the event ID for rows that are being retried', async () => {
    const age = await ageOf((setup) => {
      setup.write(OWNER.retry, [idAt(-2 * HOUR), idAt(-3 * HOUR), idAt(-HOUR)], 10 * MINUTE)
      setup.write(OWNER.relay, ['b1'], -5 * MINUTE)
    })
    expect(age).toBe(3 * HOUR)
  })

  it('counts an overdue scheduled row from its due time', async () => {
    const age = await ageOf((setup) => {
      setup.write(OWNER.schedule, [idAt(-3 * HOUR)], HOUR)
      setup.write(OWNER.schedule, [idAt(-2 * HOUR)], -7 * MINUTE)
      setup.write(OWNER.relay, ['b1'], -5 * MINUTE)
    })
    expect(age).toBe(7 * MINUTE)
  })

  it('counts a row that was scheduled for the past from its creation', async () => {
    expect(await ageOf((setup) => setup.write(OWNER.schedule, [idAt(-SECOND)], -HOUR))).toBe(SECOND)
  })

  it('returns to 0 although there are too many scheduled rows to count', async () => {
    const age = await ageOf((setup) => {
      setup.index.countPage = 2
      setup.write(OWNER.schedule, idsOf('a', 9), HOUR)
    })
    expect(age).toBe(0)
  })

  it('ignores dead rows, and scheduled ones that are not due', async () => {
    const age = await ageOf((setup) => {
      setup.write(OWNER.schedule, [idAt(-2 * HOUR)], HOUR)
      setup.write(OWNER.operator, [idAt(-4 * HOUR)], -HOUR, dead)
      setup.write(OWNER.retry, [idAt(-SECOND)], MINUTE)
    })
    expect(age).toBe(SECOND)
  })

  it("is never negative, even if the writer's clock is ahead", async () => {
    expect(await ageOf((setup) => setup.write(OWNER.relay, ['a1'], MINUTE))).toBe(0)
  })
})
