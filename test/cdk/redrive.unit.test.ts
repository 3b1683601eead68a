import { RetentionDays } from 'aws-cdk-lib/aws-logs'
import { describe, expect, it } from 'vitest'
import { parseRedriveEnvironment } from '../../lib/environment.js'
import { resource, setUpOutboxStack, variables, variablesRead } from '../support/cdk/outbox-stack.js'
import { type Attempt, simulator, TABLE } from './simulated-iam.js'

const FUNCTION = 'AWS::Lambda::Function'
const LOGS = 'AWS::Logs::LogGroup'
const defaultTemplate = setUpOutboxStack().template()
const EVENT = 'OUTBOX#Order#1'
const REDRIVE = 'arn:aws:sqs:eu-west-1:111122223333:redrive'
const AGGREGATE = 'ORDER#1'
const BUS = 'arn:aws:events:eu-west-1:111122223333:event-bus/orders'
const DEAD_LETTERS = 'arn:aws:sqs:eu-west-1:111122223333:dead-letters'

describe('the default redrive function', () => {
  const { outbox, template: synthesise } = setUpOutboxStack()
  const template = synthesise()

  it('runs on arm64 with 512 MiB for 60 s, and keeps INFO logs for 30 days', () => {
    expect(resource(template, FUNCTION, 'OutboxRedrive').Properties).toMatchObject({
      Runtime: 'nodejs26.x',
      Architectures: ['arm64'],
      Handler: 'index.handler',
      MemorySize: 512,
      Timeout: 60,
      Environment: { Variables: { POWERTOOLS_LOG_LEVEL: 'INFO' } },
      LoggingConfig: { LogGroup: { Ref: expect.stringMatching(/^OutboxRedriveLogs/) } },
    })
    expect(resource(template, LOGS, 'OutboxRedriveLogs').Properties).toEqual({ RetentionInDays: 30 })
  })

  it('reads the redrive queue, and reports failures per message', () => {
    expect(resource(template, 'AWS::Lambda::EventSourceMapping', 'OutboxRedriveMapping').Properties).toEqual({
      FunctionName: { Ref: expect.stringMatching(/^OutboxRedrive/) },
      EventSourceArn: { 'Fn::GetAtt': [expect.stringMatching(/^OutboxRedriveQueue/), 'Arn'] },
      Enabled: true,
      BatchSize: 10,
      FunctionResponseTypes: ['ReportBatchItemFailures'],
    })
  })

  it('gets exactly the variables that it reads', () => {
    const environment = variables(template, 'OutboxRedrive')
    expect(parseRedriveEnvironment(environment)).toEqual({
      name: outbox.outboxName,
      tableName: expect.stringContaining('OutboxTable'),
      keys: { partitionKey: 'pk', sortKey: 'sk' },
      ttlAttribute: 'obExpiresAt',
    })
    expect(Object.keys(environment).toSorted()).toEqual(
      [...variablesRead(parseRedriveEnvironment, environment), 'POWERTOOLS_LOG_LEVEL'].toSorted(),
    )
  })
})

it('the redrive function gets custom key and TTL attribute names', () => {
  const { template } = setUpOutboxStack({ keys: { partitionKey: 'id' }, ttlAttribute: 'ttl' })
  expect(parseRedriveEnvironment(variables(template(), 'OutboxRedrive'))).toMatchObject({
    keys: { partitionKey: 'id' },
    ttlAttribute: 'ttl',
  })
})

it.each([
  ['memorySize', { memorySize: 256 }, FUNCTION, 'OutboxRedrive', { MemorySize: 256 }],
  [
    'logLevel',
    { logLevel: 'WARN' },
    FUNCTION,
    'OutboxRedrive',
    { Environment: { Variables: { POWERTOOLS_LOG_LEVEL: 'WARN' } } },
  ],
  [
    'logRetention',
    { logRetention: RetentionDays.ONE_DAY },
    LOGS,
    'OutboxRedriveLogs',
    { RetentionInDays: 1 },
  ],
] as const)('`redrive.%s` reaches the template', (_, redrive, type, id, properties) => {
  expect(resource(setUpOutboxStack({ redrive }).template(), type, id).Properties).toMatchObject(properties)
})

describe('the redrive queue', () => {
  it("names the notices' queue as its dead-letter queue, so that SQS can move notices to it", () => {
    const { RedrivePolicy, VisibilityTimeout } = resource(
      defaultTemplate,
      'AWS::SQS::Queue',
      'OutboxRedriveQueue',
    ).Properties
    expect(RedrivePolicy).toEqual({
      deadLetterTargetArn: { 'Fn::GetAtt': [expect.stringMatching(/^OutboxDeadLetterQueue/), 'Arn'] },
      maxReceiveCount: 5,
    })
    expect(VisibilityTimeout).toBe(6 * 60)
  })

  it('has a visibility timeout of at least six function timeouts', () => {
    const { VisibilityTimeout } = resource(
      defaultTemplate,
      'AWS::SQS::Queue',
      'OutboxRedriveQueue',
    ).Properties
    const { Timeout } = resource(defaultTemplate, 'AWS::Lambda::Function', 'OutboxRedrive').Properties
    expect(VisibilityTimeout).toBeGreaterThanOrEqual(6 * Number(Timeout))
  })
})

const redrive = simulator(setUpOutboxStack().template(), 'OutboxRedriveRoleDefaultPolicy')

describe("the redrive function's role", () => {
  it.each<Attempt>([
    { action: 'dynamodb:BatchGetItem', keys: [EVENT] },
    { action: 'dynamodb:UpdateItem', keys: [EVENT] },
    { action: 'sqs:ReceiveMessage', resource: REDRIVE },
    { action: 'sqs:DeleteMessage', resource: REDRIVE },
    { action: 'sqs:ChangeMessageVisibility', resource: REDRIVE },
    { action: 'sqs:GetQueueAttributes', resource: REDRIVE },
  ])('may call $action', async (attempt) => {
    expect(await redrive(attempt)).toBe('Allowed')
  })

  it.each<[string, Attempt]>([
    ['read an aggregate', { action: 'dynamodb:BatchGetItem', keys: [AGGREGATE] }],
    ['change an aggregate', { action: 'dynamodb:UpdateItem', keys: [AGGREGATE] }],
    ['update an item without known keys', { action: 'dynamodb:UpdateItem' }],
    ['put a row', { action: 'dynamodb:PutItem', keys: [EVENT] }],
    ['delete a row', { action: 'dynamodb:DeleteItem', keys: [EVENT] }],
    ['query the index', { action: 'dynamodb:Query', resource: `${TABLE}/index/outbox-by-owner` }],
    ['publish', { action: 'events:PutEvents', resource: BUS }],
    ['send to its queue', { action: 'sqs:SendMessage', resource: REDRIVE }],
    ['receive from the dead-letter queue', { action: 'sqs:ReceiveMessage', resource: DEAD_LETTERS }],
  ])('may not %s', async (_, attempt) => {
    expect(await redrive(attempt)).toBe('ImplicitlyDenied')
  })
})
