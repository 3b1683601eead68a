import { getEventListeners } from 'node:events'
import { expect, it } from 'vitest'
import { interruptible } from '../../../lib/cli/interrupt.js'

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
