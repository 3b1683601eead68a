import { describe, expect, it } from 'vitest'
import { OWNER } from '../../lib/store/layout.js'
import type { ChangeResult, RowChange } from '../../lib/store/outbox-store.js'
import { shardKey, shardOf } from '../../lib/store/row.js'
import { idOf, keyOf } from '../support/delivery/rows.js'
import {
  ACCEPTED,
  answered,
  each,
  MALFORMED,
  REFUSED,
  UNAVAILABLE,
} from '../support/delivery/scripted-destination.js'
import {
  HOUR,
  idsOf,
  MINUTE,
  SECOND,
  type SweeperSetup,
  setUpSweeper,
} from '../support/delivery/set-up-sweeper.js'

const shardOfA = shardKey(OWNER.retry, 'eu-west-1', shardOf('thing', 'a'))

describe('claiming rows', () => {
  it('leases each row for two minutes under a new fence before sending it', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.relay, ['a1'], -80 * MINUTE)
    setup.write(OWNER.schedule, ['a2'], -MINUTE)
    const before = ['a1', 'a2'].map((id) => setup.row(id)['obDue'])
    const rowsAtSend: Record<string, unknown>[] = []
    setup.beforeSend = async (events) => {
      rowsAtSend.push(...events.map((event) => ({ ...setup.row(idOf(event)) })))
    }
    await setup.sweep()
    expect(rowsAtSend.map(({ sk }) => sk)).toEqual(['a2', 'a1'])
    for (const row of rowsAtSend) {
      expect(row).toMatchObject({ obStatus: 'PENDING', obShard: shardOfA, obClaims: 1 })
      expect(String(row['obDue'])).toMatch(/^2026-03-01T12:02:00\.\d{3}Z#[0-9a-f]{8}$/)
      expect(before).not.toContain(row['obDue'])
    }
  })

  it('skips stale index entries of rows that were deleted, published, claimed or moved', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1', 'a2', 'a3', 'a4'], -MINUTE)
    const entry = (id: string) => ({
      key: keyOf(id),
      shard: shardOfA,
      due: String(setup.row(id)['obDue']),
    })
    setup.index.stale = ['a1', 'a2', 'a3', 'a4'].map(entry)
    setup.store.items.delete('OUTBOX#thing#a\u0000a1')
    Object.assign(setup.row('a2'), { obStatus: 'PUBLISHED', obShard: undefined })
    Object.assign(setup.row('a3'), { obDue: '2026-03-01T12:01:00.000Z#another' })
    Object.assign(setup.row('a4'), { obShard: shardOfA.replace(OWNER.retry, OWNER.relay) })
    await setup.sweep()
    expect(setup.sent()).toEqual([])
    expect(setup.store.applied).toEqual([])
    expect(setup.sink.counts).toEqual({})
  })

  it('claims a row once if the index shows it twice', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1'], -MINUTE)
    const due = String(setup.row('a1')['obDue'])
    setup.index.stale = [{ key: keyOf('a1'), shard: shardOfA, due }]
    await setup.sweep()
    expect(setup.sent()).toEqual(['a1'])
    expect(setup.store.applied.map(({ transition }) => transition)).toEqual(['claim', 'publish'])
  })

  it('skips a row that another worker claims first', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1', 'a2'], -MINUTE)
    setup.store.fail(({ transition, key }) => {
      if (transition === 'claim' && key.sort === 'a1')
        Object.assign(setup.row('a1'), { obDue: '2026-03-01T12:02:00.000Z#another' })
      return false
    })
    await setup.sweep()
    expect(setup.sent()).toEqual(['a2'])
    expect(setup.row('a1')).toMatchObject({ obStatus: 'PENDING', obDue: '2026-03-01T12:02:00.000Z#another' })
  })

  it('skips a row that is published just before the claim', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.relay, ['a1'], -80 * MINUTE)
    setup.store.fail(({ transition }) => {
      if (transition === 'claim')
        Object.assign(setup.row('a1'), { obStatus: 'PUBLISHED', obShard: undefined })
      return false
    })
    await setup.sweep()
    expect([setup.sent(), setup.state('a1')]).toEqual([[], 'PUBLISHED'])
  })

  it('sends each event once when two sweeps run concurrently', async () => {
    const setup = setUpSweeper()
    const ids = [...'abcdefgh'].flatMap((name) => [`${name}1`, `${name}2`])
    setup.write(OWNER.retry, ids, -MINUTE)
    await Promise.all([setup.sweep(), setup.sweepInNewProcess()])
    expect(setup.sent().sort()).toEqual(ids)
    expect(new Set(setup.states(...ids))).toEqual(new Set(['PUBLISHED']))
  })
})

