import { expect, it } from 'vitest'
import { recordOutbox } from '../../lib/testing/index.js'
import { payment } from '../support/events.js'

it.each<[string, (number | undefined)[], string[]]>([
  ['a reminder after an event with a version', [1, undefined], ['0 of 1', '0 of 1']],
  [
    'reminders around them',
    [undefined, 1, undefined, 1, 2],
    ['0 of 2', '0 of 3', '1 of 2', '1 of 3', '2 of 3'],
  ],
  ['versions that are published out of order', [2, 1, 1], ['2 of 3', '0 of 3', '1 of 3']],
])('events with a version are numbered among themselves: %s', async (_, versions, positions) => {
  const { outbox, events } = recordOutbox()
  await outbox.transact((tx) => tx.publish(...versions.map((version) => payment('o-1', version))))
  expect(events.map(({ metadata }) => `${metadata['eventIndex']} of ${metadata['eventCount']}`)).toEqual(
    positions,
  )
})
