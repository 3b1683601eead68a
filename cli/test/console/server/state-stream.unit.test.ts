import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { LiveState } from '../../../console/server/state-stream.js'

beforeEach(() => {
  vi.useFakeTimers()
})
afterEach(() => {
  vi.useRealTimers()
})

it('reads the state once for many changes, and reports it only if it differs', async () => {
  let value = 1
  const read = vi.fn(async () => value)
  const onState = vi.fn()
  const live = new LiveState({ read, onState, onError: vi.fn() })
  for (let change = 0; change < 1_000; change += 1) live.changed()
  await vi.runAllTimersAsync()
  expect(read).toHaveBeenCalledTimes(1)
  expect(live.text).toBe('1')

  live.changed()
  await vi.runAllTimersAsync()
  expect(onState).toHaveBeenCalledTimes(1)

  value = 2
  live.changed()
  await vi.runAllTimersAsync()
  expect(onState).toHaveBeenCalledTimes(2)
})

it('reads again after a change during a read, and pauses in proportion to the read time', async () => {
  const begins: number[] = []
  const live: LiveState = new LiveState({
    read: async () => {
      begins.push(Date.now())
      if (begins.length < 3) live.changed()
      await new Promise((resolve) => setTimeout(resolve, 1_000))
    },
    onState: () => undefined,
    onError: vi.fn(),
  })
  live.changed()
  await vi.runAllTimersAsync()
  const [first = 0, second = 0, third = 0, ...others] = begins
  expect([second - first, third - second, others.length]).toEqual([5_000, 5_000, 0])
})

it('reports a failed read, recovers with the next change, and stops reading after stop()', async () => {
  const onError = vi.fn()
  const read = vi.fn().mockRejectedValueOnce(new Error('throttled')).mockResolvedValue('fine')
  const live = new LiveState({ read, onState: () => undefined, onError })
  live.changed()
  await vi.runAllTimersAsync()
  expect(onError).toHaveBeenCalledWith(new Error('throttled'))
  live.changed()
  await vi.runAllTimersAsync()
  expect(live.text).toBe('"fine"')

  live.changed()
  live.stop()
  live.changed()
  await vi.runAllTimersAsync()
  expect(read).toHaveBeenCalledTimes(2)
})
