import { Aspects, CfnParameter, Duration, Fn, type Stack, Tags } from 'aws-cdk-lib'
import { Annotations, Match } from 'aws-cdk-lib/assertions'
import { AttributeType, StreamViewType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { ManagedPolicy, PermissionsBoundary } from 'aws-cdk-lib/aws-iam'
import { Key } from 'aws-cdk-lib/aws-kms'
import { type CfnEventSourceMapping, CfnFunction } from 'aws-cdk-lib/aws-lambda'
import type { CfnQueue } from 'aws-cdk-lib/aws-sqs'
import { OUTBOX_INDEX, OutboxConsumer } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction, ORDERED, setUpConsumerStack } from '../support/cdk/consumer-stack.js'
import { shipping } from '../support/cdk/defined-consumer.js'
import {
  override,
  resource,
  setUpOutboxStack,
  synthErrorsOf,
  variables,
  warningsOf,
} from '../support/cdk/outbox-stack.js'

const defaultTemplate = setUpOutboxStack().template()
const ENV = { env: { account: '111122223333', region: 'eu-west-1' } }

const { outbox } = setUpOutboxStack()

it('`outboxName` is built from the stack name and the path, and is the same in every synth', () => {
  expect(outbox.outboxName).toBe(setUpOutboxStack().outbox.outboxName)
  expect(outbox.outboxName).toMatch(/^Shop-Outbox-[0-9A-F]{8}$/)
})

// A bus must have a name, so the CDK builds one from the stack name and the path.
it('no resource has a physical name', () => {
  const { Resources } = defaultTemplate.toJSON() as {
    Resources: Record<string, { Type: string; Properties?: Record<string, unknown> }>
  }
  const names = Object.values(Resources)
    .filter(({ Type }) => Type !== 'AWS::Events::EventBus' && Type !== 'AWS::IAM::Policy')
    .flatMap(({ Type, Properties = {} }) =>
      Object.keys(Properties)
        .filter((property) => /^(Name|.*(Table|Queue|Function|Role|Bucket|LogGroup)Name)$/.test(property))
        // On a mapping or an invoke config, this is only a reference to the function.
        .filter((property) => !(/^AWS::Lambda::Event/.test(Type) && property === 'FunctionName'))
        .map((property) => `${Type}.${property}`),
    )
  expect(names).toEqual([])
})

it('there are no warnings by default, or with a key of the app', () => {
  for (const props of [{}, (stack: Stack) => ({ encryptionKey: new Key(stack, 'Key') })]) {
    const { stack } = setUpOutboxStack(props, ENV)
    expect(Annotations.fromStack(stack).findWarning('*', Match.anyValue())).toEqual([])
  }
})

describe('changing a props object after using it', () => {
  it('does not change the outbox', () => {
    const props = {
      retention: Duration.days(7),
      relay: { retryAttempts: 500 },
      sweeper: { grace: Duration.hours(2), giveUpAfter: Duration.hours(1) },
      retry: { backoffCap: Duration.minutes(30) },
    }
    const { stack, template } = setUpOutboxStack(props)
    props.retention = Duration.days(1)
    props.relay.retryAttempts = 900
    props.sweeper.grace = Duration.hours(5)
    props.retry.backoffCap = Duration.hours(2)
    template().hasResourceProperties('AWS::Lambda::EventSourceMapping', { MaximumRetryAttempts: 500 })
    expect(variables(template(), 'OutboxSweeper')).toMatchObject({ OUTBOX_GRACE_SECONDS: '7200' })
    expect(warningsOf(stack)).toEqual([])
  })

  it('does not change the consumer', () => {
    const { stack, outbox, template } = setUpOutboxStack()
    const retry = { giveUpAfter: Duration.hours(6) }
    const props = { outbox, handler: handlerFunction(stack), retry, visibilityTimeout: Duration.minutes(5) }
    new OutboxConsumer(stack, 'Shipping', shipping, props)
    props.visibilityTimeout = Duration.minutes(9)
    retry.giveUpAfter = Duration.hours(1)
    expect(resource(template(), 'AWS::SQS::Queue', 'ShippingQueue').Properties).toMatchObject({
      VisibilityTimeout: 300,
    })
    expect(variables(template(), 'Handler')).toMatchObject({ OUTBOX_RETRY_GIVE_UP_SECONDS: '21600' })
  })

  it("does not change the consumer's `hold`", () => {
    const hold = { deadline: Duration.hours(2) }
    const { template } = setUpConsumerStack({ ...ORDERED, hold })
    hold.deadline = Duration.minutes(1)
    expect(variables(template(), 'Handler')).toMatchObject({ OUTBOX_HOLD_DEADLINE_SECONDS: '7200' })
  })
})

