import { expect, it } from 'vitest'
import { positionBefore, skippedEvents } from '../../lib/cli/skip/skip.js'
import { eventOrder, missingBefore } from '../../lib/consumer/order.js'

const afterVersion1 = { version: 1, index: 0, count: 1 }

it('skips the first event of the next transaction', () => {
  expect(skippedEvents(afterVersion1, { version: 2, index: 1 })).toEqual(['event 0 of version 2'])
})

it('finds nothing to skip before the next event, or before version 0', () => {
  expect(skippedEvents(afterVersion1, { version: 2, index: 0 })).toEqual([])
  expect(skippedEvents({ ...afterVersion1, count: 3 }, { version: 1, index: 1 })).toEqual([])
  expect(skippedEvents(undefined, { version: 0, index: 0 })).toEqual([])
})

it.each([0, 1, 5])('lets the event with index %i continue', (index) => {
  const event = { version: 3, index, count: 7 }
  expect(missingBefore(positionBefore(event), event, { kind: 'here' })).toEqual([])
})

it('makes every event of a skipped transaction old, so that none reopens the gap', () => {
  const position = positionBefore({ version: 3, index: 0 })
  for (const index of [0, 1, 2]) expect(eventOrder(position, { version: 2, index, count: 3 })).toBe('old')
})
