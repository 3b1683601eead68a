import { expect, it } from 'vitest'
import { CannotRun } from '../../../accept/check.js'
import { CONSUMER_BATCH, judgeBatches } from '../../../accept/checks/batch.js'
import type { BatchReport } from '../../../accept/probe/protocol.js'

const EXACT = { sum: 125_751, events: 501 }

/** An invocation of two seconds, whose transactions take 2 ms for each event. */
function report(size: number, ...transactions: readonly number[]): BatchReport {
  const commits = transactions.map((events) => ({ events, milliseconds: 2 * events }))
  return { size, finished: [], commits, startedAt: 1_000, endedAt: 3_000 }
}

it('consumer-batch reports the sizes, the rate, and the time of a full transaction', () => {
  expect(judgeBatches(EXACT, [report(50, 50), report(30, 25, 5), report(9, 9)])).toEqual({
    actual: CONSUMER_BATCH.expected,
    detail:
      'Batches: 3, of 9 to 50 messages (median 30). Transactions: 4, of 5 to 50 events (median 9). ' +
      'Rate: 250 events a second. Full transactions: 1, of 100 to 100 ms (median 100).',
  })
})

it('consumer-batch reports no time and no rate that it could not measure', () => {
  const { detail } = judgeBatches(EXACT, [{ ...report(49, 49), endedAt: 1_000 }])
  expect(detail).toMatch(/Rate: not measured.*Full transactions: none/)
})

it.each([
  ['the sum is wrong', { ...EXACT, sum: 125_750 }, report(50, 50)],
  ['a lost event and two repeated ones cancel out in the sum', { ...EXACT, events: 502 }, report(50, 50)],
  ['the sum is wrong and the batches are small', { ...EXACT, sum: 1 }, report(10, 10)],
  ['each event had its own transaction', EXACT, report(50, 1, 1)],
])('consumer-batch fails if %s', (_, total, only) => {
  expect(judgeBatches(total, [only]).actual).not.toBe(CONSUMER_BATCH.expected)
})

it('consumer-batch does not pass if no batch needed the batching window', () => {
  expect(() => judgeBatches(EXACT, [report(10, 10)])).toThrow(CannotRun)
})
