import { expect, it } from 'vitest'
import { inHistoryOrder, positionIn, restartsIn } from '../../../../commands/shared/events/places.js'

/** `2.1@5` is event 1 of version 2, created at second 5. `-@5` has no version. */
function parse(events: string) {
  return events.split(' ').map((eventId) => {
    const [place = '', second] = eventId.split('@')
    const [aggregateVersion, eventIndex] = place.split('.').map(Number)
    const occurredAt = new Date(Number(second) * 1_000).toISOString()
    return { eventId, occurredAt, position: positionIn({ aggregateVersion, eventIndex }) }
  })
}

function sorted(events: string): string {
  return inHistoryOrder(parse(events).reverse())
    .map(({ eventId }) => eventId)
    .join(' ')
}

it.each([
  ["by version and index, although the writers' clocks differ", '1@2 2@3 2.1@1 10@0'],
  ['by version, although a writer was a minute late', '1@60 2@0 3@61'],
  ['around an event without a version', '1@3 -@2 2@1'],
  ['of a recreated aggregate after the old ones, if a version repeats', '1@0 2@1 1@2 2@3 3@4'],
  ['of a recreated aggregate after old ones whose start has expired', '4@0 5@1 1@100 2@101'],
  ['of a recreated aggregate after old ones that ended ten seconds before', '3@0 1@10 2@11'],
  ['of a recreated aggregate after a long history that has only just ended', '40@0 41@1 1@2 2@3'],
])('sorts events %s', (_, events) => {
  expect(sorted(events)).toBe(events)
})

it.each([
  ['a late first version', '2@0 1@60 3@61', []],
  ['two late versions', '2@0 3@1 1@60 5@61 4@120 6@121', []],
  ['a new life that has not reached the earlier one yet', '4@0 5@1 1@60 2@61 3@62', ['1@60']],
  ['a new life that has passed the earlier one', '2@0 1@60 2@61 3@62', ['1@60']],
])('finds the restarts in a history with %s', (_, events, firsts) => {
  expect(restartsIn(parse(events)).firsts.map(({ eventId }) => eventId)).toEqual(firsts)
})
