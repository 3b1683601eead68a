import type { AttributeValue } from '@aws-sdk/client-dynamodb'
import { unmarshall } from '@aws-sdk/util-dynamodb'
import type { DynamoDBRecord } from 'aws-lambda'
import { describe, expect, it } from 'vitest'
import { readRecord } from '../../lib/relay/triage.js'
import { NO_FAILURES, setUpRelay } from '../support/delivery/relay.js'
import { type Image, idOf, outboxItem, streamRecord } from '../support/delivery/rows.js'

const KEYS = { partitionKey: 'pk', sortKey: 'sk' }

const FOREIGN: Image = {
  status: { N: '1' },
  time: { B: Buffer.from('x').toString('base64') as never },
  source: { L: [{ S: 'x' }, { M: { y: { NULL: true } } }] },
  names: { SS: ['a', 'b'] },
  numbers: { NS: ['1', '2'] },
  binaries: { BS: ['eA=='] },
  on: { BOOL: true },
  nothing: { NULL: true },
  map: { M: { deep: { L: [] } } },
}

describe('Relay', () => {
  it('publishes a batch, marks its rows and reports no failure', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'b1'])
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(setup.sent()).toEqual(['a1', 'b1'])
    expect([setup.state('a1'), setup.state('b1')]).toEqual(['PUBLISHED', 'PUBLISHED'])
    expect(setup.row('a1')).toMatchObject({
      obPublishedAt: '2026-03-01T12:00:00.010Z',
      // The TTL is in epoch seconds, and is rounded up.
      expiresAt: Date.parse('2026-03-01T12:00:01Z') / 1_000 + 7 * 24 * 3_600,
      obDue: setup.row('a1')['obDue'],
    })
    expect(setup.sink.counts).toEqual({ EventsPublished: 2 })
    expect(setup.sink.durations).toEqual({ PublishLatency: [1_010, 1_010] })
    expect(setup.sink.lines).toEqual([])
  })

  it('reports no failure for an empty batch', async () => {
    expect(await setUpRelay().handle([])).toEqual(NO_FAILURES)
  })

  it('skips and logs records that are not inserts of outbox rows', async () => {
    const setup = setUpRelay()
    const good = setup.write(['a1', 'b1'])
    const row = { pk: 'OUTBOX#thing#z', sk: 'z1', ...outboxItem('z', 'z1') }
    const withoutImage: DynamoDBRecord = { eventName: 'INSERT', dynamodb: { SequenceNumber: '1' } }
    const others = [
      streamRecord(row, '11', 'REMOVE'),
      streamRecord(row, '12', 'MODIFY'),
      withoutImage,
      { eventName: 'INSERT' } as DynamoDBRecord,
      streamRecord({ pk: 'ORDER#1', sk: 'v', name: 'foreign' }, '13'),
      streamRecord({ ...row, pk: 7 }, '14'),
      streamRecord({ ...row, sk: undefined }, '15'),
      streamRecord({ ...row, obShard: 5 }, '16'),
      streamRecord({ ...row, obDue: null }, '17'),
    ]
    expect(await setup.handle([...others.slice(0, 4), ...good, ...others.slice(4)])).toEqual(NO_FAILURES)
    expect(setup.sent()).toEqual(['a1', 'b1'])
    expect(setup.sink.counts).toEqual({ EventsPublished: 2, RecordsUnreadable: others.length })
    expect(setup.sink.lines.map(({ level }) => level)).toEqual(others.map(() => 'error'))
    expect(setup.sink.lines[0]).toMatchObject({ sequenceNumber: '11' })
  })

  it('reads only the key, shard and fence from a record, and ignores other attributes', async () => {
    const setup = setUpRelay()
    const [record] = setup.write(['a1'])
    const image = record?.dynamodb?.NewImage
    if (record?.dynamodb === undefined || image === undefined) throw new TypeError('a record with an image')
    record.dynamodb.NewImage = { ...FOREIGN, ...image }
    expect(await setup.handle([record])).toEqual(NO_FAILURES)
    expect(setup.destination.accepted.map(idOf)).toEqual(['a1'])
    expect(Object.keys(readRecord(record, KEYS)?.raw ?? {})).toEqual(['obShard', 'obDue'])
  })

  it.each(Object.entries(FOREIGN))(
    'makes a row a dead letter, without crashing, if its detail is the attribute `%s`',
    async (_, value) => {
      const setup = setUpRelay()
      const { obDetail } = unmarshall({ obDetail: value } as Record<string, AttributeValue>)
      const records = [...setup.write(['a1'], { obDetail }), ...setup.write(['b1'])]
      expect(await setup.handle(records)).toEqual(NO_FAILURES)
      expect([setup.state('a1'), setup.state('b1')]).toEqual(['DEAD/operator', 'PUBLISHED'])
    },
  )

  it('sends a row once, and reads it once, if it was deleted and written again', async () => {
    const setup = setUpRelay()
    const [first] = setup.write(['a1'], { obDue: '2026-03-01T11:00:00.000Z#1' })
    const [second, other] = setup.write(['a1', 'b1'], { obDue: '2026-03-01T11:30:00.000Z#2' })
    expect(await setup.handle([first, second, other].flatMap((record) => record ?? []))).toEqual(NO_FAILURES)
    expect(setup.sent()).toEqual(['a1', 'b1'])
    expect(setup.store.lookedUp.map((keys) => keys.length)).toEqual([2])
    expect(setup.sink.counts).toEqual({ EventsPublished: 2, RowsVanished: 1 })
  })
})

describe('readRecord', () => {
  it('takes the event ID from the partition key in a table without a sort key', () => {
    const item = { pk: 'OUTBOX#thing#a#b#e1', ...outboxItem('a#b', 'e1') }
    expect(readRecord(streamRecord(item, '1'), { partitionKey: 'pk' })).toMatchObject({
      key: { partition: 'OUTBOX#thing#a#b#e1', sort: undefined },
      identity: { aggregateType: 'thing', aggregateId: 'a#b', eventId: 'e1' },
    })
  })
})
