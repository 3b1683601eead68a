import { SendMessageCommand } from '@aws-sdk/client-sqs'
import { marshall } from '@aws-sdk/util-dynamodb'
import type { DynamoDBRecord } from 'aws-lambda'
import { describe, expect, it } from 'vitest'
import { OWNER } from '../../lib/store/layout.js'
import type { Image } from '../support/delivery/rows.js'
import { outboxItem } from '../support/delivery/rows.js'
import { ACCEPTED, each, MALFORMED, REFUSED } from '../support/delivery/scripted-destination.js'
import { NO_FAILURES, setUpRelay } from './set-up.js'

/** Changes attributes in the record of a real row. Anyone who can invoke the function could send such a record. */
function forge(record: DynamoDBRecord | undefined, image: Readonly<Record<string, unknown>>): DynamoDBRecord {
  const forged = marshall(image) as Image
  return {
    ...record,
    dynamodb: { ...record?.dynamodb, NewImage: { ...record?.dynamodb?.NewImage, ...forged } },
  }
}

const FORGED = {
  obDetail: '{"metadata":{"eventId":"a1"},"data":{"of":"a forger"}}',
  obType: 'Forged',
  obSource: 'forger',
  obTime: '2026-01-01T00:00:00.000Z',
}

describe('Relay, with a forged record', () => {
  it('sends the event from the table, not from the record', async () => {
    const setup = setUpRelay()
    const [record] = setup.write(['a1'])
    const { obSource: source, obType: type, obDetail: detail, obTime: time } = setup.row('a1')
    expect(await setup.handle([forge(record, FORGED)])).toEqual(NO_FAILURES)
    expect(setup.destination.accepted).toEqual([
      { id: 'a1', aggregate: 'thing#a', source, type, detail, time },
    ])
    expect(setup.state('a1')).toBe('PUBLISHED')
  })

  it.each([
    ['invalid JSON', { obDetail: 'broken' }],
    ['an empty source', { obSource: '' }],
    ['a type that is too long', { obType: 'x'.repeat(1_000) }],
    ['an invalid time', { obTime: 'yesterday' }],
  ])('still publishes the row if the record has %s', async (_, image) => {
    const setup = setUpRelay()
    const [record] = setup.write(['a1'])
    expect(await setup.handle([forge(record, image)])).toEqual(NO_FAILURES)
    expect(setup.state('a1')).toBe('PUBLISHED')
    expect(setup.sink.counts).toEqual({ EventsPublished: 1 })
  })

  it('ignores the failure counts in the record', async () => {
    const setup = setUpRelay()
    const [record, other] = setup.write(['a1', 'b1'])
    setup.answer = each(({ detail }) => (detail.includes('a1') ? REFUSED : ACCEPTED))
    const image = { obAttempts: 50, obFailedAt: '2020-01-01T00:00:00.000Z', obDeaths: 7 }
    await setup.handle([forge(record, image), other].flatMap((one) => one ?? []))
    expect(setup.row('a1')).toMatchObject({ obStatus: 'PENDING', obAttempts: 1 })
    expect(setup.row('a1')['obFailedAt']).not.toBe(image.obFailedAt)
  })

  it.each(['P#eu-west-1#99', 'P#us-east-1#00'])(
    'hands the row over to its real shard and Region if the record says %s',
    async (obShard) => {
      const setup = setUpRelay()
      const [record, other] = setup.write(['a1', 'b1'])
      const shard = String(setup.row('a1')['obShard']).slice(1)
      setup.answer = each(({ detail }) => (detail.includes('a1') ? REFUSED : ACCEPTED))
      const forged = forge(record, { obShard })
      await setup.handle([forged, other].flatMap((one) => one ?? []))
      expect(setup.row('a1')['obShard']).toBe(`${OWNER.retry}${shard}`)
    },
  )

  it('builds the dead-letter notice from the table, not from the record', async () => {
    const setup = setUpRelay({ script: { answer: each(() => MALFORMED) } })
    const [record] = setup.write(['a1'])
    await setup.handle([forge(record, FORGED)])
    expect(setup.state('a1')).toBe('DEAD/operator')
    const [notice] = setup.sqs.commandCalls(SendMessageCommand)
    expect(notice?.args[0].input.MessageBody).toContain('ThingHappened')
    expect(JSON.stringify([notice?.args[0].input, setup.sink.lines])).not.toMatch(/forge/i)
  })

  it.each([
    ['another fence', { obDue: '2026-03-01T11:00:00.000Z#forged' }],
    ['a key that matches no row', { sk: 'a9' }],
  ])('sends and writes nothing if the record has %s', async (_, image) => {
    const setup = setUpRelay()
    const [record] = setup.write(['a1'])
    const before = { ...setup.row('a1') }
    expect(await setup.handle([forge(record, image)])).toEqual(NO_FAILURES)
    expect(setup.row('a1')).toEqual(before)
    expect([setup.sent(), setup.store.applied]).toEqual([[], []])
  })
})

const withImage = (record: DynamoDBRecord | undefined, image: Record<string, unknown>): DynamoDBRecord => ({
  ...record,
  dynamodb: { ...record?.dynamodb, NewImage: { ...record?.dynamodb?.NewImage, ...image } as never },
})

