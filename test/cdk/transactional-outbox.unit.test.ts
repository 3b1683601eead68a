import { Aspects, Tags } from 'aws-cdk-lib'
import { Match } from 'aws-cdk-lib/assertions'
import { AttributeType, StreamViewType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { ManagedPolicy, PermissionsBoundary } from 'aws-cdk-lib/aws-iam'
import { type CfnEventSourceMapping, CfnFunction } from 'aws-cdk-lib/aws-lambda'
import type { CfnQueue } from 'aws-cdk-lib/aws-sqs'
import { OUTBOX_INDEX } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import { override, resource, setUpOutboxStack, variables, warningsOf } from '../support/cdk/outbox-stack.js'

it('a permissions boundary reaches every role of the outbox', () => {
  const { stack, outbox, template } = setUpOutboxStack({ archive: true })
  PermissionsBoundary.of(outbox).apply(ManagedPolicy.fromManagedPolicyName(stack, 'Boundary', 'limits'))
  const roles = Object.values(template().findResources('AWS::IAM::Role'))
  // Relay, sweeper, redrive, schedule.
  expect(roles).toHaveLength(4)
  for (const { Properties } of roles)
    expect(JSON.stringify(Properties.PermissionsBoundary)).toContain('policy/limits')
})

it('tags reach what holds data, and what runs', () => {
  const { outbox, template } = setUpOutboxStack()
  Tags.of(outbox).add('cost-centre', '42')
  const tag = { Key: 'cost-centre', Value: '42' }
  const synthesised = template()
  for (const type of ['AWS::SQS::Queue', 'AWS::Lambda::Function', 'AWS::IAM::Role', 'AWS::Events::EventBus'])
    synthesised.allResourcesProperties(type, Match.objectLike({ Tags: Match.arrayWith([tag]) }))
  synthesised.hasResourceProperties('AWS::DynamoDB::GlobalTable', {
    Replicas: [Match.objectLike({ Tags: Match.arrayWith([tag]) })],
  })
})

it('an aspect changes what it visits', () => {
  const { outbox, template } = setUpOutboxStack()
  Aspects.of(outbox).add({
    visit: (node) => {
      if (node instanceof CfnFunction) node.tracingConfig = { mode: 'Active' }
    },
  })
  template().allResourcesProperties('AWS::Lambda::Function', { TracingConfig: { Mode: 'Active' } })
})

it('a property that no prop is for can be overridden, of every part', () => {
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
  const { outbox, template } = setUpOutboxStack()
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
  ['relayMapping', 'ParallelizationFactor', 2, 'in any order'],
] as const)('%s with %s overridden to %s is a warning', (part, property, value, text) => {
  const { stack, outbox } = setUpOutboxStack()
  override(outbox[part], property, value)
  expect(warningsOf(stack)).toContainEqual(expect.stringContaining(text))
})

it('a table of the app is checked with its overrides', () => {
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
  expect(warningsOf(stack)).toEqual([expect.stringContaining('needs a stream with new images')])
})
