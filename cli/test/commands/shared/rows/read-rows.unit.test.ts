import { expect, it } from 'vitest'
import { MemoryStore } from '../../../../../test/support/delivery/memory-store.js'
import { FakeClock } from '../../../../../test/support/fake-clock.js'
import { readRows } from '../../../../commands/shared/rows/read-rows.js'

const KEYS = Array.from({ length: 100 }, (_, index) => ({ partition: 'OUTBOX#thing#1', sort: `e${index}` }))

/** A throttled BatchGetItem returns at least one item, and leaves the rest unprocessed. */
function throttledFor(milliseconds: number) {
  const store = new MemoryStore()
  for (const key of KEYS) store.put(key, { obStatus: 'DEAD' })
  const clock = new FakeClock()
  const end = clock.now() + milliseconds
  store.onLookUp = (keys) => (clock.now() < end ? keys.slice(1) : [])
  return { store, clock }
}

it('waits for a table that is throttled for a few seconds', async () => {
  const { store, clock } = throttledFor(3_000)
  expect((await readRows(store, KEYS, clock)).size).toBe(100)
  expect(store.lookedUp.length).toBeLessThan(10)
})

it('still retries after a slow first pass', async () => {
  const { store, clock } = throttledFor(0)
  store.onLookUp = (keys) => {
    clock.advance(60_000)
    return keys.length === 100 ? keys.slice(99) : []
  }
  expect((await readRows(store, KEYS, clock)).size).toBe(100)
})

it('gives up on a table that stays throttled, and says why', async () => {
  const { store, clock } = throttledFor(Number.POSITIVE_INFINITY)
  const start = clock.now()
  await expect(readRows(store, KEYS, clock)).rejects.toThrow(/Could not read \d+ rows, .* throttling/)
  expect(clock.now() - start).toBeGreaterThan(10_000)
  expect(clock.now() - start).toBeLessThan(22_000)
})

it('throws other errors without retrying', async () => {
  const { store, clock } = throttledFor(0)
  const denied = Object.assign(new Error('no'), { name: 'AccessDeniedException' })
  store.onLookUp = () => {
    throw denied
  }
  await expect(readRows(store, KEYS, clock)).rejects.toBe(denied)
  expect(clock.sleeps).toEqual([])
})
