import type { TableDescription } from '@aws-sdk/client-dynamodb'
import { describe, expect, it } from 'vitest'
import { tableTtl } from '../../../../commands/doctor/checks/table.js'
import { type Deployment, notFound, runCheck, TABLE } from '../set-up.js'

const [ownerIndex] = TABLE.GlobalSecondaryIndexes ?? []
const provisioned = (WriteCapacityUnits: number) => ({ ProvisionedThroughput: { WriteCapacityUnits } })
const onDemand = (MaxWriteRequestUnits: number) => ({
  ...provisioned(0),
  OnDemandThroughput: { MaxWriteRequestUnits },
})

function capacities(ofTable: object, ofIndex: object): Deployment {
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
  it.each<[string, Deployment, string, RegExp]>([
    ['a small index', capacities(provisioned(500), provisioned(5)), 'unknown', /capacity of 5 .* 500/],
    ['a maximum on the index', capacities(onDemand(-1), onDemand(10)), 'unknown', /10 .* no limit/],
    ['an index on the TTL as a string', { table: indexOnTtl('S') }, 'problem', /`by-expiry` .* PENDING/],
    ['strong consistency', { table: { MultiRegionConsistency: 'STRONG' } }, 'problem', /transaction fails/],
  ])('are reported for %s', async (_, deployment, result, what) => {
    expect(await runCheck('table settings', deployment)).toMatchObject([
      { result, what: expect.stringMatching(what), mend: expect.any(String) },
    ])
  })

  it.each<[string, Deployment]>([
    ['equal capacities', capacities(provisioned(500), provisioned(500))],
    ['on demand', capacities(onDemand(100), onDemand(-1))],
    ['an index on the TTL as a number', { table: indexOnTtl('N') }],
    ['an archive, whose rows get no TTL', { table: indexOnTtl('S'), bucket: 'archive' }],
  ])('are fine with %s', async (_, deployment) => {
    expect(await runCheck('table settings', deployment)).toEqual([])
  })
})

describe('time to live', () => {
  const OWN = 'obExpiresAt'
  const inbox = (name: string, tableName: string, ttlAttribute: string) => ({
    consumer: { name, inbox: { tableName, ttlAttribute } },
  })

  /** Checks a table whose TTL is on `there`. Without `written`, the command was only given the table's name. */
  function check(there: string, written: string | undefined, ...read: object[]) {
    const TimeToLiveDescription = { AttributeName: there, TimeToLiveStatus: 'ENABLED' }
    return tableTtl.run({
      clients: { dynamodb: { send: async () => ({ TimeToLiveDescription }) } },
      outbox: {
        tableName: 'table',
        ttlAttribute: written ?? OWN,
        environment: { OUTBOX_TTL_ATTRIBUTE: written },
      },
      options: {},
      consumers: async () => ({ read }),
    } as never)
  }

  it('is a problem if a deployment has renamed the attribute for the outbox, but not on the table', async () => {
    expect(await check('expiresAt', OWN)).toEqual({
      result: 'problem',
      what: "The table's TTL attribute is expiresAt, but the outbox writes obExpiresAt, so its items never expire",
      mend: "ttlAttribute: 'expiresAt' on the outbox",
    })
  })

  it("is a problem if an inbox in the outbox's table writes another attribute", async () => {
    const inboxes = [
      inbox('Mail', 'table', 'expiresAt'),
      inbox('Audit', 'table', OWN),
      inbox('Own', 'other', 'ttl'),
    ]
    expect(await check(OWN, OWN, ...inboxes)).toEqual([
      {
        result: 'problem',
        what: expect.stringContaining('the inbox of Mail writes expiresAt'),
        mend: "ttlAttribute: 'obExpiresAt' in that consumer's inbox",
      },
    ])
  })

  it.each(['expiresAt', undefined])(
    'is fine on `expiresAt` if the outbox is known to write %s',
    async (written) => {
      expect(await check('expiresAt', written)).toEqual({ result: 'ok', what: 'enabled on expiresAt' })
    },
  )
})

describe("the stream's readers", () => {
  const replicas = (...regions: string[]) => ({ Replicas: regions.map((RegionName) => ({ RegionName })) })

  it.each<[Deployment, string]>([
    [{ readers: ['Enabled', 'Enabled', 'Enabled'] }, 'f0, f1, f2. The limit is 2'],
    [{ readers: ['Enabled', 'Enabled'], table: replicas('eu-west-1') }, 'The limit is 1 for a global table'],
  ])('are named if there are too many (case %#)', async (deployment, what) => {
    expect(await runCheck('stream readers', deployment)).toMatchObject([
      { result: 'unknown', what: expect.stringContaining(what) },
    ])
  })

  it("do not include a disabled mapping, and the table's own Region does not count as a replica", async () => {
    const deployment = { readers: ['Enabled', 'Disabled', 'Enabled'], table: replicas('us-east-1') }
    expect(await runCheck('stream readers', deployment)).toEqual([])
  })
})

it.each<[string, string, Deployment, string]>([
  ['table', 'a missing table', { table: notFound() }, 'There is no table table'],
  ['table', 'a table that is not active', { table: { TableStatus: 'ARCHIVED' } }, 'table is ARCHIVED'],
  [
    'keys',
    "key names that differ from the outbox's",
    { table: { KeySchema: [{ AttributeName: 'id', KeyType: 'HASH' }] } },
    "The table's keys are id, but the outbox is configured with pk and sk",
  ],
  [
    'keys',
    'a key that is not a string',
    { table: { AttributeDefinitions: [{ AttributeName: 'pk', AttributeType: 'S' }] } },
    'Key attribute sk is not a string',
  ],
  [
    'stream',
    'a missing stream',
    { table: { StreamSpecification: undefined } },
    'The table has no stream: the relay gets nothing',
  ],
  [
    'stream',
    'a stream without new images',
    { table: { StreamSpecification: { StreamEnabled: true, StreamViewType: 'KEYS_ONLY' } } },
    'The stream has KEYS_ONLY, without new images, so the relay cannot read the events',
  ],
  [
    'index',
    'a missing index',
    { table: { GlobalSecondaryIndexes: [] } },
    'The table has no index outbox-by-owner: nothing is retried',
  ],
  [
    'index',
    'an index with the wrong projection',
    { table: { GlobalSecondaryIndexes: [{ ...ownerIndex, Projection: { ProjectionType: 'ALL' } }] } },
    'outbox-by-owner has HASH obShard,RANGE obDue and ALL, but needs HASH obShard,RANGE obDue, KEYS_ONLY',
  ],
  [
    'index',
    'an index that is not active',
    { table: { GlobalSecondaryIndexes: [{ ...ownerIndex, IndexStatus: 'CREATING' }] } },
    'outbox-by-owner is CREATING',
  ],
])('the "%s" check reports %s', async (check, _, deployment, what) => {
  expect(await runCheck(check, deployment)).toEqual([
    { check, result: 'problem', what, mend: expect.any(String) },
  ])
})

it("the fix for a stream without new images keeps other readers' old images, and says that it replaces the stream", async () => {
  const table = { StreamSpecification: { StreamEnabled: true, StreamViewType: 'OLD_IMAGE' } } as const
  expect(await runCheck('stream', { table })).toMatchObject([
    { mend: expect.stringMatching(/NEW_AND_OLD_IMAGES.*replaces the stream/) },
  ])
})
