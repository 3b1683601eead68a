import type { DynamoDBRecord } from 'aws-lambda'
import { describe, expect, it } from 'vitest'
import { setUpRelay } from '../support/delivery/relay.js'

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
