import { expect, it } from 'vitest'
import type { SelectedRow } from '../../../lib/cli/rows/row-summary.js'
import { eventLine, Journeys } from '../../../local/console/watch/journeys.js'
import { UnreceivedEvents } from '../../../local/console/watch/lane-counts.js'
import { OpenRows } from '../../../local/console/watch/watched-rows.js'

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
