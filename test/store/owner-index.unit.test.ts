import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, QueryCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { beforeEach, describe, expect, it } from 'vitest'
import { OwnerIndex } from '../../lib/store/owner-index.js'

// On AWS, a Scan or a Query can return a short or empty page. The local engines never do, so these tests use a mock.
// https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/Scan.html#Scan.Pagination
const client = DynamoDBDocumentClient.from(new DynamoDBClient({ region: 'eu-west-1' }))
const dynamodb = mockClient(client)
const index = new OwnerIndex(client, {
  tableName: 'shop-table',
  keys: { partitionKey: 'pk', sortKey: 'sk' },
  ttlAttribute: 'expiresAt',
})
const neverTimeUp = (): boolean => false
const row = (sk: string): Record<string, string> => ({
  pk: 'OUTBOX#Thing#a',
  sk,
  obShard: 'R#eu-west-1#11',
  obDue: 'then',
})

beforeEach(() => dynamodb.reset())

/** Mocks a Scan that returns these pages. */
function mockPages(...contents: readonly (readonly string[])[]): void {
  contents.forEach((rows, place) => {
    const isLast = place === contents.length - 1
    dynamodb
      .on(ScanCommand, { ExclusiveStartKey: place === 0 ? undefined : { sk: `page ${place}` } })
      .resolves({ Items: rows.map(row), LastEvaluatedKey: isLast ? undefined : { sk: `page ${place + 1}` } })
  })
}

const ids = (entries: Awaited<ReturnType<OwnerIndex['all']>>): unknown => entries?.map(({ key }) => key.sort)

describe('OwnerIndex.page', () => {
  const request = { shard: 'R#eu-west-1#11', limit: 1 }

  it('continues after empty pages, and stops at the first page with rows', async () => {
    dynamodb
      .on(QueryCommand)
      .resolvesOnce({ Items: [], LastEvaluatedKey: { sk: '2' } })
      .resolvesOnce({ Items: [], LastEvaluatedKey: { sk: '3' } })
      .resolvesOnce({ Items: [row('a')], LastEvaluatedKey: { sk: 'a' } })
    const { entries, next } = await index.page({ ...request, after: { sk: '1' } })
    expect([ids(entries), next]).toEqual([['a'], { sk: 'a' }])
    const starts = dynamodb.commandCalls(QueryCommand).map(({ args }) => args[0].input.ExclusiveStartKey)
    expect(starts).toEqual([{ sk: '1' }, { sk: '2' }, { sk: '3' }])
  })

  it('returns no rows only at the end of the partition', async () => {
    dynamodb
      .on(QueryCommand)
      .resolvesOnce({ Items: [], LastEvaluatedKey: { sk: '1' } })
      .resolvesOnce({ Items: [] })
    expect(await index.page(request)).toEqual({ entries: [] })
  })
})

describe('OwnerIndex.all', () => {
  it('collects rows from several pages, including empty ones', async () => {
    mockPages(['a'], [], ['b', 'c'])
    expect(ids(await index.all(3, neverTimeUp))).toEqual(['a', 'b', 'c'])
    expect(dynamodb.commandCalls(ScanCommand).map(({ args }) => args[0].input.Limit)).toEqual([4, 3, 3])
  })

  it('gives up after four pages', async () => {
    mockPages(['a'], [], [], [], ['b'])
    expect(await index.all(3, neverTimeUp)).toBeUndefined()
    expect(dynamodb.commandCalls(ScanCommand)).toHaveLength(4)
  })

  it('returns undefined if the last page has more rows than the limit', async () => {
    mockPages(['a', 'b', 'c', 'd'])
    expect(await index.all(3, neverTimeUp)).toBeUndefined()
  })

  it('returns undefined if time runs out before the last page', async () => {
    mockPages(['a'], ['b'])
    let checks = 0
    const isTimeUp = (): boolean => {
      checks += 1
      return checks > 1
    }
    expect(await index.all(3, isTimeUp)).toBeUndefined()
  })
})
