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
function simulateWaits(movesUntil: number, queue = limits) {
  const waits: number[] = []
  for (let age = 0; ;) {
    const secondsSinceMove = Math.max(1, age - movesUntil)
    const waiting = { receipt: receipt(waits.length + 1, age), secondsSinceMove, limits: queue }
    const wait = holdWait(SCHEDULE, waiting)
    if (wait === undefined || age > queue.retentionSeconds) return { age, waits, receives: waits.length + 1 }
    waits.push(wait)
    age += wait
  }
}

it('a held event is checked less and less often until the deadline if its aggregate does not advance', () => {
  const { age, waits } = simulateWaits(Number.NEGATIVE_INFINITY)
  // A wait is a tenth of the age, but at least `retryAfter`.
  expect(waits.slice(0, 13)).toEqual([...Array(11).fill(10), 11, 13])
  expect(waits).toEqual(waits.toSorted((a, b) => a - b))
  expect(age).toBeGreaterThanOrEqual(SCHEDULE.deadlineSeconds)
  expect(age).toBeLessThanOrEqual(1.1 * SCHEDULE.deadlineSeconds)
})

it("the deadline counts from the aggregate's last advance", () => {
  const { age } = simulateWaits(DAY)
  expect(age).toBeGreaterThanOrEqual(DAY + SCHEDULE.deadlineSeconds)
  expect(age).toBeLessThan(1.02 * (DAY + SCHEDULE.deadlineSeconds))
})

it.each([
  limits,
  { maxReceiveCount: 551, retentionSeconds: DAY },
  { maxReceiveCount: 95, retentionSeconds: 4 * DAY },
])(
  'a held event waits for an advancing aggregate for most of the retention, but gives up before SQS does: %j',
  (queue) => {
    const { age, receives } = simulateWaits(Number.POSITIVE_INFINITY, queue)
    expect(receives).toBeLessThanOrEqual(queue.maxReceiveCount)
    expect(age).toBeGreaterThanOrEqual(0.89 * queue.retentionSeconds)
    expect(age).toBeLessThan(queue.retentionSeconds)
  },
)

it('a copy expires when its message reappears, if that receive makes it a dead letter', () => {
  const waiting = { receipt: receipt(551, 60), secondsSinceMove: 1, limits }
  expect(copyValidity(waiting, 10, 0).atMost).toBe(10_000)
})
