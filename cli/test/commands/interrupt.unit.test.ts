import { getEventListeners } from 'node:events'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { interruptible, untilInterrupted } from '../../commands/interrupt.js'

function setUp(): { readonly interrupted: Promise<void>; readonly exit: () => readonly unknown[] } {
  vi.useFakeTimers({ toFake: ['performance'] })
  const exit = vi.spyOn(process, 'exit').mockImplementation(() => undefined as never)
  const { promise, stop } = untilInterrupted()
  onTestFinished(() => {
    stop()
    vi.useRealTimers()
    exit.mockRestore()
  })
  return { interrupted: promise, exit: () => exit.mock.calls.flat() }
}

describe('untilInterrupted', () => {
  it('resolves on the first Ctrl-C, and exits the process on the second', async () => {
    const { interrupted, exit } = setUp()
    process.emit('SIGINT')
    await interrupted
    expect(exit()).toEqual([])
    vi.advanceTimersByTime(2_000)
    process.emit('SIGINT')
    expect(exit()).toEqual([130])
  })

  it('counts Ctrl-C once when both the terminal and npm send the signal', async () => {
    const { interrupted, exit } = setUp()
    process.emit('SIGINT')
    vi.advanceTimersByTime(50)
    process.emit('SIGINT')
    await interrupted
    expect(exit()).toEqual([])
  })
})

it.each([
  ['Ctrl-C', 'SIGINT'],
  ['SIGTERM', 'SIGTERM'],
  ['a closed terminal', 'SIGHUP'],
] as const)(
  'interruptible reports %s to the running work, and removes its listener afterwards',
  async (_, signal) => {
    const before = process.listenerCount(signal)
    const states = await interruptible(async (isInterrupted) => {
      const first = isInterrupted()
      process.emit(signal)
      await Promise.resolve()
      return [first, isInterrupted()]
    })
    expect(states).toEqual([false, true])
    expect(process.listenerCount(signal)).toBe(before)
  },
)

it.each(['before', 'while'])(
  'interruptible reports an output that was closed %s the work runs',
  async (when) => {
    const output = new AbortController()
    if (when === 'before') output.abort()
    const states = await interruptible(async (isInterrupted) => {
      const first = isInterrupted()
      output.abort()
      return [first, isInterrupted()]
    }, output.signal)
    expect(states).toEqual([when === 'before', true])
    expect(getEventListeners(output.signal, 'abort')).toEqual([])
  },
)
