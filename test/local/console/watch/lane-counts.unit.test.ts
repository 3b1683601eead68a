import { expect, it } from 'vitest'
import { UnreceivedEvents } from '../../../../local/console/watch/lane-counts.js'

it('attributes an unidentified message to the oldest event that was not received yet', () => {
  const untaken = new UnreceivedEvents()
  untaken.taken('early')
  for (const eventId of ['early', 'one', 'two', 'three']) untaken.put(eventId)
  untaken.taken('one')
  expect([untaken.takeOldest(), untaken.takeOldest(), untaken.takeOldest()]).toEqual([
    'two',
    'three',
    undefined,
  ])
})
