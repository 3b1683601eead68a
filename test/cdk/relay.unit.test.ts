import { type CfnResource, Duration } from 'aws-cdk-lib'
import { EventBus } from 'aws-cdk-lib/aws-events'
import { RetentionDays } from 'aws-cdk-lib/aws-logs'
import type { TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { MIN_OUTAGE_SECONDS, RETRY_BUDGET_SECONDS, SETTLE_RESERVE_SECONDS } from '../../lib/cdk/relay.js'
import { parseRelayEnvironment } from '../../lib/environment.js'
import { RETRY_BUDGET, SETTLE_RESERVE } from '../../lib/relay/relay.js'
import {
  resource,
  setUpOutboxStack,
  variables,
  variablesRead,
  warningsOf,
} from '../support/cdk/outbox-stack.js'
import { type Attempt, simulator, TABLE } from './simulated-iam.js'
import { outboxErrors } from './synth-errors.js'

const defaultTemplate = setUpOutboxStack().template()
const FUNCTION = 'AWS::Lambda::Function'
const LOGS = 'AWS::Logs::LogGroup'
const MAPPING = 'AWS::Lambda::EventSourceMapping'
const ENV = { env: { account: '111122223333', region: 'eu-west-1' } }
const EVENT = 'OUTBOX#Order#1'
const BUS = 'arn:aws:events:eu-west-1:111122223333:event-bus/orders'
const DEAD_LETTERS = 'arn:aws:sqs:eu-west-1:111122223333:dead-letters'
const FAILURES = 'arn:aws:sqs:eu-west-1:111122223333:relay-failures'
const AGGREGATE = 'ORDER#1'

describe('the default relay', () => {
  it('runs on arm64 with 512 MiB for 60 s, and keeps INFO logs for 30 days', () => {
    expect(resource(defaultTemplate, FUNCTION, 'OutboxRelay').Properties).toMatchObject({
      Runtime: 'nodejs26.x',
      Architectures: ['arm64'],
      Handler: 'index.handler',
      MemorySize: 512,
      Timeout: 60,
      Environment: { Variables: { POWERTOOLS_LOG_LEVEL: 'INFO' } },
      LoggingConfig: { LogGroup: { Ref: expect.stringMatching(/^OutboxRelayLogs/) } },
    })
    expect(resource(defaultTemplate, LOGS, 'OutboxRelayLogs').Properties).toEqual({ RetentionInDays: 30 })
  })

  it('has a stream mapping that sets every option explicitly', () => {
    expect(resource(defaultTemplate, MAPPING, 'OutboxRelayMapping').Properties).toEqual({
      FunctionName: { Ref: expect.stringMatching(/^OutboxRelay/) },
      EventSourceArn: { 'Fn::GetAtt': [expect.stringMatching(/^OutboxTable/), 'StreamArn'] },
      Enabled: true,
      StartingPosition: 'TRIM_HORIZON',
      BatchSize: 1000,
      MaximumBatchingWindowInSeconds: 0,
      ParallelizationFactor: 1,
      BisectBatchOnFunctionError: true,
      FunctionResponseTypes: ['ReportBatchItemFailures'],
      MaximumRetryAttempts: 360,
      MaximumRecordAgeInSeconds: 3600,
      DestinationConfig: {
        OnFailure: {
          Destination: { 'Fn::GetAtt': [expect.stringMatching(/^OutboxRelayFailureQueue/), 'Arn'] },
        },
      },
      MetricsConfig: { Metrics: [] },
      FilterCriteria: { Filters: [{ Pattern: expect.anything() }] },
    })
  })
})

it.each([
  [{ strictOrder: true }, false],
  [{ customEventBus: true }, false],
  [{ customEventBus: true, strictOrder: false }, true],
] as const)('with %j, the mapping bisects a batch after a crash: %s', (props, bisects) => {
  const { Properties } = resource(setUpOutboxStack(props).template(), MAPPING, 'OutboxRelayMapping')
  expect(Properties['BisectBatchOnFunctionError']).toBe(bisects)
})

describe('a relay with little memory', () => {
  const batchSize = (setup: ReturnType<typeof setUpOutboxStack>) =>
    resource(setup.template(), MAPPING, 'OutboxRelayMapping').Properties['BatchSize']

  it('gets batches of 100, unless a size is given', () => {
    expect(batchSize(setUpOutboxStack({ relay: { memorySize: 256 } }))).toBe(100)
    expect(batchSize(setUpOutboxStack({ relay: { memorySize: 256, batchSize: 500 } }))).toBe(500)
  })

  it('gets batches of 100 after an override of its memory too', () => {
    const setup = setUpOutboxStack()
    const relay = setup.outbox.relayFunction.node.defaultChild as CfnResource
    relay.addPropertyOverride('MemorySize', 128)
    expect(batchSize(setup)).toBe(100)
  })
})

it("the mapping's filter passes only newly inserted rows of the relay's Region", () => {
  const template = setUpOutboxStack({}, { env: { region: 'eu-west-1' } }).template()
  const { FilterCriteria } = resource(template, MAPPING, 'OutboxRelayMapping').Properties
  const [filter] = (FilterCriteria as { Filters: { Pattern: { 'Fn::Join': [string, unknown[]] } }[] }).Filters
  const parts = filter?.Pattern['Fn::Join'][1] ?? []
  const pattern = parts.map((part) => (typeof part === 'string' ? part : 'eu-west-1')).join('')
  expect(parts).toContainEqual({ Ref: 'AWS::Region' })
  expect(JSON.parse(pattern)).toEqual({
    eventName: ['INSERT'],
    dynamodb: { NewImage: { obShard: { S: [{ prefix: 'P#eu-west-1#' }] } } },
  })
})

it.each([
  ['batchSize', { batchSize: 25 }, MAPPING, { BatchSize: 25 }],
  [
    'maxBatchingWindow',
    { maxBatchingWindow: Duration.seconds(2) },
    MAPPING,
    { MaximumBatchingWindowInSeconds: 2 },
  ],
  [
    'maxRecordAge',
    { maxRecordAge: Duration.minutes(10) },
    MAPPING,
    { MaximumRecordAgeInSeconds: 600, MaximumRetryAttempts: 60 },
  ],
  ['retryAttempts', { retryAttempts: 1000 }, MAPPING, { MaximumRetryAttempts: 1000 }],
  ['memorySize', { memorySize: 1024 }, FUNCTION, { MemorySize: 1024 }],
  ['timeout', { timeout: Duration.minutes(5) }, FUNCTION, { Timeout: 300 }],
  [
    'logLevel',
    { logLevel: 'DEBUG' },
    FUNCTION,
    { Environment: { Variables: { POWERTOOLS_LOG_LEVEL: 'DEBUG' } } },
  ],
  ['logRetention', { logRetention: RetentionDays.ONE_DAY }, LOGS, { RetentionInDays: 1 }],
] as const)('`relay.%s` reaches the template', (_, relay, type, properties) => {
  const id = { [FUNCTION]: 'OutboxRelay', [MAPPING]: 'OutboxRelayMapping', [LOGS]: 'OutboxRelayLogs' }[type]
  expect(resource(setUpOutboxStack({ relay }).template(), type, id).Properties).toMatchObject(properties)
})

describe("the relay's environment", () => {
  it('has the default settings', () => {
    const { outbox, template } = setUpOutboxStack()
    const parsed = parseRelayEnvironment(variables(template(), 'OutboxRelay'))
    expect(parsed).toEqual({
      name: outbox.outboxName,
      tableName: expect.stringContaining('OutboxTable'),
      keys: { partitionKey: 'pk', sortKey: 'sk' },
      ttlAttribute: 'obExpiresAt',
      eventBusArn: expect.stringContaining('OutboxEventBus'),
      deadLetterQueueUrl: expect.stringContaining('OutboxDeadLetterQueue'),
      retentionSeconds: 30 * 24 * 60 * 60,
      strictOrder: false,
      backoffBaseSeconds: 60,
      backoffCapSeconds: 900,
      archiveBucket: undefined,
      hasVerifier: false,
      metricsByEventType: [],
    })
  })

  it('has the settings from the props', () => {
    const { template } = setUpOutboxStack((stack) => ({
      keys: { partitionKey: 'id' },
      ttlAttribute: 'ttl',
      retention: Duration.days(30),
      strictOrder: true,
      retry: { backoffBase: Duration.seconds(30), backoffCap: Duration.minutes(5) },
      eventBus: EventBus.fromEventBusName(stack, 'Bus', 'company'),
    }))
    expect(parseRelayEnvironment(variables(template(), 'OutboxRelay'))).toMatchObject({
      keys: { partitionKey: 'id' },
      ttlAttribute: 'ttl',
      retentionSeconds: 30 * 24 * 60 * 60,
      strictOrder: true,
      backoffBaseSeconds: 30,
      backoffCapSeconds: 300,
      eventBusArn: expect.stringContaining(':event-bus/company'),
    })
  })

  it('has exactly the variables that the relay reads, if every optional prop is set', () => {
    const environment = variables(
      setUpOutboxStack({ archive: true, verify: true, metricsByEventType: ['OrderPaid'] }).template(),
      'OutboxRelay',
    )
    expect(Object.keys(environment).toSorted()).toEqual(
      [...variablesRead(parseRelayEnvironment, environment), 'POWERTOOLS_LOG_LEVEL'].toSorted(),
    )
  })
})

describe('validating `relay`', () => {
  it.each<[string, TransactionalOutboxProps, string]>([
    [
      'a `timeout` below 29 s',
      { relay: { timeout: Duration.seconds(28) } },
      'Expected `relay.timeout` to be 29 to 1800 seconds (the relay needs 20 s for retries and 8 s to save the results), got `28` seconds',
    ],
    [
      'a `timeout` above 30 minutes',
      { relay: { timeout: Duration.minutes(31) } },
      'Expected `relay.timeout` to be 29 to 1800 seconds (the relay needs 20 s for retries and 8 s to save the results), got `1860` seconds',
    ],
    [
      'a `maxRecordAge` below a minute',
      { relay: { maxRecordAge: Duration.seconds(59) } },
      'Expected `relay.maxRecordAge` to be 60 to 82800 seconds, got `59` seconds',
    ],
    [
      'a `maxRecordAge` above 23 hours',
      { relay: { maxRecordAge: Duration.hours(24) } },
      'Expected `relay.maxRecordAge` to be 60 to 82800 seconds, got `86400` seconds',
    ],
    [
      '`retryAttempts` that would run out before `maxRecordAge`',
      { relay: { retryAttempts: 359 } },
      'Expected `relay.retryAttempts` to be a whole number from 360 to 10000 (`relay.maxRecordAge` / 10 s or more, so that retries do not run out during an outage), got `359` (number)',
    ],
    [
      'a `batchSize` of zero',
      { relay: { batchSize: 0 } },
      'Expected `relay.batchSize` to be a whole number from 1 to 10000, got `0` (number)',
    ],
    [
      'a fractional `batchSize`',
      { relay: { batchSize: 1.5 } },
      'Expected `relay.batchSize` to be a whole number from 1 to 10000, got `1.5` (number)',
    ],
    [
      'a `maxBatchingWindow` above 5 minutes',
      { relay: { maxBatchingWindow: Duration.seconds(301) } },
      'Expected `relay.maxBatchingWindow` to be 0 to 300 seconds (less than `relay.maxRecordAge`, or records expire while the batch is collected), got `301` seconds',
    ],
    [
      'a `maxBatchingWindow` as long as `maxRecordAge`',
      { relay: { maxBatchingWindow: Duration.minutes(1), maxRecordAge: Duration.minutes(1) } },
      'Expected `relay.maxBatchingWindow` to be 0 to 59 seconds (less than `relay.maxRecordAge`, or records expire while the batch is collected), got `60` seconds',
    ],
    [
      'a `parallelizationFactor` above 10',
      { relay: { parallelizationFactor: 11 } },
      'Expected `relay.parallelizationFactor` to be a whole number from 1 to 10, got `11` (number)',
    ],
    [
      'a `parallelizationFactor` above 1 with `strictOrder`',
      { strictOrder: true, relay: { parallelizationFactor: 2 } },
      'Expected `relay.parallelizationFactor` to be 1 together with `strictOrder`: above 1, Lambda only keeps order per item, got `2` (number)',
    ],
    [
      'a `timeout` with a fraction of a second',
      { relay: { timeout: Duration.millis(30_500) } },
      'Expected `relay.timeout` to be 29 to 1800 seconds, without a fraction (the relay needs 20 s for retries and 8 s to save the results), got `30.5` seconds',
    ],
  ])('rejects %s', (_, props, error) => {
    expect(outboxErrors(props)).toEqual([error])
  })

  it.each<[string, TransactionalOutboxProps]>([
    ['the shortest `timeout`', { relay: { timeout: Duration.seconds(29) } }],
    ['the shortest `maxRecordAge`', { relay: { maxRecordAge: Duration.seconds(60) } }],
    [
      'the longest `maxRecordAge`',
      { relay: { maxRecordAge: Duration.hours(23) }, retention: Duration.hours(47) },
    ],
    ['the fewest `retryAttempts`', { relay: { retryAttempts: 360 } }],
  ])('accepts %s', (_, props) => {
    expect(setUpOutboxStack(props).template).not.toThrow()
  })

  it('accepts a `parallelizationFactor` above 1 without a warning', () => {
    expect(warningsOf(setUpOutboxStack({ relay: { parallelizationFactor: 2 } }, ENV).stack)).toEqual([])
  })

  it('the construct validates with the same time budgets that the relay uses', () => {
    expect(RETRY_BUDGET_SECONDS * 1000).toBe(RETRY_BUDGET)
    expect(SETTLE_RESERVE_SECONDS * 1000).toBe(SETTLE_RESERVE)
    expect(MIN_OUTAGE_SECONDS).toBeLessThanOrEqual(RETRY_BUDGET_SECONDS / 2)
  })
})

const relay = simulator(defaultTemplate, 'OutboxRelayRoleDefaultPolicy')

describe("the relay's role", () => {
  it.each<[string, Attempt]>([
    ['read stream records', { action: 'dynamodb:GetRecords', resource: `${TABLE}/stream/1` }],
    ['get a shard iterator', { action: 'dynamodb:GetShardIterator', resource: `${TABLE}/stream/1` }],
    ['describe the stream', { action: 'dynamodb:DescribeStream', resource: `${TABLE}/stream/1` }],
    ['read outbox rows', { action: 'dynamodb:BatchGetItem', keys: [EVENT, 'OUTBOX#Order#2'] }],
    ['update an outbox row', { action: 'dynamodb:PartiQLUpdate', keys: [EVENT] }],
    ['publish to its bus', { action: 'events:PutEvents', resource: BUS }],
    ['describe its bus', { action: 'events:DescribeEventBus', resource: BUS }],
    ['send to the dead-letter queue', { action: 'sqs:SendMessage', resource: DEAD_LETTERS }],
    ['send to the failure queue', { action: 'sqs:SendMessage', resource: FAILURES }],
  ])('may %s', async (_, attempt) => {
    expect(await relay(attempt)).toBe('Allowed')
  })

  it.each<[string, Attempt]>([
    ['read an aggregate', { action: 'dynamodb:BatchGetItem', keys: [AGGREGATE] }],
    [
      'read an aggregate together with an event',
      { action: 'dynamodb:BatchGetItem', keys: [EVENT, AGGREGATE] },
    ],
    ['read without known keys', { action: 'dynamodb:BatchGetItem' }],
    ['change an aggregate', { action: 'dynamodb:PartiQLUpdate', keys: [AGGREGATE] }],
    ['create a row', { action: 'dynamodb:PutItem', keys: [EVENT] }],
    ['delete a row', { action: 'dynamodb:DeleteItem', keys: [EVENT] }],
    ['delete a row by PartiQL', { action: 'dynamodb:PartiQLDelete', keys: [EVENT] }],
    ['scan the table', { action: 'dynamodb:Scan' }],
    ['publish to another bus', { action: 'events:PutEvents', resource: `${BUS}-other` }],
    ['delete the bus', { action: 'events:DeleteEventBus', resource: BUS }],
    ["read the dead-letter queue's attributes", { action: 'sqs:GetQueueAttributes', resource: DEAD_LETTERS }],
    ["get the failure queue's URL", { action: 'sqs:GetQueueUrl', resource: FAILURES }],
    ['delete a notice', { action: 'sqs:DeleteMessage', resource: DEAD_LETTERS }],
  ])('may not %s', async (_, attempt) => {
    expect(await relay(attempt)).toBe('ImplicitlyDenied')
  })
})