describe('aspects and overrides', () => {
  it('a permissions boundary reaches every role of the outbox', () => {
    const { stack, outbox, template } = setUpOutboxStack({ archive: true })
    PermissionsBoundary.of(outbox).apply(ManagedPolicy.fromManagedPolicyName(stack, 'Boundary', 'limits'))
    const roles = Object.values(template().findResources('AWS::IAM::Role'))
    // The relay, the sweeper, the redrive function and the schedule each have a role.
    expect(roles).toHaveLength(4)
    for (const { Properties } of roles)
      expect(JSON.stringify(Properties.PermissionsBoundary)).toContain('policy/limits')
  })

  it('tags reach the table, queues, functions, roles and bus', () => {
    const { outbox, template } = setUpOutboxStack()
    Tags.of(outbox).add('cost-centre', '42')
    const tag = { Key: 'cost-centre', Value: '42' }
    const synthesised = template()
    for (const type of [
      'AWS::SQS::Queue',
      'AWS::Lambda::Function',
      'AWS::IAM::Role',
      'AWS::Events::EventBus',
    ])
      synthesised.allResourcesProperties(type, Match.objectLike({ Tags: Match.arrayWith([tag]) }))
    synthesised.hasResourceProperties('AWS::DynamoDB::GlobalTable', {
      Replicas: [Match.objectLike({ Tags: Match.arrayWith([tag]) })],
    })
  })

  it('an aspect can change every function', () => {
    const { outbox, template } = setUpOutboxStack()
    Aspects.of(outbox).add({
      visit: (node) => {
        if (node instanceof CfnFunction) node.tracingConfig = { mode: 'Active' }
      },
    })
    template().allResourcesProperties('AWS::Lambda::Function', { TracingConfig: { Mode: 'Active' } })
  })

  it("escape hatches can change the relay's mapping and the dead-letter queue", () => {
    const { outbox, template } = setUpOutboxStack()
    const mapping = outbox.relayMapping.node.defaultChild as CfnEventSourceMapping
    mapping.addPropertyOverride('MaximumRetryAttempts', 1000)
    const queue = outbox.deadLetterQueue.node.defaultChild as CfnQueue
    queue.messageRetentionPeriod = 60 * 60
    const synthesised = template()
    expect(
      resource(synthesised, 'AWS::Lambda::EventSourceMapping', 'OutboxRelayMapping').Properties,
    ).toMatchObject({ MaximumRetryAttempts: 1000 })
    expect(resource(synthesised, 'AWS::SQS::Queue', 'OutboxDeadLetterQueue').Properties).toMatchObject({
      MessageRetentionPeriod: 3600,
    })
  })

  it('defaults follow the overrides that they depend on', () => {
    const { outbox, template } = setUpOutboxStack({ sweeper: { interval: Duration.minutes(10) } })
    override(outbox.relayFunction, 'Timeout', 600)
    override(outbox.relayMapping, 'MaximumRecordAgeInSeconds', 7200)
    override(outbox.sweeperFunction, 'Timeout', 300)
    override(outbox.redriveFunction, 'Timeout', 600)
    override(outbox.redriveFunction, 'ReservedConcurrentExecutions', 3)
    const synthesised = template()
    expect(variables(synthesised, 'OutboxSweeper')).toMatchObject({
      OUTBOX_RELAY_TIMEOUT_SECONDS: '600',
      OUTBOX_GRACE_SECONDS: String(7200 + 600 + 600),
      OUTBOX_LEASE_SECONDS: '600',
    })
    synthesised.hasResourceProperties('AWS::SQS::Queue', { VisibilityTimeout: 3600 })
    synthesised.hasResourceProperties('AWS::Lambda::EventSourceMapping', {
      ScalingConfig: { MaximumConcurrency: 3 },
    })
  })

  it.each([
    ['sweeperFunction', 'Timeout', 30, '`sweeper.timeout`'],
    ['relayFunction', 'Timeout', 10, '`relay.timeout`'],
    ['relayMapping', 'MaximumRetryAttempts', 3, '`relay.retryAttempts`'],
    ['relayMapping', 'MaximumRecordAgeInSeconds', -1, '`relay.maxRecordAge`'],
  ] as const)('synth fails when an override on %s sets %s to %s', (part, property, value, text) => {
    const { stack, outbox } = setUpOutboxStack()
    override(outbox[part], property, value)
    expect(synthErrorsOf(stack)).toContainEqual(expect.stringContaining(text))
  })

  it('synth only warns if the settings depend on a value that only the deployment knows', () => {
    const { stack, outbox } = setUpOutboxStack()
    override(outbox.relayMapping, 'MaximumRetryAttempts', 30)
    override(outbox.relayMapping, 'MaximumRecordAgeInSeconds', new CfnParameter(stack, 'Age').valueAsString)
    expect(warningsOf(stack)).toEqual([expect.stringMatching(/`relay.retryAttempts`.*overridden/)])
  })

  it('synth checks a table of the app after its overrides', () => {
    const { stack, outbox } = setUpOutboxStack((scope) => ({
      table: new TableV2(scope, 'Orders', {
        partitionKey: { name: 'pk', type: AttributeType.STRING },
        sortKey: { name: 'sk', type: AttributeType.STRING },
        dynamoStream: StreamViewType.NEW_IMAGE,
        globalSecondaryIndexes: [OUTBOX_INDEX],
      }),
    }))
    override(outbox.table, 'TimeToLiveSpecification', { AttributeName: 'expiresAt', Enabled: true })
    override(outbox.table, 'StreamSpecification.StreamViewType', 'KEYS_ONLY')
    expect(synthErrorsOf(stack)).toEqual([expect.stringContaining('needs a stream with new images')])
  })

  it('synth only warns about an override of the table that a condition decides', () => {
    const { stack, outbox } = setUpOutboxStack()
    override(outbox.table, 'TimeToLiveSpecification.Enabled', Fn.conditionIf('IsProduction', true, false))
    const [on, off] = ['NEW_IMAGE', 'KEYS_ONLY'].map((StreamViewType) => ({ StreamViewType }))
    override(outbox.table, 'StreamSpecification', Fn.conditionIf('IsProduction', on, off))
    expect(warningsOf(stack)).toEqual([
      expect.stringMatching(/needs a stream.*overridden/),
      expect.stringContaining("Only the deployment knows the table's time to live"),
    ])
  })
})
