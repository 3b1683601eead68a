import { setImmediate as turn } from 'node:timers/promises'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { Activity } from '../../cloud/time/activity.js'
import { VirtualClock } from '../../cloud/time/virtual-clock.js'

const MINUTE = 60_000
const never = new AbortController().signal

let clock: VirtualClock
let activity: Activity

beforeEach(() => {
  activity = new Activity()
  clock = new VirtualClock(activity)
})

afterEach(() => clock.stop())

describe.each(['advance', 'skip'] as const)('VirtualClock.%s', (move) => {
  it('moves now() by the duration, plus the real time that passes', async () => {
    const before = clock.now()
    await clock[move]('2h')
    const moved = clock.now() - before
    expect(moved).toBeGreaterThanOrEqual(120 * MINUTE)
    expect(moved).toBeLessThan(121 * MINUTE)
  })

  it('wakes sleepers in the order in which they are due, each at its time', async () => {
    const before = clock.now()
    const woken: string[] = []
    const sleep = async (name: string, minutes: number): Promise<void> => {
      await clock.sleep(minutes * MINUTE, never)
      woken.push(`${name} ${Math.round((clock.now() - before) / MINUTE)}`)
    }
    const sleeps = [sleep('c', 30), sleep('a', 10), sleep('b', 20)]
    await clock[move]('1h')
    await Promise.all(sleeps)
    expect(woken).toEqual(['a 10', 'b 20', 'c 30'])
  })

  it('wakes a sleep that starts during the advance in the right order', async () => {
    const woken: string[] = []
    const chain = async (): Promise<void> => {
      for (const step of [1, 2, 3]) {
        await clock.sleep(10 * MINUTE, never)
        woken.push(`chain ${step}`)
      }
    }
    const chained = chain()
    const late = clock.sleep(25 * MINUTE, never).then(() => woken.push('late'))
    await clock[move]('30m')
    await Promise.all([chained, late])
    expect(woken).toEqual(['chain 1', 'chain 2', 'late', 'chain 3'])
  })

  it('waits for running work before it moves on', async () => {
    const done: string[] = []
    const work = async (): Promise<void> => {
      await clock.sleep(MINUTE, never)
      await activity.run('work', async () => {
        for (let turns = 0; turns < 50; turns += 1) await turn()
        done.push('work')
      })
    }
    const working = work()
    const later = clock.sleep(2 * MINUTE, never).then(() => done.push('later'))
    await clock[move]('5m')
    await Promise.all([working, later])
    expect(done).toEqual(['work', 'later'])
  })

  it('does not stop at idle sleeps, and wakes them at the end', async () => {
    let polls = 0
    const stop = new AbortController()
    const poll = async (): Promise<void> => {
      while (!stop.signal.aborted) {
        await clock.sleep(1000, stop.signal, { idle: true })
        polls += 1
      }
    }
    const polling = poll()
    await clock[move]('7d')
    expect(polls).toBe(1)
    stop.abort()
    await polling
  })

  it('stops where a timer of another thread is due', async () => {
    const due = clock.now() + 10 * MINUTE
    const jumps: number[] = []
    activity.addProbe(async () => (clock.now() < due ? due : undefined))
    clock.onJump(() => jumps.push(clock.now()))
    await clock[move]('1h')
    expect(jumps).toHaveLength(2)
    expect(jumps[0]).toBeGreaterThanOrEqual(due)
    expect(jumps[0]).toBeLessThan(due + MINUTE)
  })

  it('adds up concurrent calls', async () => {
    const before = clock.now()
    await Promise.all([clock[move]('1h'), clock[move]('1h')])
    expect(clock.now() - before).toBeGreaterThanOrEqual(120 * MINUTE)
  })

  it('names a loop of consumers as a possible cause if the cloud stays busy', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    onTestFinished(() => void vi.useRealTimers())
    activity.begin('sqs:ReceiveMessage')
    const refused = expect(clock[move]('1h')).rejects.toThrow(
      /Still busy: sqs:ReceiveMessage\. Your consumers may be in a loop/,
    )
    await vi.advanceTimersByTimeAsync(MINUTE)
    await refused
  })

  it.each([-1, 'soon', Number.NaN, '-3m'])('refuses %s', (duration) => {
    expect(() => clock[move](duration)).toThrow(/Expected `duration` to be milliseconds or text such as/)
  })
})

describe('VirtualClock.sleep', () => {
  it('also ends in real time, without an advance', async () => {
    const before = clock.now()
    await clock.sleep(5, never)
    expect(clock.now() - before).toBeGreaterThanOrEqual(5)
  })

  it('ends when its signal aborts, or has already aborted', async () => {
    const abort = new AbortController()
    const asleep = clock.sleep(60 * MINUTE, abort.signal)
    abort.abort()
    await asleep
    await clock.sleep(60 * MINUTE, abort.signal)
  })

  // Node fires a longer timer after 1 ms, so the clock would set a new one a thousand times a second.
  it("can be longer than Node's maximum timer delay", async () => {
    const timers = vi.spyOn(globalThis, 'setTimeout')
    onTestFinished(() => timers.mockRestore())
    const woken = vi.fn()
    void clock.sleep(40 * 24 * 60 * MINUTE, never).then(woken)
    expect(timers.mock.calls.map(([, delay]) => delay)).toEqual([2 ** 31 - 1])
    await clock.advance('39d')
    expect(woken).not.toHaveBeenCalled()
    await clock.advance('1d')
    expect(woken).toHaveBeenCalled()
  })
})

it.each(['advance', 'skip', 'jump'] as const)('%s moves by at most 1,000 years', async (move) => {
  expect(() => clock[move]('1001y')).toThrow(/`duration` to be at most 1,000 years, got .*1001y/)
  await clock[move]('1000y')
  expect((clock.now() - Date.now()) / (24 * 60 * MINUTE)).toBeCloseTo(365_250, 0)
})
