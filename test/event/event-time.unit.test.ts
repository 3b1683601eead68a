import { uuidv7obj } from 'uuidv7'
import { describe, expect, it } from 'vitest'
import { eventTime } from '../../lib/event/event-time.js'

describe('eventTime', () => {
  it('returns the time at which a UUIDv7 was created', () => {
    const before = Date.now()
    expect(eventTime(uuidv7obj().toString())).toBeGreaterThanOrEqual(before)
    expect(eventTime('017f22e2-79b0-7cc3-98c4-dc0c0c07398f')).toBe(Date.parse('2022-02-22T19:22:22.000Z'))
  })

  it.each(['', 'a1', '017f22e2-79b0-4cc3-98c4-dc0c0c07398f'])(
    'returns undefined for %j, which is not a UUIDv7',
    (id) => {
      expect(eventTime(id)).toBeUndefined()
    },
  )
})
