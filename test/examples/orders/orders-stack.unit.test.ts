import { App } from 'aws-cdk-lib'
import { Annotations, Match, Template } from 'aws-cdk-lib/assertions'
import { describe, expect, it } from 'vitest'
import { OrdersStack } from '../../../examples/orders/orders-stack.js'

// `npm run synth` bundles the functions, so these tests can skip that.
const app = new App({ context: { 'aws:cdk:bundling-stacks': [] } })
const stack = new OrdersStack(app, 'Orders')
const assembly = app.synth()
const template = Template.fromStack(stack)

describe('the example stack', () => {
  it('can be deployed to any account and Region', () => {
    expect(assembly.getStackArtifact(stack.artifactId).environment.name).toBe(
      'aws://unknown-account/unknown-region',
    )
  })

  it('lets only signed requests call its API', () => {
    template.hasResourceProperties('AWS::Lambda::Url', { AuthType: 'AWS_IAM' })
  })

  it('gives every function an explicit runtime, and every log a retention', () => {
    const functions = Object.values(template.findResources('AWS::Lambda::Function'))
    expect(functions).toHaveLength(9)
    for (const { Properties } of functions)
      expect(Properties).toMatchObject({
        Runtime: 'nodejs26.x',
        LoggingConfig: { LogGroup: { Ref: expect.anything() } },
      })
    for (const { Properties } of Object.values(template.findResources('AWS::Logs::LogGroup')))
      expect(Properties.RetentionInDays).toBeGreaterThan(0)
  })

  it('sends shipping two event types, and audit every order event', () => {
    const patterns = Object.values(template.findResources('AWS::Events::Rule')).map(
      ({ Properties }) => Properties.EventPattern,
    )
    expect(patterns).toContainEqual(
      expect.objectContaining({ source: ['orders'], 'detail-type': ['OrderPaid', 'OrderCancelled'] }),
    )
    expect(patterns).toContainEqual(
      expect.objectContaining({ source: ['orders'], detail: { metadata: { aggregateType: ['Order'] } } }),
    )
  })

  it("keeps shipping's inbox in the table of the shipments", () => {
    template.hasResourceProperties('AWS::Lambda::Function', {
      Environment: {
        Variables: Match.objectLike({
          OUTBOX_CONSUMER_NAME: 'shipping',
          OUTBOX_INBOX_TABLE_NAME: { Ref: Match.stringLikeRegexp('^ShippingTable') },
        }),
      },
    })
  })

  it('archives its events in a bucket that survives the stack', () => {
    const buckets = template.findResources('AWS::S3::Bucket')
    expect(buckets['OutboxArchiveAAAD4773']?.['DeletionPolicy']).toMatch(/^Retain/)
  })

  it('sends every alarm to its topic, and synthesises without a warning', () => {
    template.allResourcesProperties('AWS::CloudWatch::Alarm', {
      AlarmActions: [{ Ref: Match.stringLikeRegexp('^AlarmTopic') }],
    })
    Annotations.fromStack(stack).hasNoWarning('*', Match.anyValue())
  })

  // Earlier releases deployed these. Another ID would leave waiting events behind, and another name the inbox records.
  it.each([
    ['shipping', ['ShippingConsumerQueue02AC727C', 'ShippingTable22E7765A']],
    ['notifications', ['NotificationsConsumerQueue3143D668', 'NotificationsConsumerInbox9D659DA7']],
    ['audit', ['AuditConsumerQueueEFC3312C', 'AuditTable18A3095C']],
  ])('keeps the name, the queue and the table of %s', (name, logicalIds) => {
    expect(Object.keys(template.toJSON()['Resources'])).toEqual(expect.arrayContaining(logicalIds))
    template.hasResourceProperties('AWS::Lambda::Function', {
      Environment: { Variables: Match.objectLike({ OUTBOX_CONSUMER_NAME: name }) },
    })
  })

  it.each([
    'OrdersUrl',
    'AlarmTopicArn',
    'TableName',
    'EventBusName',
    'DeadLetterQueueUrl',
    'RedriveQueueUrl',
    'ShippingTableName',
    'ShippingQueueUrl',
    'NotificationsQueueUrl',
    'MailQueueUrl',
    'AuditTableName',
    'AuditQueueUrl',
  ])('has the output %s', (output) => {
    template.hasOutput(output, {})
  })
})
