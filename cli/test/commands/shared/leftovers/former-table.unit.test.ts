// What `doctor` and `erase` say about a former table that the team keeps.

import { DescribeStackEventsCommand, ListStackResourcesCommand } from '@aws-sdk/client-cloudformation'
import { DescribeTableCommand } from '@aws-sdk/client-dynamodb'
import { type EventSourceMappingConfiguration, ListEventSourceMappingsCommand } from '@aws-sdk/client-lambda'
import { QueryCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { expect, it, onTestFinished } from 'vitest'
import { ENVIRONMENT } from '../../../../../lib/environment.js'
import { OWNER_INDEX } from '../../../../../lib/store/layout.js'
import { leftBehind } from '../../../../commands/doctor/checks/left-behind.js'
import type { DoctorContext } from '../../../../commands/doctor/context.js'
import type { Context } from '../../../../commands/erase/erasure.js'
import { listNotReached } from '../../../../commands/erase/finding.js'
import { inspectFormerPlaces } from '../../../../commands/erase/former-places.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'
import type { OutboxResources } from '../../../../commands/shared/aws/find-outbox.js'
import { createDeployment } from '../../../../commands/shared/deployment/deployment.js'

const LEFT_AT = Date.parse('2026-11-30T12:00:00Z')
const DAY = 24 * 3_600_000
const ROW = {
  pk: 'OUTBOX#Order#42#e1',
  obShard: 'P#us-east-1#10',
  obDue: `${new Date(LEFT_AT).toISOString()}#e1`,
}
const FOR_ARCHIVE = { ...ROW, obShard: 'A#us-east-1#10' }
const denied = Object.assign(new Error('denied'), { name: 'AccessDeniedException' })

interface Options {
  readonly days?: number
  readonly rows?: (typeof ROW)[]
  readonly hasIndex?: boolean
  readonly archive?: string
  readonly reader?: EventSourceMappingConfiguration
  readonly mayNot?: 'describe' | 'scan'
}

/** The outbox has gone from the table `work`, which by default has lost its index, to the table `own`. */
async function look({ days = 0, rows = [], hasIndex, archive, reader, mayNot }: Options) {
  const clients = awsClients({ region: 'us-east-1', credentials: { accessKeyId: 'a', secretAccessKey: 'b' } })
  onTestFinished(clients.close)
  const StackEvents = ['own', 'work'].map((name) => ({
    StackId: 'stack',
    PhysicalResourceId: 'sweeper',
    ResourceType: 'AWS::Lambda::Function',
    ResourceStatus: 'UPDATE_COMPLETE',
    Timestamp: new Date(LEFT_AT),
    ResourceProperties: JSON.stringify({
      Environment: { Variables: { [ENVIRONMENT.tableName]: name, [ENVIRONMENT.relayMappingId]: 'm' } },
    }),
  }))
  const stacks = mockClient(clients.cloudFormation)
  stacks.on(ListStackResourcesCommand).resolves({})
  stacks.on(DescribeStackEventsCommand).callsFake(() => ({ StackEvents }))
  const answer = (action: Options['mayNot'], result: object) => async () =>
    action === mayNot ? Promise.reject(denied) : result
  const Table = {
    KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }],
    LatestStreamArn: 'stream',
    GlobalSecondaryIndexes: hasIndex ? [{ IndexName: OWNER_INDEX }] : [],
  }
  const select = (values: Record<string, string>) => ({
    Items: rows.filter(({ obShard }) => Object.values(values).some((value) => obShard.startsWith(value))),
  })
  mockClient(clients.dynamodb).on(DescribeTableCommand).callsFake(answer('describe', { Table }))
  mockClient(clients.documents)
    .on(ScanCommand)
    .callsFake((input) => answer('scan', select(input.ExpressionAttributeValues))())
    .on(QueryCommand)
    .callsFake((input) => select(input.ExpressionAttributeValues))
  mockClient(clients.lambda)
    .on(ListEventSourceMappingsCommand)
    .resolves({ EventSourceMappings: reader && [reader] })

  const environment = {
    [ENVIRONMENT.retentionSeconds]: String(7 * 86_400),
    [ENVIRONMENT.archiveBucket]: archive,
  }
  const outbox = { tableName: 'own', stack: 'Shop', sweeperFunctionName: 'sweeper', environment }
  const clock = { now: () => LEFT_AT + days * DAY }
  const deployment = createDeployment(clients, outbox as unknown as OutboxResources)
  const context = { ...deployment, options: {}, clock, consumers: async () => ({}) }
  const [finding] = [await leftBehind.run(context as unknown as DoctorContext)].flat()
  const none = { routes: [], consumers: [] }
  const { places, gaps: unread } = await inspectFormerPlaces(
    context as unknown as Context,
    deployment,
    none,
    none,
  )
  const gaps = [...unread, ...places.flatMap((place) => place.gaps)]
  const notChecked = gaps.filter(({ kind }) => kind === 'notChecked').length
  return { ...finding, gaps: listNotReached({ gaps }), notChecked }
}

