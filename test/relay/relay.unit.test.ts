import type { AttributeValue } from '@aws-sdk/client-dynamodb'
import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { unmarshall } from '@aws-sdk/util-dynamodb'
import type { DynamoDBRecord } from 'aws-lambda'
import { describe, expect, it, vi } from 'vitest'
import type { SendResult } from '../../lib/destination/event-destination.js'
import { readRecord } from '../../lib/relay/triage.js'
import { type Image, idOf, outboxItem, streamRecord } from '../support/delivery/rows.js'
import {
  ACCEPTED,
  answered,
  DENIED,
  each,
  MALFORMED,
  type Script,
  THROTTLED,
  timesOutFor,
  UNAVAILABLE,
} from '../support/delivery/scripted-destination.js'
import type { RelaySetup } from './set-up.js'
import { NO_FAILURES, retryFrom, setUpRelay } from './set-up.js'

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

describe('Relay, with a rejected event', () => {
  it('marks the row dead with its history, then sends the notice, and publishes the other events', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'a2', 'b1'])
    setup.answer = each((event) => (idOf(event) === 'a1' ? MALFORMED : ACCEPTED))
    setup.sqs.on(SendMessageCommand).callsFake(() => {
      // The row is the dead letter, so it must be written before the notice is sent.
      expect(setup.state('a1')).toBe('DEAD/notice')
      return {}
    })
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(['a1', 'a2', 'b1'].map(setup.state)).toEqual(['DEAD/operator', 'PUBLISHED', 'PUBLISHED'])
    const row = setup.row('a1')
    expect(row).toMatchObject({
      obDeaths: 1,
      obAttempts: 1,
      obFailedAt: '2026-03-01T12:00:00.010Z',
      obError: 'MalformedDetail: Detail is malformed.',
      obDetail: expect.stringContaining('a1'),
    })
    expect(row['expiresAt']).toBeUndefined()
    expect(row['obDue']).toBe(row['obDiedAt'])

    const [call] = setup.sqs.commandCalls(SendMessageCommand)
    const body: unknown = JSON.parse(String(call?.args[0].input.MessageBody))
    expect(body).toMatchObject({
      diedAt: row['obDiedAt'],
      errorCode: 'MalformedDetail',
      reason: 'MalformedDetail: Detail is malformed.',
      attempts: 1,
      row: { table: 'shop-table', partitionKey: 'OUTBOX#thing#a', sortKey: 'a1' },
      event: { eventId: 'a1', detail: { metadata: { eventId: 'a1' } } },
    })
    expect(setup.sink.counts).toEqual({ EventsPublished: 2, EventsRejected: 1 })
    expect(setup.sink.lines).toEqual([
      expect.objectContaining({ level: 'error', eventId: 'a1', errorCode: 'MalformedDetail' }),
    ])
  })

  it('leaves the notice to the sweeper if the queue is down, and does not block the stream', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'b1'], {})
    setup.answer = each((event) => (idOf(event) === 'a1' ? MALFORMED : ACCEPTED))
    setup.sqs.on(SendMessageCommand).rejects(Object.assign(new Error('down'), { name: 'ServiceUnavailable' }))
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(['a1', 'b1'].map(setup.state)).toEqual(['DEAD/notice', 'PUBLISHED'])
    expect(setup.sink.counts).toEqual({ EventsPublished: 1, EventsRejected: 1, NoticesOwed: 1 })
  })

  it('sends no notice if the row could not be marked dead', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1'])
    setup.answer = each(() => MALFORMED)
    setup.store.fail(({ transition }) => transition === 'die')
    expect(await setup.handle(records)).toEqual(retryFrom(records[0]))
    expect(setup.sqs.commandCalls(SendMessageCommand)).toEqual([])
    expect([setup.state('a1'), setup.sink.counts]).toEqual(['PENDING/relay', {}])
  })

  it('sends no notice if another worker has taken the row', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1'])
    setup.answer = each(() => {
      setup.row('a1')['obDue'] = '2026-03-01T12:30:00.000Z#claimed'
      return MALFORMED
    })
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(setup.state('a1')).toBe('PENDING/relay')
    expect(setup.sqs.commandCalls(SendMessageCommand)).toEqual([])
  })

  it('sends no second notice when the record is retried', async () => {
    const setup = setUpRelay()
    const records = setup.write(['a1'], { obDetail: 'no JSON' })
    await setup.handle(records)
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(setup.row('a1')['obDeaths']).toBe(1)
    expect(setup.sqs.commandCalls(SendMessageCommand)).toHaveLength(1)
    expect(setup.destination.calls).toEqual([])
  })
})

const AGGREGATES = [...'abcdefghijklmnopqrst']
/** 600 events: 30 of each aggregate, taking turns. */
const IDS = Array.from({ length: 30 }, (_, number) => AGGREGATES.map((name) => `${name}${number}`)).flat()
const ofAggregate = (ids: string[], name: string) => ids.filter((id) => id.startsWith(name))

