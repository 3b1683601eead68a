import { expect, it } from 'vitest'
import type { SelectedRow } from '../../../lib/cli/rows/row-summary.js'
import { eventLine, Journeys } from '../../../local/console/watch/journeys.js'
import { UnreceivedEvents } from '../../../local/console/watch/lane-counts.js'
import { OpenRows } from '../../../local/console/watch/watched-rows.js'

function row(place: number, shard: string | undefined, status = 'PENDING'): SelectedRow {
  const identity = { aggregateType: 'Order', aggregateId: String(place), eventId: `event-${place}` }
  const key = { partition: `OUTBOX#Order#${place}`, sort: identity.eventId }
  return { key, identity, status, shard, attempts: 0, writtenAt: 1_000 + place }
}

const never = () => false

it('counts rows by who must act on them, and those that are done', () => {
  const rows = new OpenRows()
  rows.set(row(1, 'P#us-east-1#01'), true)
  rows.set(row(2, 'R#us-east-1#01'), true)
  rows.set(row(3, 'S#us-east-1#01'), true)
  rows.set(row(4, 'N#us-east-1#01', 'DEAD'), true)
  rows.set(row(5, 'P#us-east-1#01'), true)
  rows.set(row(5, undefined, 'PUBLISHED'), false)
  rows.set(row(6, 'A#us-east-1#01', 'PUBLISHED'), true)
  expect(rows.counts(never)).toEqual({
    pending: 2,
    retrying: 1,
    tooOld: 0,
    scheduled: 1,
    dead: 1,
    published: 2,
    oldestPendingAt: 1_001,
  })
  rows.delete(row(1, undefined).key)
  expect(rows.counts(never)).toMatchObject({ pending: 1, published: 2, oldestPendingAt: 1_002 })
})

it('calls a row published only when it says so, whatever a person made of it', () => {
  const rows = new OpenRows()
  rows.set(row(1, 'D#us-east-1#01', 'DEAD'), true)
  const spoilt = row(1, 'nonsense', 'DONE')
  rows.set(spoilt, false)
  expect(rows.counts(never)).toMatchObject({ dead: 0, published: 0 })
  expect(eventLine(spoilt, 'outbox').status).toBe('unknown')
})

it('counts right after an outage, too, however many events waited in it', () => {
  const rows = new OpenRows()
  const places = Array.from({ length: 20_010 }, (_, place) => place)
  for (const place of places) rows.set(row(place, 'P#us-east-1#01'), true)
  expect(rows.counts(never)).toMatchObject({ pending: 20_010, published: 0 })
  for (const place of places) rows.set(row(place, undefined, 'PUBLISHED'), false)
  expect(rows.counts(never)).toMatchObject({ pending: 0, published: 20_010 })
})

it('remembers the newest 1,000 events, and of one that is tried for ever its begin and its end', () => {
  const journeys = new Journeys()
  for (let place = 0; place < 1_001; place += 1) journeys.add(`event-${place}`, place, 'Committed')
  expect(journeys.find('event-0')).toBeUndefined()
  for (let at = 0; at < 200; at += 1) journeys.add('event-1000', at, `Try ${at}`)
  const texts = journeys.find('event-1000')?.steps.map(({ text }) => text) ?? []
  expect([texts.length, texts[0], texts.at(-1)]).toEqual([60, 'Committed', 'Try 199'])
  for (let at = 0; at < 200; at += 1) journeys.add('event-1000', at, 'Refused', true)
  expect(journeys.find('event-1000')?.steps.at(-1)).toEqual({
    at: 199,
    text: 'Refused',
    isProblem: true,
    times: 200,
  })
})

it('counts steps that take turns, with the newest last', () => {
  const journeys = new Journeys()
  const add = (...texts: string[]) => {
    for (const text of texts) journeys.add('event', 1, text)
    return journeys.find('event')?.steps.map(({ text, times }) => `${text} ${times}`)
  }
  expect(add('Committed', 'Out', 'Back', 'Out')).toEqual(['Committed 1', 'Out 1', 'Back 1', 'Out 1'])
  expect(add('Back')).toEqual(['Committed 1', 'Out 2', 'Back 2'])
  expect(add('Out')).toEqual(['Committed 1', 'Back 2', 'Out 3'])
  expect(add('Sent', 'Out')).toEqual(['Committed 1', 'Back 2', 'Out 3', 'Sent 1', 'Out 1'])
})

it('says more of a step when more is known, whatever came since', () => {
  const journeys = new Journeys()
  for (const text of ['On the bus', 'Dead', 'On the bus', 'Matched']) journeys.add('event', 1, text)
  journeys.amend('event', 'On the bus', 'On the bus, sent by the relay')
  expect(journeys.find('event')?.steps.map(({ text }) => text)).toEqual([
    'On the bus',
    'Dead',
    'On the bus, sent by the relay',
    'Matched',
  ])
})

it('a message that nobody saw being taken is that of the oldest event which was not', () => {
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
