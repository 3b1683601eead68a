import { describe, expect, it } from 'vitest'
import type { Owner } from '../../lib/store/layout.js'
import { OWNER } from '../../lib/store/layout.js'
import { fenceTime } from '../../lib/store/row.js'
import { idOf, keyOf } from '../support/delivery/rows.js'
import { ACCEPTED, each, REFUSED } from '../support/delivery/scripted-destination.js'
import type { RelaySetup } from './set-up.js'
import { NO_FAILURES, retryFrom, setUpRelay } from './set-up.js'

/** Changes a row after its stream record was written. */
function editRow(setup: RelaySetup, id: string, item: Readonly<Record<string, unknown>>): void {
  setup.store.put(keyOf(id), { ...setup.row(id), ...item })
}

function setOwner(setup: RelaySetup, id: string, owner: Owner, obDue: string): void {
  editRow(setup, id, { obShard: `${owner}${String(setup.row(id)['obShard']).slice(1)}`, obDue })
}

const due = (setup: RelaySetup, id: string): number => fenceTime(String(setup.row(id)['obDue']))

describe('Relay, when a row has changed since its stream record', () => {
  it.each([
    ['published', { obStatus: 'PUBLISHED', obShard: undefined }],
    ['dead and waiting for its notice', { obStatus: 'DEAD', obShard: 'N#eu-west-1#00' }],
    ['dead', { obStatus: 'DEAD', obShard: 'D#eu-west-1#00' }],
    ['owned by the sweeper', { obShard: 'R#eu-west-1#00', obDue: '2026-03-01T13:00:00.000Z#r' }],
    ['scheduled', { obShard: 'S#eu-west-1#00' }],
    ['waiting for the archive', { obStatus: 'PUBLISHED', obShard: 'A#eu-west-1#00' }],
    ['taken over by another Region', { obShard: 'R#us-east-1#00', obDue: '2026-03-01T13:00:00.000Z#r' }],
    ['taken over and scheduled', { obShard: 'S#us-gov-east-1#31' }],
    ['in another Region and has an invalid fence', { obShard: 'R#us-east-1#00', obDue: 'soon' }],
    ["owned by another Region's relay", { obShard: 'P#us-east-1#00' }],
  ])('skips a row that is %s', async (_, item) => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'b1'])
    editRow(setup, 'a1', item)
    const before = { ...setup.row('a1') }
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(setup.sent()).toEqual(['b1'])
    expect(setup.row('a1')).toEqual(before)
    expect(setup.sink.counts).toEqual({ EventsPublished: 1 })
  })

  it('skips and counts a row that was deleted', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'b1'])
    setup.store.items.delete([...setup.store.items.keys()][0] ?? '')
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(setup.sent()).toEqual(['b1'])
    expect(setup.sink.counts).toEqual({ EventsPublished: 1, RowsVanished: 1 })
    expect(setup.store.items.size).toBe(1)
  })

  it('skips and counts a row that has a different fence', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'b1'])
    editRow(setup, 'a1', { obDue: '2026-03-01T11:59:59.000Z#another' })
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(setup.sent()).toEqual(['b1'])
    expect(setup.state('a1')).toBe('PENDING/relay')
    expect(setup.sink.counts).toEqual({ EventsPublished: 1, RowsVanished: 1 })
  })

  it('does not resend published events when a batch is retried', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'b1', 'a2'])
    await setup.handle(records)
    setup.restart()
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(setup.sent()).toEqual(['a1', 'a2', 'b1'])
  })

  it('does not overwrite a claim that was made between the read and the handover', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'b1'])
    setup.answer = each((event) => {
      if (idOf(event) === 'b1') return ACCEPTED
      setOwner(setup, 'a1', OWNER.retry, '2026-03-01T12:30:00.000Z#claimed')
      return REFUSED
    })
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(setup.row('a1')['obDue']).toBe('2026-03-01T12:30:00.000Z#claimed')
    expect(setup.row('a1')['obAttempts']).toBeUndefined()
    expect(setup.sink.counts).toEqual({ EventsPublished: 1 })
  })
})

