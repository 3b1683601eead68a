import { describe, expect, it } from 'vitest'
import { milliseconds } from '../../cloud/time/clock.js'

describe('milliseconds', () => {
  it.each(['1h foo', '1h30', '14 dyas 2m', '2h 1 fortnight', '', 'soon', [1], undefined])(
    'rejects %j',
    (duration) => {
      expect(() => milliseconds(duration as never)).toThrow(
        'to be milliseconds or text such as 90s, 2h or 1d',
      )
    },
  )

  it.each([
    ['90s', 90_000],
    ['1d 12h', 129_600_000],
    ['1h30m', 5_400_000],
    ['1.5h', 5_400_000],
    ['2 Weeks 0 days', 1_209_600_000],
    ['1e3ms', 1_000],
    [5, 5],
  ])('reads %j as %i milliseconds', (duration, expected) => {
    expect(milliseconds(duration)).toBe(expected)
  })
})
