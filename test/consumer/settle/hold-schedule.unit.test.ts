import { expect, it } from 'vitest'
import { copyValidity, holdWait } from '../../../lib/consumer/settle/hold-schedule.js'
import { DAY } from '../set-up.js'

const SCHEDULE = { deadlineSeconds: 91 * 60, retrySeconds: 10 }
const limits = { maxReceiveCount: 551, retentionSeconds: 14 * DAY }

const receipt = (attempt: number, age: number) => ({
  attempt,
  firstReceivedAt: 0,
  secondsSinceFirstReceive: age,
  secondsSinceSent: age,
})

/** Simulates a message's waits until it is given up. Its aggregate advances every second until `movesUntil`. */
function simulateWaits(movesUntil: number, queue = limits, hasRetry = false) {
  const waits: number[] = []
  for (let age = 0; ; ) {
    const secondsSinceMove = Math.max(1, age - movesUntil)
    const waiting = { receipt: receipt(waits.length + 1, age), secondsSinceMove, limits: queue, hasRetry }
    const wait = holdWait(SCHEDULE, waiting)
    if (wait === undefined || age > queue.retentionSeconds) return { age, waits, receives: waits.length + 1 }
    waits.push(wait)
    age += wait
  }
}

it('a held event is checked every `retryAfter` until the deadline if its aggregate does not advance', () => {
  const { age, waits } = simulateWaits(Number.NEGATIVE_INFINITY)
  expect(new Set(waits)).toEqual(new Set([10]))
  expect(age).toBe(SCHEDULE.deadlineSeconds)
})

it("the deadline counts from the aggregate's last advance", () => {
  const { age } = simulateWaits(DAY)
  expect(age).toBeGreaterThanOrEqual(DAY + SCHEDULE.deadlineSeconds)
  expect(age).toBeLessThan(1.02 * (DAY + SCHEDULE.deadlineSeconds))
})

it.each([
  [limits, false],
  [limits, true],
  [{ maxReceiveCount: 551, retentionSeconds: DAY }, false],
  [{ maxReceiveCount: 95, retentionSeconds: 4 * DAY }, false],
])(
  'a held event waits for an advancing aggregate for most of the retention, but gives up before SQS does: %j, with retry: %s',
  (queue, hasRetry) => {
    const { age, receives } = simulateWaits(Number.POSITIVE_INFINITY, queue, hasRetry)
    expect(receives).toBeLessThanOrEqual(queue.maxReceiveCount)
    expect(age).toBeGreaterThanOrEqual(0.89 * queue.retentionSeconds)
    expect(age).toBeLessThan(queue.retentionSeconds)
  },
)

it('a copy expires when its message reappears, if that receive makes it a dead letter', () => {
  const waiting = { receipt: receipt(551, 60), secondsSinceMove: 1, limits, hasRetry: false }
  expect(copyValidity(SCHEDULE, waiting, 10, 0).atMost).toBe(10_000)
})
