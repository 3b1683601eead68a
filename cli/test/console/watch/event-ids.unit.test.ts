import { expect, it } from 'vitest'
import { EventIds } from '../../../console/watch/event-ids.js'

const SECOND = Date.parse('2026-01-31T12:00:00Z') / 1_000

/** Commits bare events that have the same content. */
function setUp(detail: string, ...eventIds: readonly string[]) {
  const ids = new EventIds()
  const row = { obSource: 'shop', obType: 'Ping', obTime: '2026-01-31T12:00:00.250Z', obDetail: detail }
  const item = Object.fromEntries(Object.entries(row).map(([name, S]) => [name, { S }]))
  for (const eventId of eventIds) ids.committed(eventId, item)
  const arrive = (id: string, changes = {}) => {
    const envelope = { id, source: 'shop', 'detail-type': 'Ping', time: '2026-01-31T12:00:00Z', ...changes }
    return ids.arrived({ busName: 'Bus', envelope, detailText: detail })
  }
  return { ids, arrive, entry: { Source: 'shop', DetailType: 'Ping', Time: SECOND + 0.25, Detail: detail } }
}

it('gives each of several bare events with the same content its own arrival', () => {
  const { ids, arrive, entry } = setUp('{}', 'a', 'a', 'b')
  expect(arrive('first')).toBe('a')
  expect(ids.ofEntry(entry)).toEqual(['b', 'a'])
  expect(arrive('second')).toBe('b')
  expect([ids.inMessage('{"id":"first"}'), ids.inConsumerLog('second')]).toEqual(['a', 'b'])
})

it.each([{ source: 'other' }, { 'detail-type': 'Pong' }, { time: '2026-01-31T12:00:01Z' }])(
  'does not take an event with %j for the bare one',
  (changes) => {
    expect(setUp('{}', 'a').arrive('foreign', changes)).toBeUndefined()
  },
)

it("is not misled by an `eventId` in a bare event's data", () => {
  const detail = '{"metadata":{"eventId":"theirs"}}'
  const { ids, arrive, entry } = setUp(detail, 'ours')
  expect([...ids.ofEntry(entry), arrive('id'), ids.inMessage(`{"id":"id","detail":${detail}}`)]).toEqual(
    Array(3).fill('ours'),
  )
})
