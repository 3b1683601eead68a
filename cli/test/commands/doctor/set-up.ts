import { GetMetricDataCommand, type GetMetricDataInput, type MetricAlarm } from '@aws-sdk/client-cloudwatch'
import type { TableDescription } from '@aws-sdk/client-dynamodb'
import { type EventSourceMappingConfiguration, ListEventSourceMappingsCommand } from '@aws-sdk/client-lambda'
import { ListObjectsV2Command, S3Client } from '@aws-sdk/client-s3'
import { GetQueueAttributesCommand, GetQueueUrlCommand } from '@aws-sdk/client-sqs'
import { QueryCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { onTestFinished } from 'vitest'
import { newFence } from '../../../../lib/store/row.js'
import { FakeClock, START } from '../../../../test/support/fake-clock.js'
import type { Finding } from '../../../commands/doctor/check.js'
import type { DoctorContext } from '../../../commands/doctor/context.js'
import { CHECKS, examine } from '../../../commands/doctor/doctor.js'
import { Alarms } from '../../../commands/shared/aws/alarms.js'
import { awsClients } from '../../../commands/shared/aws/clients.js'
import { createDeployment } from '../../../commands/shared/deployment/deployment.js'

export const MINUTE = 60_000
export const HOUR = 60 * MINUTE

export const TABLE: TableDescription = {
  TableStatus: 'ACTIVE',
  KeySchema: [
    { AttributeName: 'pk', KeyType: 'HASH' },
    { AttributeName: 'sk', KeyType: 'RANGE' },
  ],
  AttributeDefinitions: ['pk', 'sk', 'obShard', 'obDue'].map((AttributeName) => ({
    AttributeName,
    AttributeType: 'S',
  })),
  StreamSpecification: { StreamEnabled: true, StreamViewType: 'NEW_AND_OLD_IMAGES' },
  LatestStreamArn: 'arn:stream',
  GlobalSecondaryIndexes: [
    {
      IndexName: 'outbox-by-owner',
      IndexStatus: 'ACTIVE',
      KeySchema: [
        { AttributeName: 'obShard', KeyType: 'HASH' },
        { AttributeName: 'obDue', KeyType: 'RANGE' },
      ],
      Projection: { ProjectionType: 'KEYS_ONLY' },
    },
  ],
}

export const PATTERN =
  '{"eventName":["INSERT"],"dynamodb":{"NewImage":{"obShard":{"S":[{"prefix":"P#us-east-1#"}]}}}}'

const MAPPING: EventSourceMappingConfiguration = {
  State: 'Enabled',
  EventSourceArn: 'arn:stream',
  FilterCriteria: { Filters: [{ Pattern: PATTERN }] },
  StartingPosition: 'TRIM_HORIZON',
  FunctionResponseTypes: ['ReportBatchItemFailures'],
  ParallelizationFactor: 1,
  MaximumRecordAgeInSeconds: 3_600,
  DestinationConfig: { OnFailure: { Destination: 'arn:aws:sqs:us-east-1:1:failures' } },
}

/** How the mocked deployment differs from the defaults. An `Error` makes the call for that part fail. */
export interface Deployment {
  readonly table?: Partial<TableDescription> | Error
  readonly mapping?: Partial<EventSourceMappingConfiguration> | null
  /** The number of sweeps in each minute, newest first. */
  readonly sweeps?: readonly number[]
  /** Minutes since the last sweep. */
  readonly silence?: number
  /** For the other metrics, by name: how many minutes ago each had the value 1. */
  readonly metrics?: Readonly<Record<string, readonly number[]>>
  readonly alarms?: readonly MetricAlarm[] | Error
  /** Minutes since a scheduled event became due. */
  readonly overdue?: number
  readonly deployedAt?: number
  /** Name of the archive's bucket. */
  readonly bucket?: string
  /** The error that S3 responds with. */
  readonly s3?: Error
  /** `obDue` of rows that wait for the archive. */
  readonly dues?: readonly string[]
  /** Messages in the dead-letter queue. */
  readonly notices?: number
  /** The state of each mapping on the table's stream. */
  readonly readers?: readonly string[]
}

export function notFound(): Error {
  return Object.assign(new Error('not there'), { name: 'ResourceNotFoundException' })
}

export function namedError(name: string): Error {
  return Object.assign(new Error(name), { name })
}

/** The alarm `oldest-pending-age` of the outbox with this name. */
export function pendingAgeAlarm(minutes: number, outbox: string = 'outbox'): MetricAlarm {
  return {
    AlarmName: `${outbox}-oldest-pending-age`,
    AlarmDescription: 'An event is late. docs/operations.md#oldest-pending-age',
    Threshold: minutes * 60,
  }
}

export function dueBefore(milliseconds: number): string {
  return newFence(START - milliseconds)
}

/** Runs the check with this name against a mocked deployment. */
export async function runCheck(
  check: string,
  {
    table = {},
    mapping = {},
    sweeps = [],
    silence = 0,
    metrics = {},
    alarms = [],
    overdue,
    deployedAt = 0,
    bucket,
    s3,
    dues = [],
    notices,
    readers = [],
  }: Deployment,
): Promise<Finding[]> {
  const clients = awsClients({ region: 'us-east-1', credentials: { accessKeyId: 'a', secretAccessKey: 'b' } })
  onTestFinished(clients.close)
  mockClient(clients.cloudWatch)
    .on(GetMetricDataCommand)
    .callsFake(({ MetricDataQueries = [] }: GetMetricDataInput) => ({
      MetricDataResults: MetricDataQueries.map(({ Id, MetricStat }) => {
        const name = MetricStat?.Metric?.MetricName ?? ''
        const ages =
          name === 'Invocations' ? sweeps.map((_, place) => silence + place) : (metrics[name] ?? [])
        return {
          Id,
          Timestamps: ages.map((age) => new Date(START - age * MINUTE)),
          Values: name === 'Invocations' ? [...sweeps] : ages.map(() => 1),
        }
      }),
    }))
  mockClient(clients.sqs)
    .on(GetQueueAttributesCommand)
    .resolves({ Attributes: { ApproximateNumberOfMessages: String(notices) } })
    .on(GetQueueUrlCommand)
    .rejects(Object.assign(new Error('not there'), { name: 'QueueDoesNotExist' }))
  mockClient(clients.lambda)
    .resolves(MAPPING)
    .on(ListEventSourceMappingsCommand, { EventSourceArn: 'arn:stream' })
    .resolves({
      EventSourceMappings: readers.map((State, place) => ({ State, FunctionArn: `arn:function:f${place}` })),
    })
  const archive = mockClient(S3Client)
  onTestFinished(() => archive.restore())
  if (s3 === undefined) archive.on(ListObjectsV2Command).resolves({})
  else archive.on(ListObjectsV2Command).rejects(s3)
  const rows = mockClient(clients.documents)
  rows.on(QueryCommand).resolves({})
  for (const [place, obDue] of dues.entries()) {
    const obShard = `A#us-east-1#0${place}`
    rows
      .on(QueryCommand, { ExpressionAttributeValues: { ':shard': obShard } })
      .resolves({ Items: [{ pk: 'OUTBOX#Order#1', sk: 'e', obShard, obDue }] })
  }
  const context: DoctorContext = {
    ...createDeployment(clients, {
      name: 'outbox',
      tableName: 'table',
      keys: { partitionKey: 'pk', sortKey: 'sk' },
      ttlAttribute: 'expiresAt',
      relayMappingId: 'uuid',
      sweeperFunctionName: 'sweeper',
      stack: 'Shop',
      deadLetterQueueUrl: notices === undefined ? undefined : 'dead-letters',
      environment: bucket === undefined ? {} : { OUTBOX_ARCHIVE_BUCKET: bucket },
    }),
    options: {},
    region: 'us-east-1',
    clock: new FakeClock(),
    table: async () => {
      if (table instanceof Error) throw table
      return { ...TABLE, ...table }
    },
    mapping: async () => (mapping === null ? undefined : { ...MAPPING, ...mapping }),
    sweepSchedule: async () => ({ State: 'ENABLED' }),
    functions: async () => ({ sweeper: { LastModified: new Date(deployedAt).toISOString() } }),
    backlog: async () => ({
      pending: 0,
      scheduled: 0,
      dead: 0,
      noticesWaiting: 0,
      oldestPending: undefined,
      firstScheduled: overdue === undefined ? undefined : START - overdue * MINUTE,
      empty: new Set(),
      strays: [],
      isComplete: true,
    }),
    subscribers: async () => ({ all: [], inStack: [], foreign: [] }),
    consumers: async () => ({ routes: [], read: [] }),
    alarms: async () => {
      if (alarms instanceof Error) throw alarms
      return new Alarms(alarms, [])
    },
    sample: async () => ({
      entries: [{ key: { partition: 'OUTBOX#Order#1', sort: 'e' }, shard: 'P#eu-west-1#00', due: '' }],
      lookedAt: 1,
      isComplete: false,
    }),
  }
  return examine(
    CHECKS.filter(({ name }) => name === check),
    context,
    { stack: 'Shop' },
  )
}