describe('Relay, with an invalid stream record', () => {
  it.each<[string, Record<string, unknown>]>([
    ['a null fence', { obDue: { NULL: true } }],
    ['a binary shard', { obShard: { B: 'AAAA' } }],
    ['an unknown shard', { obShard: { S: 'x' } }],
    ['a numeric partition key', { pk: { N: '1' } }],
    ['a key without an aggregate', { pk: { S: 'OUTBOX#' } }],
    ['a key without an aggregate type', { pk: { S: 'OUTBOX##x' } }],
    ['a sequence that is not numeric', { obSeq: { S: 'zzz' } }],
    ['a sequence that is not a string', { obSeq: { N: '1e125' } }],
  ])('still publishes the other event if a record has %s', async (_, image) => {
    const setup = setUpRelay()
    const [bad, good] = setup.write(['a1', 'b1'])
    const { batchItemFailures } = await setup.handle([withImage(bad, image), good as DynamoDBRecord])
    expect(batchItemFailures).toEqual([])
    expect(setup.state('b1')).toBe('PUBLISHED')
  })
})

describe('Relay, with an invalid row', () => {
  it.each<[string, Record<string, unknown>]>([
    ['attempts as text', { obAttempts: 'many' }],
    ['a negative count', { obDeaths: -1 }],
    ['a huge number', { obDeaths: 1e125 }],
    ['a null fence', { obDue: null }],
    ['a numeric shard', { obShard: 7 }],
    ['a list as its status', { obStatus: ['PENDING'] }],
    ['a binary detail', { obDetail: new Uint8Array(3) }],
    ['a map as its detail', { obDetail: {} }],
    ['an impossible time', { obTime: '2026-02-31T25:00:00Z' }],
    ['a time in the year 9999', { obTime: '9999-12-31T23:59:60.999999999Z' }],
    ['a source that is reserved for AWS', { obSource: 'aws.s3' }],
    ['a huge trace header', { obTrace: 'Root=1-'.repeat(5000) }],
    ['an error text with newlines', { obError: '\n\u2028'.repeat(1000) }],
  ])('still publishes the other event if a row has %s', async (_, item) => {
    const setup = setUpRelay()
    const records = setup.write(['a1', 'b1'])
    Object.assign(setup.row('a1'), item)
    const { batchItemFailures } = await setup.handle(records)
    expect(batchItemFailures).toEqual([])
    expect(setup.state('b1')).toBe('PUBLISHED')
  })
})

describe('Relay, with a row that was edited so that it cannot be delivered', () => {
  it.each([
    ['no status', { obStatus: undefined }],
    ['an unknown status', { obStatus: 'pending' }],
    ['an unknown owner', { obShard: 'X#eu-west-1#01' }],
    ['no shard', { obShard: undefined }],
    ['an unknown shard in another Region', { obShard: 'R#us-east-1#32' }],
    ['an unknown owner in another Region', { obShard: 'X#us-east-1#01' }],
    ['an unknown status in another Region', { obShard: 'R#us-east-1#05', obStatus: 'pending' }],
    ['a valid shard in another Region', { obShard: 'R#us-east-1#05' }],
  ])('reports a row with %s in a metric or log line', async (_, edit) => {
    const setup = setUpRelay()
    const records = setup.write(['a1'])
    const row = setup.row('a1')
    Object.assign(row, edit)
    expect(await setup.handle(records)).toEqual(NO_FAILURES)
    expect(setup.sent()).toEqual([])
    expect([...Object.keys(setup.sink.counts), ...setup.sink.lines]).not.toEqual([])
  })
})

it("Relay finishes the batch if an earlier event's fence was edited to the latest possible date", async () => {
  const setup = setUpRelay()
  const records = setup.write(['a1', 'a2', 'b1'])
  const row = setup.row('a1')
  const obShard = String(row['obShard']).replace(OWNER.relay, OWNER.retry)
  Object.assign(row, { obShard, obDue: '+275760-09-13T00:00:00.000Z#x' })
  expect(await setup.handle(records)).toEqual(NO_FAILURES)
  expect(setup.state('b1')).toBe('PUBLISHED')
  expect(setup.state('a2')).toBe('PENDING/retry')
})

describe('Relay, with a failing event whose shard was edited', () => {
  it.each(['P', 'P#', 'P#eu-west-1', 'Pending', 'P#us-east-1#99'])(
    'hands the row over to its real shard if the shard is %s',
    async (obShard) => {
      const setup = setUpRelay()
      const records = setup.write(['a1', 'b1'])
      const shard = String(setup.row('a1')['obShard']).slice(1)
      Object.assign(setup.row('a1'), { obShard })
      setup.answer = each(({ detail }) => (detail.includes('a1') ? REFUSED : ACCEPTED))
      expect(await setup.handle(records)).toEqual(NO_FAILURES)
      expect(setup.row('a1')['obShard']).toBe(`${OWNER.retry}${shard}`)
    },
  )

  it('leaves the row alone if both the row and its record name another Region', async () => {
    const setup = setUpRelay()
    const shard = String(outboxItem('a', 'a1')['obShard'])
    const [record] = setup.write(['a1'], { obShard: shard.replace('eu-west-1', 'us-east-1') })
    setup.answer = each(() => REFUSED)
    expect(await setup.handle(record === undefined ? [] : [record])).toEqual(NO_FAILURES)
    expect(setup.row('a1')['obShard']).toBe(shard.replace('eu-west-1', 'us-east-1'))
    expect(setup.sent()).toEqual([])
  })
})
