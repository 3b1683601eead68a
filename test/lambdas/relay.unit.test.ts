import { BatchExecuteStatementCommand, BatchGetItemCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DescribeEventBusCommand, EventBridgeClient, PutEventsCommand } from '@aws-sdk/client-eventbridge'
import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { METRICS_NAMESPACE } from '../../lib/telemetry/names.js'
import { found, outboxItem, streamRecord } from '../support/delivery/rows.js'
import { RELAY_VARIABLES } from '../support/delivery/variables.js'
import { lambdaContext, setUpFunction } from './set-up.js'

const SECRET = 'SECRET-PAYLOAD-4711'
const CONTEXT_VALUE = 'TENANT-CONTEXT-4712'
const { output, lines } = setUpFunction(RELAY_VARIABLES)

const eventBridge = mockClient(EventBridgeClient)
const dynamodb = mockClient(DynamoDBClient)
const sqs = mockClient(SQSClient)

beforeEach(() => {
  for (const client of [eventBridge, dynamodb, sqs]) client.reset()
})

// By default there is time for one call and its writes, but none for retries, which would really sleep.
const context = (remaining = 13_000) => lambdaContext('relay', remaining)

const item = (id: string, more: Readonly<Record<string, unknown>> = {}): Record<string, unknown> => ({
  pk: 'OUTBOX#thing#a',
  sk: id,
  ...outboxItem('a', id),
  obDetail: JSON.stringify({ metadata: { context: { tenant: CONTEXT_VALUE } }, data: { card: SECRET } }),
  secret: SECRET,
  ...more,
})

async function handle(items: readonly Record<string, unknown>[]) {
  dynamodb.on(BatchGetItemCommand).resolves(
    // The store's projection leaves out attributes that are not the outbox's.
    found(
      'shop-table',
      items.map(({ secret: _, ...row }) => row),
    ),
  )
  const { handler } = await import('../../lambdas/relay.js')
  return handler({ Records: items.map((image, index) => streamRecord(image, String(index + 1))) }, context())
}

describe('the relay function', () => {
  it('publishes a batch, marks it, and writes its metrics in the embedded format', async () => {
    eventBridge.on(PutEventsCommand).resolves({ Entries: [{ EventId: '1' }] })
    dynamodb.on(BatchExecuteStatementCommand).resolves({ Responses: [{}] })
    expect(await handle([item('e1')])).toEqual({ batchItemFailures: [] })

    const bus = RELAY_VARIABLES['OUTBOX_EVENT_BUS_ARN']
    expect(eventBridge.commandCalls(DescribeEventBusCommand, { Name: bus })).toHaveLength(1)
    const [put] = eventBridge.commandCalls(PutEventsCommand)
    expect(put?.args[0].input.Entries).toMatchObject([{ EventBusName: bus, Source: 'shop' }])
    const [mark] = dynamodb.commandCalls(BatchExecuteStatementCommand)
    expect(mark?.args[0].input.Statements?.[0]?.Statement).toMatch('UPDATE "shop-table"')
    expect(lines().find((line) => '_aws' in line)).toMatchObject({
      _aws: { CloudWatchMetrics: [{ Namespace: METRICS_NAMESPACE, Dimensions: [['service']] }] },
      service: 'shop-outbox',
      EventsPublished: 1,
    })
  })

  it('writes metrics by event type only for the listed types, and counts no event twice', async () => {
    vi.stubEnv('OUTBOX_METRICS_BY_EVENT_TYPE', '["ThingHappened","NeverSeen"]')
    eventBridge.on(PutEventsCommand).resolves({ Entries: [{ EventId: '1' }, { EventId: '2' }] })
    dynamodb.on(BatchExecuteStatementCommand).resolves({ Responses: [{}, {}] })
    await handle([item('e1'), item('e2', { obType: 'OtherThing' })])
    const metrics = lines().filter((line) => '_aws' in line)
    expect(metrics).toMatchObject([
      { service: 'shop-outbox', EventsPublished: 2 },
      {
        _aws: {
          CloudWatchMetrics: [{ Namespace: METRICS_NAMESPACE, Dimensions: [['service', 'eventType']] }],
        },
        service: 'shop-outbox',
        eventType: 'ThingHappened',
        EventsPublished: 1,
      },
    ])
    expect(output()).not.toContain('No application metrics')
  })

  it('prints nothing for an empty batch', async () => {
    await handle([])
    expect(output()).toBe('')
  })

  it('never writes payload or context values to logs or rows', async () => {
    // Users can turn on these debugging options of Powertools.
    vi.stubEnv('POWERTOOLS_LOGGER_LOG_EVENT', 'true')
    vi.stubEnv('POWERTOOLS_LOG_LEVEL', 'DEBUG')
    const bad = { name: 'ValidationException', $metadata: { httpStatusCode: 400 } }
    const quoting = `1 validation error detected: Value '[${SECRET} ${CONTEXT_VALUE}]' at 'entries' failed`
    eventBridge
      .on(PutEventsCommand)
      .resolvesOnce({
        Entries: [
          { EventId: '1' },
          { ErrorCode: 'MalformedDetail', ErrorMessage: 'Detail is malformed.' },
          { ErrorCode: 'InvalidArgument', ErrorMessage: 'No' },
        ],
      })
      .rejects(Object.assign(new Error(quoting), bad))
    dynamodb.on(BatchExecuteStatementCommand).resolves({ Responses: [{}, {}, {}, {}] })
    sqs.on(SendMessageCommand).rejects(new Error(`refused: ${SECRET}`))
    const batch = ['e1', 'e2', 'e3'].map((id) => item(id))
    const broken = item('e4', { obDetail: `${SECRET} {${CONTEXT_VALUE}` })
    const foreign = { pk: 'ORDER#1', sk: 'x', secret: SECRET }
    await handle([...batch, broken, foreign])

    eventBridge.reset()
    eventBridge.on(PutEventsCommand).rejects(Object.assign(new Error(quoting), bad))
    await handle([item('e5')])
    dynamodb.on(BatchGetItemCommand).rejects(new Error(`lookup ${SECRET}`))
    const { handler } = await import('../../lambdas/relay.js')
    await handler({ Records: [streamRecord(item('e6'), '6')] }, context(8_000))

    expect(lines().map(({ message }) => message)).toEqual(
      expect.arrayContaining([
        "A stream record is not an outbox row; check the mapping's filter",
        'An event can never be delivered',
        'A dead-letter notice could not be sent; the sweeper will retry',
        'The destination is not accepting events; the shard will be retried',
        'The rows of a batch could not be looked up',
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
    Object.keys(RELAY_VARIABLES).filter(
      (name) => name.startsWith('OUTBOX_') && !/_KEY$|_SOURCES?$/.test(name),
    ),
  )('fails at start-up with a clear error if %s is missing', async (name) => {
    vi.stubEnv(name, undefined)
    await expect(import('../../lambdas/relay.js')).rejects.toMatchObject({
      name: 'OutboxError',
      code: 'INVALID_CONFIGURATION',
      details: { path: name },
      message: expect.stringMatching(
        new RegExp(`^Expected the environment variable ${name} to be .*, got nothing`),
      ),
    })
  })

  it.each([
    ['OUTBOX_RETENTION_SECONDS', 'a week', 'a positive integer'],
    ['OUTBOX_STRICT_ORDER', 'yes', "'true' or 'false'"],
  ])('fails at start-up if %s is malformed', async (name, value, rule) => {
    vi.stubEnv(name, value)
    await expect(import('../../lambdas/relay.js')).rejects.toThrow(`${name} to be ${rule}, got '${value}'`)
  })
})