describe('Relay, when the sweeper owns an event of the same aggregate', () => {
  it('queues later events behind it instead of sending them', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'a2', 'b1', 'a3'])
    setOwner(setup, 'a1', OWNER.retry, '2026-03-01T12:10:00.000Z#r')
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(setup.sent()).toEqual(['b1'])
    expect([setup.state('a2'), setup.state('a3')]).toEqual(['PENDING/retry', 'PENDING/retry'])
    const ten = Date.parse('2026-03-01T12:10:00.000Z')
    expect([due(setup, 'a2'), due(setup, 'a3')]).toEqual([ten + 1, ten + 2])
    expect(setup.row('a2')['obAttempts']).toBeUndefined()
    expect(setup.sink.counts).toEqual({ EventsPublished: 1, EventsHandedOver: 2 })
  })

  it('queues an event behind the latest of several earlier ones', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'a2', 'a3'])
    setOwner(setup, 'a1', OWNER.retry, '2026-03-01T12:10:00.000Z#r')
    setOwner(setup, 'a2', OWNER.retry, '2026-03-01T12:05:00.000Z#r')
    await setup.handle(records)
    expect(due(setup, 'a3')).toBe(Date.parse('2026-03-01T12:10:00.001Z'))
  })

  it('also queues an event behind one that is handed over in the same batch', async () => {
    const setup = setUpRelay({ strictOrder: true })
    const records = setup.write(['a1', 'a2', 'a3', 'b1'])
    setOwner(setup, 'a2', OWNER.retry, '2026-03-01T11:00:00.000Z#r')
    setup.answer = each((event) => (idOf(event) === 'a1' ? REFUSED : ACCEPTED))
    await setup.handle(records)
    expect(setup.sent()).toEqual(['b1'])
    expect(due(setup, 'a3')).toBe(due(setup, 'a1') + 1)
  })

  it('queues an event even if the earlier one has an invalid fence', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'a2', 'b1'])
    setOwner(setup, 'a1', OWNER.retry, 'soon')
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect([setup.state('a2'), setup.sent()]).toEqual(['PENDING/retry', ['b1']])
  })

  it('sends the event if the earlier one is in another Region, because Regions share no order', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'a2'])
    editRow(setup, 'a1', { obShard: 'R#us-east-1#00', obDue: '2026-03-01T12:10:00.000Z#r' })
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(setup.sent()).toEqual(['a2'])
    expect(setup.sink.counts).toEqual({ EventsPublished: 1 })
  })

  it('sends the event if the earlier ones are dead or published', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'a2', 'a3', 'a4'])
    editRow(setup, 'a1', { obStatus: 'DEAD', obShard: 'D#eu-west-1#00' })
    editRow(setup, 'a2', { obStatus: 'DEAD', obShard: 'N#eu-west-1#00' })
    editRow(setup, 'a3', { obStatus: 'PUBLISHED', obShard: undefined })
    await setup.handle(records)
    expect(setup.sent()).toEqual(['a4'])
  })

  it("sends an event that comes before the sweeper's event", async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'a2'])
    setOwner(setup, 'a2', OWNER.retry, '2026-03-01T12:10:00.000Z#r')
    await setup.handle(records)
    expect(setup.sent()).toEqual(['a1'])
  })
})

describe('Relay, when rows cannot be read', () => {
  it('sends nothing and retries the whole batch if the read fails', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'b1'])
    setup.store.onLookUp = () => {
      throw Object.assign(new Error('no'), { name: 'ProvisionedThroughputExceededException' })
    }
    expect(await setup.handle(records)).toEqual(retryFrom(records[0]))
    expect([setup.sent(), setup.store.applied]).toEqual([[], []])
    expect(setup.sink.counts).toEqual({ Outages: 1 })
    expect(setup.sink.lines).toEqual([
      expect.objectContaining({
        level: 'error',
        errorCode: 'ProvisionedThroughputExceededException',
        records: 2,
      }),
    ])
  })

  it('retries from an unread row, and still sends other aggregates', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'b1', 'c1'])
    setup.store.onLookUp = () => [keyOf('b1')]
    expect(await setup.handle(records)).toEqual(retryFrom(records[1]))
    expect(setup.sent()).toEqual(['a1', 'c1'])
    expect(setup.state('b1')).toBe('PENDING/relay')
    expect(setup.sink.counts).toEqual({ EventsPublished: 2, Outages: 1 })
  })

  it('holds the later events of an unread row, so that they cannot overtake it', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'a2', 'a3', 'b1'])
    setup.store.onLookUp = () => [keyOf('a2')]
    expect(await setup.handle(records)).toEqual(retryFrom(records[1]))
    expect(setup.sent()).toEqual(['a1', 'b1'])
    setup.store.onLookUp = () => []
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(setup.sent()).toEqual(['a1', 'b1', 'a2', 'a3'])
  })
})

describe('Relay, when the stream shuffles the events of a transaction', () => {
  const seq = (version: number, index: number): string =>
    `${String(version).padStart(16, '0')}.${String(index).padStart(2, '0')}`

  it('sends them in sequence order', async () => {
    const setup = setUpRelay()
    const records = [
      ['a3', seq(10, 0)],
      ['b1', seq(7, 0)],
      ['a2', seq(9, 1)],
      ['a1', seq(9, 0)],
    ].flatMap(([id = '', obSeq]) => setup.write([id], { obSeq }))
    await setup.handle(records)
    expect(setup.sent().filter((id) => id.startsWith('a'))).toEqual(['a1', 'a2', 'a3'])
    expect(setup.sent()).toContain('b1')
  })

  it('sorts them around an event that has no sequence', async () => {
    const setup = setUpRelay()
    const records = [
      ...setup.write(['a3'], { obSeq: seq(3, 0) }),
      ...setup.write(['a1']),
      ...setup.write(['a2'], { obSeq: seq(2, 0) }),
      ...setup.write(['b2'], { obSeq: seq(2, 0) }),
      ...setup.write(['b1'], { obSeq: seq(1, 0) }),
    ]
    await setup.handle(records)
    expect(setup.sent()).toEqual(['a2', 'a1', 'a3', 'b1', 'b2'])
  })

  it('hands them over in sequence order', async () => {
    const setup = setUpRelay({ strictOrder: true })
    const records = [
      ...setup.write(['a2'], { obSeq: seq(2, 0) }),
      ...setup.write(['a1'], { obSeq: seq(1, 0) }),
    ]
    setup.answer = each(() => REFUSED)
    await setup.handle(records)
    expect(due(setup, 'a2')).toBe(due(setup, 'a1') + 1)
  })
})
