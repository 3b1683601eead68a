import { expect, it } from 'vitest'
import { unreported } from '../../../commands/verify/departures.js'

/** Newest first, as CloudWatch has them. */
const perMinute = (values: number[]) =>
  values.map((value, minute) => ({ at: minute * 60_000, value })).reverse()

it.each<[string, number[], number[], number]>([
  ['each deletion has its report', [5, 7, 1], [5, 7, 1], 0],
  ['deletions fall into the minute after their reports', [3, 5, 2], [5, 5, 0], 0],
  ['the function deletes before it reports', [4, 0], [0, 4], 0],
  ['a tenth of a busy queue is taken', [100, 100, 100], [90, 90, 90], 30],
  ['one of two messages in a minute is taken', [2], [1], 1],
  ['many failures were reported long before', [0, 0, 0, 2], [50, 0, 0, 1], 1],
])('counts the deletions without a report if %s', (_, deleted, reports, expected) => {
  expect(unreported(perMinute(deleted), perMinute(reports))).toBe(expected)
})
