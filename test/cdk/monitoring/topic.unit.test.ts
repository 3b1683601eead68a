import { App, CfnParameter, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { type ITopic, Topic } from 'aws-cdk-lib/aws-sns'
import { OutboxConsumer, TransactionalOutbox } from 'serverless-outbox/cdk'
import { describe, expect, it, onTestFinished } from 'vitest'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { alarmsOf } from '../../support/cdk/monitored-stack.js'
import { setUpOutboxStack } from '../../support/cdk/outbox-stack.js'

const ALARM = 'AWS::CloudWatch::Alarm'
const OF_OUTBOX = 19

describe('the alarms of a consumer', () => {
  it('are in its own stack, and tie no stack to it', () => {
    const app = new App()
    const shop = new Stack(app, 'Shop')
    const shipping = new Stack(app, 'Shipping')
    const outbox = new TransactionalOutbox(shop, 'Outbox', { monitoring: { dashboard: true } })
    outbox.addConsumer('Shipping', {
      scope: shipping,
      allEventsOf: 'Order',
      handler: handlerFunction(shipping),
    })
    Template.fromStack(shop).resourceCountIs(ALARM, OF_OUTBOX)
    const template = Template.fromStack(shipping)
    expect(
      Object.values(template.findResources(ALARM))
        .map(({ Properties }) => Properties.AlarmName)
        .sort(),
    ).toEqual([
      expect.stringMatching(/^Shipping-[0-9A-F]{8}-consumer-dead-letters$/),
      expect.stringMatching(/^Shipping-[0-9A-F]{8}-consumer-undelivered$/),
    ])
    expect(shop.dependencies).toEqual([])
    expect(JSON.stringify([template.toJSON(), Template.fromStack(shop).toJSON()])).not.toContain(
      'Fn::ImportValue',
    )
  })

  it('of one that was made otherwise are made when asked for, once', () => {
    const { outbox, stack, template } = setUpOutboxStack()
    const handler = handlerFunction(stack)
    const consumer = new OutboxConsumer(stack, 'Shipping', { outbox, allEventsOf: 'Order', handler })
    const made = outbox.monitoring?.monitorConsumer(consumer)
    expect(Object.keys(made ?? {})).toEqual(['consumerDeadLetters', 'consumerUndelivered'])
    expect(outbox.monitoring?.monitorConsumer(consumer)).toBe(made)
    template().resourceCountIs(ALARM, OF_OUTBOX + 2)
  })

  it('are none where the outbox has none', () => {
    const { outbox, stack, template } = setUpOutboxStack({ monitoring: false })
    outbox.addConsumer('Shipping', { allEventsOf: 'Order', handler: handlerFunction(stack) })
    expect([...alarmsOf(template()).keys()]).toEqual([])
  })
})

describe('the topic of a consumer in another stack', () => {
  function synthesise({
    context = {},
    hasConsumer = true,
    topic = (stack: Stack): ITopic => new Topic(stack, 'Bell'),
  } = {}) {
    const app = new App({ context })
    const shop = new Stack(app, 'Shop')
    const scope = new Stack(app, 'Shipping')
    const outbox = new TransactionalOutbox(shop, 'Outbox', {
      monitoring: { topic: topic(shop), notifyWhenOk: true },
    })
    const handler = handlerFunction(scope)
    if (hasConsumer) outbox.addConsumer('Shipping', { scope, allEventsOf: 'Order', handler })
    const outputs = Object.values(Template.fromStack(shop).findOutputs('*'))
    return {
      exported: outputs.flatMap(({ Export }) => Export?.Name ?? []),
      consumer: JSON.stringify(Template.fromStack(scope).toJSON()),
    }
  }
  const EXPORT = 'Shop:ExportsOutputRefBell68880FDECC231643'

  it('is not imported, so that the consumer can be removed', () => {
    const { consumer } = synthesise()
    expect(consumer).not.toContain('Fn::ImportValue')
    expect(consumer).toContain('"AlarmActions":[{"Fn::GetStackOutput":{"StackName":"Shop"')
  })

  it('is not imported when a parameter holds its ARN either', () => {
    const topic = (stack: Stack): ITopic =>
      Topic.fromTopicArn(stack, 'Bell', new CfnParameter(stack, 'Arn').valueAsString)
    expect(synthesise({ topic }).consumer).not.toContain('Fn::ImportValue')
  })

  it('keeps the export that a deployed consumer may still import', () => {
    expect(synthesise().exported).toEqual([EXPORT])
  })

  it('is not exported in an app with weak references', () => {
    const context = { '@aws-cdk/core:defaultCrossStackReferences': 'weak' }
    expect(synthesise({ context }).exported).toEqual([])
  })

  it('needs no reference when it is given by its ARN', () => {
    const arn = 'arn:aws:sns:eu-west-1:111122223333:bell'
    expect(synthesise({ topic: (stack) => Topic.fromTopicArn(stack, 'Bell', arn) })).toEqual({
      exported: [],
      consumer: expect.stringContaining(`"AlarmActions":["${arn}"]`),
    })
  })

  it('stays exported after the last consumer is gone, with a CDK that can only import', () => {
    const { consumeReference } = Stack
    onTestFinished(() => {
      Stack.consumeReference = consumeReference
    })
    Reflect.set(Stack, 'consumeReference', undefined)
    expect(synthesise().exported).toEqual([EXPORT])
    expect(synthesise({ hasConsumer: false }).exported).toEqual([EXPORT])
  })
})
