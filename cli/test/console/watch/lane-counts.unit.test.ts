import { expect, it } from 'vitest'
import { UnreceivedEvents } from '../../../console/watch/lane-counts.js'

it('UnreceivedEvents.takeOldest returns events oldest first, and skips those that were received', () => {
  const unreceived = new UnreceivedEvents()
  unreceived.taken('early')
  for (const eventId of ['early', 'one', 'two', 'three']) unreceived.put(eventId)
  unreceived.taken('one')
  expect([unreceived.takeOldest(), unreceived.takeOldest(), unreceived.takeOldest()]).toEqual([
    'two',
    'three',
    undefined,
  ])
})
