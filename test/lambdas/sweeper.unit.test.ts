import { BatchExecuteStatementCommand, BatchGetItemCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { EventBridgeClient, PutEventsCommand } from '@aws-sdk/client-eventbridge'
import { GetEventSourceMappingCommand, LambdaClient } from '@aws-sdk/client-lambda'
import { S3Client } from '@aws-sdk/client-s3'
import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { DynamoDBDocumentClient, QueryCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { ENVIRONMENT } from '../../lib/environment.js'
import { METRIC, METRICS_NAMESPACE } from '../../lib/telemetry/names.js'
import { found, outboxItem } from '../support/delivery/rows.js'
import { SWEEPER_VARIABLES } from '../support/delivery/variables.js'
import { lambdaContext, setUpFunction } from './set-up.js'

const SECRET = 'SECRET-PAYLOAD-4711'
const CONTEXT_VALUE = 'TENANT-CONTEXT-4712'
const { output, lines } = setUpFunction(SWEEPER_VARIABLES)

const eventBridge = mockClient(EventBridgeClient)
const dynamodb = mockClient(DynamoDBDocumentClient)
const sqs = mockClient(SQSClient)
const lambda = mockClient(LambdaClient)

beforeEach(() => {
  for (const client of [eventBridge, dynamodb, sqs, lambda]) client.reset()
  lambda.on(GetEventSourceMappingCommand).resolves({ State: 'Enabled' })
})

// There is time for one call, but none for retries, which would really sleep.
const context = lambdaContext('sweeper', 34_000)

const item = (id: string, more: Readonly<Record<string, unknown>> = {}): Record<string, unknown> => ({
  pk: 'OUTBOX#thing#a',
  sk: id,
  ...outboxItem('a', id),
  obShard: 'R#eu-west-1#13',
  obDetail: JSON.stringify({ metadata: { context: { tenant: CONTEXT_VALUE } }, data: { card: SECRET } }),
  secret: SECRET,
  ...more,
})

/** Runs the handler against a table with these items. */
async function sweep(items: readonly Record<string, unknown>[]): Promise<void> {
  dynamodb.on(QueryCommand).callsFake(({ Select, Limit, ExpressionAttributeValues }) => {
    const Items = items.filter(({ obShard }) => obShard === ExpressionAttributeValues[':shard'])
    return Select === 'COUNT' ? { Count: Items.length } : { Items: Items.slice(0, Limit) }
  })
  dynamodb.on(ScanCommand).resolves({ Items: [...items] })
  dynamodb.on(BatchGetItemCommand).resolves(found('shop-table', [...items]))
  const { handler } = await import('../../lambdas/sweeper.js')
  await handler({}, context)
}

function stubArchive(): void {
  vi.stubEnv(ENVIRONMENT.archiveBucket, 'shop-archive')
  vi.stubEnv(ENVIRONMENT.archiveBucketOwner, '111122223333')
}

describe('the sweeper function', () => {
  it('delivers what is due, marks it, and writes its metrics in the embedded format', async () => {
    eventBridge.on(PutEventsCommand).resolves({ Entries: [{ EventId: '1' }] })
    dynamodb.on(BatchExecuteStatementCommand).resolves({ Responses: [{}] })
    await sweep([item('e1')])
    expect(
      dynamodb
        .commandCalls(BatchExecuteStatementCommand)
        .map(({ args }) => args[0].input.Statements?.[0]?.Statement?.match(/SET "(\w+)"/)?.[1]),
    ).toEqual(['obShard', 'obStatus'])
    expect(lambda.commandCalls(GetEventSourceMappingCommand)[0]?.args[0].input).toEqual({
      UUID: SWEEPER_VARIABLES['OUTBOX_RELAY_MAPPING_ID'],
    })
    const metrics = lines().filter((line) => '_aws' in line)
    const common = {
      _aws: { CloudWatchMetrics: [{ Namespace: METRICS_NAMESPACE, Dimensions: [['service']] }] },
      service: 'shop-outbox',
    }
    // The backlog metrics are flushed first, because a delivery could crash the process.
    expect(metrics).toMatchObject([
      { ...common, EventsPending: 1, DeadLetters: 0, NoticesWaiting: 0 },
      { ...common, EventsPublished: 1 },
    ])
  })

  it('finds due events, and reports how long they and the archive are late, behind an empty first page', async () => {
    stubArchive()
    eventBridge.on(PutEventsCommand).resolves({ Entries: [{ EventId: '1' }] })
    dynamodb.on(BatchExecuteStatementCommand).resolves({ Responses: [{}] })
    const obDue = `${new Date(Date.now() - 600_000).toISOString()}#0badcafe`
    const items = ['S', 'A'].map((owner) => item(owner, { obShard: `${owner}#eu-west-1#13`, obDue }))
    dynamodb.on(BatchGetItemCommand).resolves(found('shop-table', items))
    // The Scan finds no end, so the sweeper queries each partition.
    dynamodb.on(ScanCommand).resolves({ Items: [], LastEvaluatedKey: { sk: 'more' } })
    dynamodb.on(QueryCommand).callsFake(({ ExclusiveStartKey, ExpressionAttributeValues }) => {
      if (ExclusiveStartKey === undefined) return { Items: [], Count: 0, LastEvaluatedKey: { sk: 'more' } }
      const Items = items.filter(({ obShard }) => obShard === ExpressionAttributeValues[':shard'])
      return { Items, Count: Items.length }
    })
    const { handler } = await import('../../lambdas/sweeper.js')
    await handler({}, lambdaContext('sweeper', 55_000))
    expect(Object.assign({}, ...lines())).toMatchObject({
      [METRIC.oldestPendingAge]: 600,
      [METRIC.archiveDelay]: 600,
      [METRIC.published]: 1,
    })
  })

  it('closes the connections of all its clients after the last call of a sweep', async () => {
    stubArchive()
    const closed = [EventBridgeClient, DynamoDBClient, SQSClient, LambdaClient, S3Client].map((client) =>
      vi.spyOn(client.prototype, 'destroy'),
    )
    onTestFinished(() => {
      for (const spy of closed) spy.mockRestore()
    })
    const closings = (): number[] => closed.map(({ mock }) => mock.calls.length)
    let atLastCall: number[] = []
    eventBridge.on(PutEventsCommand).resolves({ Entries: [{ EventId: '1' }] })
    dynamodb.on(BatchExecuteStatementCommand).callsFake(() => {
      atLastCall = closings()
      return { Responses: [{}] }
    })
    await sweep([item('e1')])
    expect(atLastCall).toEqual([0, 0, 0, 0, 0])
    expect(closings()).toEqual([1, 1, 1, 1, 1])
  })

  it('claims and sends one event at a time if OUTBOX_MAX_PUBLISH_RATE is 1', async () => {
    vi.stubEnv('OUTBOX_MAX_PUBLISH_RATE', '1')
    eventBridge.on(PutEventsCommand).resolves({ Entries: [{ EventId: '1' }] })
    dynamodb.on(BatchExecuteStatementCommand).resolves({ Responses: [{}] })
    await sweep([item('e1'), item('e2')])
    const [, firstAfterHeartbeat] = eventBridge.commandCalls(PutEventsCommand)
    expect(firstAfterHeartbeat?.args[0].input.Entries).toHaveLength(1)
    expect(dynamodb.commandCalls(BatchExecuteStatementCommand)[0]?.args[0].input.Statements).toHaveLength(1)
  })

  it('never writes payload or context values to logs or rows', async () => {
    vi.stubEnv('POWERTOOLS_LOGGER_LOG_EVENT', 'true')
    vi.stubEnv('POWERTOOLS_LOG_LEVEL', 'DEBUG')
    const quoting = `Value '[${SECRET} ${CONTEXT_VALUE}]' at 'entries' failed`
    eventBridge
      .on(PutEventsCommand)
      .resolvesOnce({ Entries: [{ EventId: 'healthCheck' }] })
      .resolvesOnce({
        Entries: [
          { EventId: '1' },
          { ErrorCode: 'MalformedDetail', ErrorMessage: quoting },
          { ErrorCode: 'AccessDeniedException', ErrorMessage: quoting },
          { ErrorCode: 'InvalidArgument', ErrorMessage: quoting },
        ],
      })
    dynamodb.on(BatchExecuteStatementCommand).resolves({ Responses: [{}, {}, {}, {}, {}] })
    sqs.on(SendMessageCommand).rejects(new Error(`refused: ${SECRET}`))
    lambda.on(GetEventSourceMappingCommand).rejects(new Error(`no: ${SECRET}`))
    const owed = item('e6', {
      obShard: 'N#eu-west-1#13',
      obStatus: 'DEAD',
      obDiedAt: '2026-03-01T11:00:00.000Z#0badcafe',
    })
    await sweep([
      ...['e1', 'e2', 'e3', 'e4'].map((id) => item(id)),
      item('e5', { obDetail: `${SECRET} {${CONTEXT_VALUE}` }),
      owed,
    ])
    eventBridge.reset()
    eventBridge.on(PutEventsCommand).rejects(new Error(quoting))
    await sweep([item('e7')])
    dynamodb.on(ScanCommand).rejects(new Error(quoting))
    dynamodb.on(QueryCommand).rejects(new Error(quoting))
    const { handler } = await import('../../lambdas/sweeper.js')
    await handler({}, context)

    expect(new Set(lines().map(({ message }) => message))).toEqual(
      new Set([
        'Could not check whether the relay is enabled; using the full grace period',
        'An event can never be delivered',
        'An event was denied; it will be retried until you fix the permission or setting',
        'An event could not be delivered or marked as published',
        'A dead-letter notice could not be sent; the sweeper will retry',
        'The destination is not accepting events; no rows are claimed',
        'The index could not be scanned; querying it shard by shard',
        'A part of the sweep failed',
        'Unsent dead-letter notices could not be processed',
        undefined,
      ]),
    )
    expect(output()).not.toMatch(SECRET)
    expect(output()).not.toMatch(CONTEXT_VALUE)
    const written = JSON.stringify(
      dynamodb.commandCalls(BatchExecuteStatementCommand).map(({ args }) => args[0].input),
    )
    expect(written).toMatch('MalformedDetail')
    expect(written).not.toMatch(SECRET)
  })

  it.each(
    Object.keys(SWEEPER_VARIABLES).filter(
      (name) => name.startsWith('OUTBOX_') && !/_KEY$|_RATE$|_BACKOFF_|_SOURCES?$/.test(name),
    ),
  )('fails at start-up with a clear error if %s is missing', async (name) => {
    vi.stubEnv(name, undefined)
    await expect(import('../../lambdas/sweeper.js')).rejects.toMatchObject({
      code: 'INVALID_CONFIGURATION',
      details: { path: name },
      message: expect.stringMatching(
        new RegExp(`^Expected the environment variable ${name} to be .*, got nothing`),
      ),
    })
  })

  it.each([
    ['OUTBOX_GRACE_SECONDS', '0'],
    ['OUTBOX_LEASE_SECONDS', '2m'],
    ['OUTBOX_GIVE_UP_AFTER_SECONDS', '-1'],
    ['OUTBOX_MAX_PUBLISH_RATE', '0.5'],
    ['OUTBOX_BACKOFF_BASE_SECONDS', 'soon'],
    ['OUTBOX_RELAY_TIMEOUT_SECONDS', '1e3'],
  ])('fails at start-up if %s is malformed', async (name, value) => {
    vi.stubEnv(name, value)
    await expect(import('../../lambdas/sweeper.js')).rejects.toThrow(
      `${name} to be a positive integer, got '${value}'`,
    )
  })
})