describe('Relay, with a large batch', () => {
  it('sends each event once, with each aggregate in order', async () => {
    const setup = setUpRelay()
    expect(await setup.handle(setup.write(IDS))).toEqual(NO_FAILURES)
    for (const name of AGGREGATES) expect(ofAggregate(setup.sent(), name)).toEqual(ofAggregate(IDS, name))
  })

  it('marks rows while it sends, so that a crash repeats only some events', async () => {
    const setup = setUpRelay()
    let mostUnmarked = 0
    setup.answer = (events, tries) => {
      const unmarked = setup.sent().filter((id) => setup.state(id) !== 'PUBLISHED')
      mostUnmarked = Math.max(mostUnmarked, unmarked.length + events.length)
      return each(() => ACCEPTED)(events, tries)
    }
    await setup.handle(setup.write(IDS))
    expect(mostUnmarked).toBeLessThanOrEqual(300)
  })

  it('stops reading rows during an outage', async () => {
    const setup = setUpRelay({ script: { answer: () => UNAVAILABLE, healthCheck: () => DENIED } })
    const read = vi.spyOn(setup.store, 'read')
    const records = setup.write(IDS)
    expect(await setup.handle(records)).toEqual(retryFrom(records[0]))
    expect(read.mock.calls.flatMap(([keys]) => keys).length).toBeLessThanOrEqual(300)
  })

  it('stops reading rows while the table fails', async () => {
    const setup = setUpRelay()
    const read = vi.spyOn(setup.store, 'read').mockRejectedValue(new Error('Throttled'))
    const records = setup.write(IDS)
    expect(await setup.handle(records)).toEqual(retryFrom(records[0]))
    expect(new Set(read.mock.calls.flatMap(([keys]) => keys)).size).toBeLessThanOrEqual(300)
  })

  it.each([
    ['throttling', { answer: each((event) => (idOf(event).startsWith('e') ? THROTTLED : ACCEPTED)) }],
    // The aggregates that the relay never started have earlier records than the throttled events.
    [
      'throttling of late events',
      { answer: each((event) => (idOf(event).endsWith('29') ? THROTTLED : ACCEPTED)) },
    ],
    ['the end of the invocation', { answer: each(() => ACCEPTED), lasts: 2_000 }],
  ])('finishes from the checkpoint after it was cut short by %s', async (_, script) => {
    const setup = setUpRelay({ script })
    const records = setup.write(IDS)
    const response = await setup.handle(records)
    const firstUnsent = IDS.findIndex((id) => !setup.sent().includes(id))
    expect(response).toEqual(retryFrom(records[firstUnsent]))
    setup.answer = each(() => ACCEPTED)
    expect(await setup.handle(records.slice(firstUnsent), 900_000)).toEqual(NO_FAILURES)
    for (const name of AGGREGATES) expect(ofAggregate(setup.sent(), name)).toEqual(ofAggregate(IDS, name))
  })
})

/** Every call that contains this event fails with a server error. All other calls succeed. */
const poisoned =
  (id: string, result: SendResult = UNAVAILABLE): Script['answer'] =>
  (events) =>
    events.some((event) => idOf(event) === id) ? result : answered(events.map(() => ACCEPTED))

/** Retries from the checkpoint, as Lambda does. Returns the records that are left after `invocations`. */
async function handleWithRetries({ handle }: RelaySetup, records: DynamoDBRecord[], invocations: number) {
  let left = records
  for (let round = 0; round < invocations && left.length > 0; round += 1) {
    const [failure] = (await handle(left)).batchItemFailures
    if (failure === undefined) return []
    left = left.slice(left.findIndex(({ dynamodb }) => dynamodb?.SequenceNumber === failure.itemIdentifier))
  }
  return left
}

describe('Relay, when one event makes its whole call fail with a server error', () => {
  it('still publishes the events of other aggregates', async () => {
    const setup = setUpRelay({ script: { answer: poisoned('b1'), healthCheck: () => undefined } })
    const records = setup.write(['a1', 'b1', 'c1', 'd1'])
    const left = await handleWithRetries(setup, records, 50)
    expect(['a1', 'c1', 'd1'].map(setup.state)).toEqual(['PUBLISHED', 'PUBLISHED', 'PUBLISHED'])
    // The batch is finished, so it no longer blocks the shard.
    expect(left).toEqual([])
  })

  it('stops blocking the shard when the event is alone in its batch', async () => {
    const setup = setUpRelay({ script: { answer: poisoned('b1'), healthCheck: () => undefined } })
    const records = setup.write(['b1'])
    let answer = NO_FAILURES
    for (let round = 0; round < 50; round += 1) answer = await setup.handle(records)
    expect(answer).toEqual(NO_FAILURES)
  })

  it.each([1, 2, 4, 6, 10])(
    'finishes a batch within five invocations if %i of ten events make calls time out',
    async (count) => {
      const setup = setUpRelay()
      const all = [...'abcdefghij'].map((name) => `${name}1`)
      const bad = all.slice(0, count)
      setup.answer = timesOutFor(bad, setup.clock)
      expect(await handleWithRetries(setup, setup.write(all), 5)).toEqual([])
      // Healthy events that the relay has no time to separate from the bad ones go to the sweeper too.
      for (const id of all.slice(count)) expect(['PUBLISHED', 'PENDING/retry']).toContain(setup.state(id))
      expect(new Set(bad.map(setup.state))).toEqual(new Set(['PENDING/retry']))
    },
  )
})
