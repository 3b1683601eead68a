import { App } from 'aws-cdk-lib'
import { Match, Template } from 'aws-cdk-lib/assertions'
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
    expect(functions).toHaveLength(10)
    for (const { Properties } of functions)
      expect(Properties).toMatchObject({
        Runtime: 'nodejs24.x',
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

  it.each([
    'OrdersUrl',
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
