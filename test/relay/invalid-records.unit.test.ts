import type { DynamoDBRecord } from 'aws-lambda'
import { describe, expect, it } from 'vitest'
import { keyText } from '../../lib/store/row.js'
import { keyOf, setUpRelay } from '../support/delivery/relay.js'

const edit = (record: DynamoDBRecord | undefined, image: Record<string, unknown>): DynamoDBRecord => ({
  ...record,
  dynamodb: { ...record?.dynamodb, NewImage: { ...record?.dynamodb?.NewImage, ...image } as never },
})

describe('its neighbour is delivered, and nothing throws, beside a record with', () => {
  it.each<[string, Record<string, unknown>]>([
    ['a fence that is null', { obDue: { NULL: true } }],
    ['a shard in binary', { obShard: { B: 'AAAA' } }],
    ['a shard of nowhere', { obShard: { S: 'x' } }],
    ['a numeric partition key', { pk: { N: '1' } }],
    ['a key without an aggregate', { pk: { S: 'OUTBOX#' } }],
    ['a key without a type', { pk: { S: 'OUTBOX##x' } }],
    ['a sequence that is no number', { obSeq: { S: 'zzz' } }],
    ['a sequence that is no text', { obSeq: { N: '1e125' } }],
  ])('%s', async (_, image) => {
    const world = setUpRelay()
    const [bad, good] = world.write(['a1', 'b1'])
    const { batchItemFailures } = await world.handle([edit(bad, image), good as DynamoDBRecord])
    expect(batchItemFailures).toEqual([])
    expect(world.state('b1')).toBe('PUBLISHED/-')
  })
})

describe('its neighbour is delivered, and nothing throws, beside a row with', () => {
  it.each<[string, Record<string, unknown>]>([
    ['attempts as text', { obAttempts: 'many' }],
    ['a negative count', { obDeaths: -1 }],
    ['a huge number', { obDeaths: 1e125 }],
    ['a fence that is null', { obDue: null }],
    ['a shard that is a number', { obShard: 7 }],
    ['a status that is a list', { obStatus: ['PENDING'] }],
    ['a detail in binary', { obDetail: new Uint8Array(3) }],
    ['a detail as a map', { obDetail: {} }],
    ['a time that there is not', { obTime: '2026-02-31T25:00:00Z' }],
    ['a far time', { obTime: '9999-12-31T23:59:60.999999999Z' }],
    ['a source of AWS', { obSource: 'aws.s3' }],
    ['a trace of thousands', { obTrace: 'Root=1-'.repeat(5000) }],
    ['an error text with newlines', { obError: '\n\u2028'.repeat(1000) }],
  ])('%s', async (_, item) => {
    const world = setUpRelay()
    const records = world.write(['a1', 'b1'])
    Object.assign(world.store.items.get(keyText(keyOf('a1'))) ?? {}, item)
    const { batchItemFailures } = await world.handle(records)
    expect(batchItemFailures).toEqual([])
    expect(world.state('b1')).toBe('PUBLISHED/-')
  })
})
