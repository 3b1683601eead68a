import { expect, it } from 'vitest'
import { inHistoryOrder, positionIn } from '../../../../commands/shared/events/places.js'

/** `2.1@5` is event 1 of version 2, created at second 5. `-@5` has no version. */
function sorted(events: string): string {
  const parsed = events.split(' ').map((eventId) => {
    const [place = '', second] = eventId.split('@')
    const [aggregateVersion, eventIndex] = place.split('.').map(Number)
    const occurredAt = new Date(Number(second) * 1_000).toISOString()
    return { eventId, occurredAt, position: positionIn({ aggregateVersion, eventIndex }) }
  })
  return inHistoryOrder(parsed.reverse())
    .map(({ eventId }) => eventId)
    .join(' ')
}

it.each([
  ["by version and index, although the writers' clocks differ", '1@2 2@3 2.1@1 10@0'],
  ['around an event without a version', '1@3 -@2 2@1'],
  ['of a recreated aggregate after the old ones, if a version repeats', '1@0 2@1 1@2 2@3 3@4'],
  ['of a recreated aggregate after old ones whose start has expired', '4@0 5@1 1@100 2@101'],
  ['of a recreated aggregate after old ones that ended ten seconds before', '3@0 1@10 2@11'],
  ['of a recreated aggregate after a long history that has only just ended', '40@0 41@1 1@2 2@3'],
])('sorts events %s', (_, events) => {
  expect(sorted(events)).toBe(events)
})