const filtering = (Pattern: string) => ({ FilterCriteria: { Filters: [{ Pattern }] } })

it("its events are a problem while only the app's own function reads its stream", async () => {
  const reader = filtering('{"dynamodb":{"NewImage":{"obShard":{"S":[{"exists":false}]}}}}')
  expect(await look({ rows: [ROW], reader })).toMatchObject({
    result: 'problem',
    mend: expect.stringContaining('If nobody needs the events, delete'),
    gaps: [expect.stringContaining('1 unsent event')],
  })
})

it("neither command advises deleting it, because it may hold the app's own items", async () => {
  const [unsent, published] = [await look({ rows: [ROW] }), await look({})]
  const advice = JSON.stringify([unsent, published.gaps]).match(/delete [^.;,"]+/gi)
  expect(advice).toEqual(Array(3).fill('delete its items whose key begins with OUTBOX#'))
})

it('they are not if another outbox reads it', async () => {
  const reader = filtering('{"dynamodb":{"NewImage":{"obShard":{"S":[{"prefix":"P#us-east-1#"}]}}}}')
  expect(await look({ rows: [ROW], reader })).toMatchObject({ result: 'ok', gaps: [], notChecked: 1 })
})

it('without unsent events it is not a problem, and not a gap once its published rows have expired', async () => {
  expect(await look({ days: 9 })).toMatchObject({
    result: 'ok',
    gaps: [expect.stringContaining('2026-12-10')],
  })
  expect(await look({ days: 10 })).toMatchObject({ result: 'ok', gaps: [], notChecked: 1 })
})

it.each<Options>([{ hasIndex: true, mayNot: 'scan' }, { hasIndex: false }])(
  'rows that waited for the archive fail `erase` until they are deleted, with %j',
  async (options) => {
    for (const days of [0, 400])
      expect(await look({ ...options, days, rows: [FOR_ARCHIVE] })).toMatchObject({
        result: 'ok',
        gaps: [expect.stringMatching(/never expire.*delete its items whose key begins with OUTBOX#$/)],
      })
    expect(await look({ ...options, days: 400, archive: 'bucket' })).toMatchObject({ gaps: [] })
  },
)

it('with an archive, `erase` also fails while it cannot look for those rows', async () => {
  const { gaps } = await look({ mayNot: 'scan', days: 400, archive: 'bucket' })
  expect(gaps).toEqual([expect.stringMatching(/may hold.*never expire.*outbox-by-owner/)])
})

it('a role that may not scan it is in doubt for 35 days', async () => {
  expect(await look({ mayNot: 'scan', days: 34 })).toMatchObject({
    result: 'unknown',
    gaps: [expect.any(String)],
  })
  expect(await look({ mayNot: 'scan', days: 35 })).toMatchObject({ result: 'ok', gaps: [] })
})

it('is unknown to `doctor`, and not reached by `erase`, if the role may not look at it', async () => {
  expect(await look({ mayNot: 'describe' })).toMatchObject({
    result: 'unknown',
    gaps: [expect.stringMatching(/you lack permission.*allow that action yourself/)],
    notChecked: 0,
  })
})
