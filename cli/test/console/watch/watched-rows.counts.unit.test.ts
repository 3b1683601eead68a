import { expect, it } from 'vitest'
import type { SelectedRow } from '../../../commands/shared/rows/row-summary.js'
import { eventLine } from '../../../console/watch/journeys.js'
import { OpenRows } from '../../../console/watch/watched-rows.js'

function row(place: number, shard: string | undefined, status = 'PENDING'): SelectedRow {
  const identity = { aggregateType: 'Order', aggregateId: String(place), eventId: `event-${place}` }
  const key = { partition: `OUTBOX#Order#${place}`, sort: identity.eventId }
  return { key, identity, status, shard, attempts: 0, writtenAt: 1_000 + place }
}

const never = () => false

it('counts open rows by their owner, and counts published rows', () => {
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

it('does not count a row with an edited status as published', () => {
  const rows = new OpenRows()
  rows.set(row(1, 'D#us-east-1#01', 'DEAD'), true)
  const damaged = row(1, 'nonsense', 'DONE')
  rows.set(damaged, false)
  expect(rows.counts(never)).toMatchObject({ dead: 0, published: 0 })
  expect(eventLine(damaged, 'outbox').status).toBe('unknown')
})

it('counts correctly after an outage with more than 20,000 waiting events', () => {
  const rows = new OpenRows()
  const places = Array.from({ length: 20_010 }, (_, place) => place)
  for (const place of places) rows.set(row(place, 'P#us-east-1#01'), true)
  expect(rows.counts(never)).toMatchObject({ pending: 20_010, published: 0 })
  for (const place of places) rows.set(row(place, undefined, 'PUBLISHED'), false)
  expect(rows.counts(never)).toMatchObject({ pending: 0, published: 20_010 })
})
