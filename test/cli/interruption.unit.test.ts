import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { untilInterrupted } from '../../lib/cli/interrupt.js'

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
