import { describe, expect, it } from 'vitest'
import { readWithRetries } from '../../lib/store/read-with-retries.js'
import { keyText, type RowKey } from '../../lib/store/row.js'
import { MemoryStore } from '../support/delivery/memory-store.js'
import { FakeClock } from '../support/fake-clock.js'

const KEYS: readonly RowKey[] = ['a', 'b', 'c'].map((sort) => ({ partition: 'OUTBOX#thing#1', sort }))

function setUp() {
  const store = new MemoryStore()
  for (const key of KEYS) store.put(key, { obStatus: 'PENDING', obShard: 'P#eu-west-1#01', obDue: 'x' })
  const clock = new FakeClock()
  const run = () =>
    readWithRetries(KEYS, {
      retriesErrors: true,
      store,
      clock,
      random: () => 0.5,
      until: clock.now() + 20_000,
    })
  return { store, clock, run }
}

describe('readWithRetries', () => {
  it('retries only the unprocessed keys', async () => {
    const { store, run } = setUp()
    store.onLookUp = (keys) => (keys.length === 3 ? keys.slice(1) : [])
    const { stored, unread, errorCode } = await run()
    expect([stored.size, unread.size, errorCode]).toEqual([3, 0, undefined])
    expect(store.lookedUp.map((keys) => keys.map(({ sort }) => sort))).toEqual([
      ['a', 'b', 'c'],
      ['b', 'c'],
    ])
  })

  it('retries after an error', async () => {
    const { store, run } = setUp()
    let failures = 2
    store.onLookUp = () => {
      failures -= 1
      if (failures >= 0) throw Object.assign(new Error('slow down'), { name: 'ThrottlingException' })
      return []
    }
    const { stored, unread } = await run()
    expect([stored.size, unread.size]).toEqual([3, 0])
  })

  it('retries until the deadline while the table fails, and keeps the rows that it has read', async () => {
    const { store, clock, run } = setUp()
    const start = clock.now()
    store.onLookUp = (keys) => {
      if (keys.length === 3) return keys.slice(1)
      throw Object.assign(new Error('no'), { name: 'AccessDeniedException' })
    }
    const { stored, unread, errorCode } = await run()
    expect([...stored.keys()]).toEqual(KEYS.slice(0, 1).map(keyText))
    expect([...unread]).toEqual(KEYS.slice(1).map(keyText))
    expect(errorCode).toBe('AccessDeniedException')
    expect(clock.now() - start).toBeGreaterThan(10_000)
    expect(clock.now() - start).toBeLessThanOrEqual(20_000)
  })
})