describe('a sweeper that stalls until its lease expires', () => {
  it('cannot write a failure or a dead letter to a row that another sweeper has claimed', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1', 'b1', 'c1'], -MINUTE)
    let stalled = false
    setup.answer = each((event) => {
      if (idOf(event) === 'a1') return REFUSED
      return idOf(event) === 'b1' ? MALFORMED : ACCEPTED
    })
    const held: unknown[] = []
    setup.beforeSend = async () => {
      if (stalled) return
      stalled = true
      setup.clock.advance(3 * MINUTE)
      // Another sweeper claims all rows in the meantime.
      for (const id of ['a1', 'b1', 'c1'])
        Object.assign(setup.row(id), { obDue: '2026-03-01T12:05:00.000Z#another', obClaims: 2 })
      held.push(...['a1', 'b1'].map((id) => ({ ...setup.row(id) })))
    }
    await setup.sweep()
    expect(stalled).toBe(true)
    expect(['a1', 'b1'].map(setup.row)).toEqual(held)
    expect(setup.sqs.calls()).toHaveLength(0)
  })

  it('sends nothing, and another sweeper delivers the rows', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1', 'a2'], -MINUTE)
    let stalled = false
    // Stall for three minutes between the claim and the call.
    setup.store.fail(({ transition }) => {
      if (transition === 'claim' && !stalled) {
        stalled = true
        setup.clock.advance(3 * MINUTE)
      }
      return false
    })
    // The sweep has enough time left, so only the lease has expired.
    await setup.sweep(10 * MINUTE)
    expect(setup.calls()).toEqual([])
    await setup.sweepInNewProcess()
    expect(setup.sent()).toEqual(['a1', 'a2'])
  })

  it('can still mark an accepted event as published', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1'], -MINUTE)
    setup.beforeSend = async () => {
      Object.assign(setup.row('a1'), { obDue: '2026-03-01T12:05:00.000Z#another' })
    }
    await setup.sweep()
    expect(setup.state('a1')).toBe('PUBLISHED')
  })
})

describe('a sweep, with rows that were edited by hand', () => {
  it('makes an invalid event a dead letter immediately, and sends its notice', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1'], -MINUTE, { obDetail: 'no JSON' })
    await setup.sweep()
    expect([setup.calls(), setup.state('a1')]).toEqual([[], 'DEAD/operator'])
    expect(setup.sqs.calls()).toHaveLength(1)
    expect(setup.sink.counts).toEqual({ EventsRejected: 1 })
  })

  it('counts a due row with an unknown status, and still delivers the others', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1'], -MINUTE, { obStatus: 'WAITING' })
    setup.write(OWNER.retry, ['a2'], -MINUTE)
    await setup.sweep()
    expect([setup.sent(), setup.state('a1')]).toEqual([['a2'], 'WAITING/retry'])
    expect(setup.sink.counts).toEqual({ EventsPublished: 1, RecordsUnreadable: 1 })
  })

  it('does not recreate a row that is deleted while its event is sent', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1'], -MINUTE)
    setup.beforeSend = async () => {
      setup.store.items.clear()
    }
    await setup.sweep()
    expect([setup.sent(), setup.store.items.size]).toEqual([['a1'], 0])
  })

  it('keeps working if a fence is invalid or far in the future', async () => {
    const setup = setUpSweeper()
    setup.write(OWNER.retry, ['a1'], 0, { obDue: '+275760-09-13T00:00:00.000Z#x' })
    setup.write(OWNER.retry, ['a2'], 0, { obDue: '1' })
    setup.write(OWNER.retry, ['a3'], 0, { obDue: 'soon' })
    await setup.sweep()
    expect(setup.states('a1', 'a2', 'a3')).toEqual(['PUBLISHED', 'PUBLISHED', 'PENDING/retry'])
  })
})

