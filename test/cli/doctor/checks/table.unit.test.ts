import type { TableDescription } from '@aws-sdk/client-dynamodb'
import { describe, expect, it } from 'vitest'
import { finding, TABLE, type World } from '../set-up.js'

const [ownerIndex] = TABLE.GlobalSecondaryIndexes ?? []
const provisioned = (WriteCapacityUnits: number) => ({ ProvisionedThroughput: { WriteCapacityUnits } })
const onDemand = (MaxWriteRequestUnits: number) => ({
  ...provisioned(0),
  OnDemandThroughput: { MaxWriteRequestUnits },
})

function capacities(ofTable: object, ofIndex: object): World {
  return { table: { ...ofTable, GlobalSecondaryIndexes: [{ ...ownerIndex, ...ofIndex }] } }
}

function indexOnTtl(AttributeType: 'S' | 'N'): TableDescription {
  return {
    AttributeDefinitions: [{ AttributeName: 'expiresAt', AttributeType }],
    LocalSecondaryIndexes: [
      { IndexName: 'by-expiry', KeySchema: [{ AttributeName: 'expiresAt', KeyType: 'RANGE' }] },
    ],
  }
}

describe("the table's settings", () => {
  it.each<[string, World, string, RegExp]>([
    ['a small index', capacities(provisioned(500), provisioned(5)), 'unknown', /capacity of 5 .* 500/],
    ['a maximum on the index', capacities(onDemand(-1), onDemand(10)), 'unknown', /10 .* no limit/],
    ['an index on the TTL as a string', { table: indexOnTtl('S') }, 'problem', /`by-expiry` .* PENDING/],
    ['strong consistency', { table: { MultiRegionConsistency: 'STRONG' } }, 'problem', /transaction fails/],
  ])('are reported for %s', async (_, world, result, what) => {
    expect(await finding('table settings', world)).toMatchObject([
      { result, what: expect.stringMatching(what), mend: expect.any(String) },
    ])
  })

  it.each<[string, World]>([
    ['equal capacities', capacities(provisioned(500), provisioned(500))],
    ['on demand', capacities(onDemand(100), onDemand(-1))],
    ['an index on the TTL as a number', { table: indexOnTtl('N') }],
    ['an archive, whose rows get no TTL', { table: indexOnTtl('S'), bucket: 'archive' }],
  ])('are fine with %s', async (_, world) => {
    expect(await finding('table settings', world)).toEqual([])
  })
})

describe("the stream's readers", () => {
  const replicas = (...regions: string[]) => ({ Replicas: regions.map((RegionName) => ({ RegionName })) })

  it.each<[World, string]>([
    [{ readers: ['Enabled', 'Enabled', 'Enabled'] }, 'f0, f1, f2. The limit is 2'],
    [{ readers: ['Enabled', 'Enabled'], table: replicas('eu-west-1') }, 'The limit is 1 for a global table'],
  ])('are named if there are too many', async (world, what) => {
    expect(await finding('stream readers', world)).toMatchObject([
      { result: 'unknown', what: expect.stringContaining(what) },
    ])
  })

  it("don't include a disabled mapping, and a table's own Region is no replica", async () => {
    const world = { readers: ['Enabled', 'Disabled', 'Enabled'], table: replicas('us-east-1') }
    expect(await finding('stream readers', world)).toEqual([])
  })
})

it.each<[string, World, string]>([
  [
    'an old stream',
    { mapping: { EventSourceArn: 'arn:table/table/stream/old' } },
    "set tableStreamArn: 'arn:stream'",
  ],
  [
    'a stream that is off',
    {
      mapping: { EventSourceArn: 'arn:table/table/stream/old' },
      table: { LatestStreamArn: 'arn:table/table/stream/old', StreamSpecification: undefined },
    },
    'switch the stream on first',
  ],
  ["another table's stream", { mapping: { EventSourceArn: 'arn:table/tables/stream/1' } }, 'pass this table'],
])('names a step that works for a relay that reads %s', async (_, world, step) => {
  expect(await finding('mapping source', world)).toMatchObject([
    { result: 'problem', mend: expect.stringContaining(step) },
  ])
})
