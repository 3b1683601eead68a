import middy from '@middy/core'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { closeConnections } from '../../lib/aws/close-connections.js'
import { lambdaContext } from './set-up.js'

const TIMEOUT = 10_000

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
})
afterEach(() => {
  vi.useRealTimers()
})

function setUp(work: () => Promise<unknown>) {
  const destroy = vi.fn()
  const handler = middy(work).use(closeConnections([{ destroy }]))
  return { destroy, result: handler({}, lambdaContext('sweeper', TIMEOUT)).catch(({ name }: Error) => name) }
}

const doneAfter = (milliseconds: number) =>
  new Promise((resolve) => setTimeout(() => resolve('done'), milliseconds))

describe('closeConnections', () => {
  it('waits for the work, and keeps its result', async () => {
    const { destroy, result } = setUp(() => doneAfter(1_000))
    await vi.advanceTimersByTimeAsync(999)
    expect(destroy).not.toHaveBeenCalled()
    await vi.advanceTimersByTimeAsync(1)
    expect(await result).toBe('done')
    expect(destroy).toHaveBeenCalledOnce()
  })

  it('closes the connections if the work throws, and keeps its error', async () => {
    const { destroy, result } = setUp(() => Promise.reject(new RangeError()))
    expect(await result).toBe('RangeError')
    expect(destroy).toHaveBeenCalledOnce()
  })

  it("leaves the next invocation's connections open when work ends after its own invocation", async () => {
    const { destroy, result } = setUp(() => doneAfter(TIMEOUT + 1_000))
    await vi.advanceTimersByTimeAsync(TIMEOUT)
    expect(await result).toBe('TimeoutError')
    expect(destroy).toHaveBeenCalledOnce()
    await vi.advanceTimersByTimeAsync(1_000)
    expect(destroy).toHaveBeenCalledOnce()
  })
})