describe('a sweep, during an outage', () => {
  it('claims nothing if the first health check fails', async () => {
    const setup = setUpSweeper({}, { healthCheck: () => ({ code: 'InternalException', message: 'Down' }) })
    setup.write(OWNER.retry, ['a1'], -MINUTE)
    await setup.sweep()
    expect([setup.store.applied, setup.calls()]).toEqual([[], []])
    expect(setup.sink.counts).toEqual({ Outages: 1 })
    expect(setup.sink.levels).toMatchObject({ EventsPending: 1 })
  })

  it('still delivers events if only the health check is denied', async () => {
    const healthCheck = () => ({ code: 'NotAuthorizedForSourceException', message: 'No' })
    const setup = setUpSweeper({}, { healthCheck })
    setup.write(OWNER.schedule, ['a1'], -MINUTE)
    await setup.sweep()
    expect(setup.state('a1')).toBe('PUBLISHED')
    expect(setup.sink.counts).toMatchObject({ EventsPublished: 1, Outages: 1 })
  })

  it('counts no attempt and stops early if every call is denied', async () => {
    const denied = { code: 'AccessDeniedException', message: 'No' }
    const setup = setUpSweeper(
      {},
      { healthCheck: () => denied, answer: () => ({ kind: 'denied', error: denied }) },
    )
    const ids = [...'abcdefghijklmnopqrstuvwxyz'].map((name) => `${name}1`)
    setup.write(OWNER.retry, ids, -MINUTE)
    await setup.sweep()
    expect(new Set(ids.map(setup.state))).toEqual(new Set(['PENDING/retry']))
    expect(ids.every((id) => setup.row(id)['obAttempts'] === undefined)).toBe(true)
    expect(setup.calls().length).toBeLessThan(ids.length)
  })

  it('releases claimed rows immediately and in order, without counting an attempt or a claim', async () => {
    const setup = setUpSweeper({}, { answer: () => UNAVAILABLE })
    const ids = Array.from({ length: 12 }, (_, index) => `a${index + 10}`)
    setup.write(OWNER.retry, ids, -MINUTE)
    let healthChecks = 0
    setup.healthCheck = () => {
      healthChecks += 1
      return healthChecks === 1 ? undefined : { code: 'InternalException', message: 'Down' }
    }
    await setup.sweep()
    expect(setup.sent()).toEqual([])
    const dues = ids.map((id) => String(setup.row(id)['obDue']))
    // Only the first page of ten rows was claimed and released.
    expect(dues.slice(0, 10)).toEqual([...dues.slice(0, 10)].sort())
    for (const id of ids) {
      expect(setup.state(id)).toBe('PENDING/retry')
      expect(setup.dueIn(id)).toBeLessThanOrEqual(setup.clock.now())
      expect(setup.row(id)).not.toHaveProperty('obClaims')
      expect(setup.row(id)).not.toHaveProperty('obAttempts')
    }
    setup.healthCheck = () => undefined
    setup.answer = (events) => answered(events.map(() => ACCEPTED))
    await setup.sweep()
    expect(setup.sent()).toEqual(ids)
  })

  it('stops claiming rows after three outages in a row, apart from shards that are already in progress', async () => {
    const setup = setUpSweeper({}, { answer: () => UNAVAILABLE })
    const names = [...'abcdefghijklmnopqrstuvwxyz']
    setup.write(
      OWNER.retry,
      names.map((name) => `${name}1`),
      -MINUTE,
    )
    let healthChecks = 0
    setup.healthCheck = () => {
      healthChecks += 1
      return healthChecks === 1 ? undefined : { code: 'InternalException', message: 'Down' }
    }
    await setup.sweep()
    const claimed = setup.store.applied.filter(({ transition }) => transition === 'claim').length
    expect(claimed).toBeGreaterThanOrEqual(3)
    // Four shards are processed concurrently, so three more may be in progress.
    expect(setup.sink.counts['Outages']).toBeLessThanOrEqual(3 + 3)
    expect(claimed).toBeLessThan(names.length)
    expect(setup.sink.counts['SweepsIncomplete']).toBe(1)
    expect(new Set(setup.states(...names.map((name) => `${name}1`)))).toEqual(new Set(['PENDING/retry']))
  })

  it('delivers everything if only every second call fails', async () => {
    const setup = setUpSweeper()
    const names = [...'abcdefghijklmnopqrstuvwxyz']
    const ids = names.map((name) => `${name}1`)
    setup.write(OWNER.retry, ids, -MINUTE)
    let calls = 0
    setup.answer = (events) => {
      calls += 1
      return calls % 2 === 0 ? UNAVAILABLE : answered(events.map(() => ACCEPTED))
    }
    await setup.sweep()
    expect(setup.sent().sort()).toEqual(ids)
  })
})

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
