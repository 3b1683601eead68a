import { setImmediate } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { LambdaClock, WHOLE_PROCESSOR } from '../../../bench/drain/lambda-clock.js'

function setUp(processors: number) {
  const cpu = { time: 0 }
  const clock = new LambdaClock(WHOLE_PROCESSOR * processors, () => cpu.time)
  const start = clock.now()
  return { clock, cpu, elapsed: () => clock.now() - start }
}

describe('LambdaClock', () => {
  it.each([
    [0.25, 400],
    [1, 100],
    [2, 100],
  ])('with %d processors, turns 100 ms of CPU time into %d ms', (processors, expected) => {
    const { cpu, elapsed } = setUp(processors)
    cpu.time += 100
    expect(elapsed()).toBe(expected)
  })

  it('lets a function save up its share for only 20 ms', async () => {
    const { clock, cpu, elapsed } = setUp(0.25)
    await clock.sleep(1_000)
    cpu.time += 100
    expect(elapsed()).toBe(1_380)
  })

  it('overlaps waits with each other and with computing, whichever really ends first', async () => {
    const { clock, cpu, elapsed } = setUp(1)
    const slowStub = setImmediate().then(() => setImmediate())
    const ends = [clock.sleep(50), clock.settleAfter(20, slowStub)].map((wait) => wait.then(elapsed))
    cpu.time += 10
    expect(await Promise.all(ends)).toEqual([50, 20])
  })

  it("passes on a call's error", async () => {
    await expect(setUp(1).clock.settleAfter(20, Promise.reject(new Error('reset')))).rejects.toThrow('reset')
  })
})
