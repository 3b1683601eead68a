import { type App, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { Key } from 'aws-cdk-lib/aws-kms'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { OutboxConsumer, OutboxMonitoring } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction, type UntypedProps } from '../../support/cdk/consumer-stack.js'
import { audit, ledger, setUpDefinedConsumer, shipping } from '../../support/cdk/defined-consumer.js'
import { messageOf, resource, setUpOutboxStack, warningsOf } from '../../support/cdk/outbox-stack.js'

const ALARM = 'AWS::CloudWatch::Alarm'

describe('the alarms of a standalone consumer', () => {
  /** The alarms of a consumer in a stack of its own, beside an outbox that notifies a topic. */
  function alarmsOf(origin: 'outbox' | 'bus' | 'bus and topic', monitorsLater: boolean): object {
    const { stack, outbox } = setUpOutboxStack((stack) => ({
      monitoring: { topic: new Topic(stack, 'Topic'), notifyWhenOk: true },
    }))
    const other = new Stack(stack.node.root as App, 'Other')
    const handler = handlerFunction(other)
    const bus = { handler, eventBus: outbox.eventBus, source: outbox.source }
    const monitoring = { topic: stack.node.findChild('Topic') as Topic, notifyWhenOk: true }
    const props = { outbox: { handler, outbox }, bus, 'bus and topic': { ...bus, monitoring } }[origin]
    const consumer = new OutboxConsumer(other, 'Audit', audit, props)
    if (monitorsLater) outbox.monitoring?.monitorConsumer(consumer)
    expect([...warningsOf(stack), ...warningsOf(other)]).toEqual([])
    return Template.fromStack(other).findResources(ALARM)
  }

  it('are those of `monitorConsumer`, and a later call neither doubles them nor their actions', () => {
    const expected = alarmsOf('outbox', false)
    expect(Object.keys(expected)).toHaveLength(7)
    expect(alarmsOf('outbox', true)).toEqual(expected)
    expect(alarmsOf('bus', true)).toEqual(expected)
    expect(alarmsOf('bus and topic', true)).toEqual(expected)
  })

  it('notify its own topic, and may use its key and pass its policy', () => {
    const { stack, consumer } = setUpDefinedConsumer(shipping, (stack) => ({
      monitoring: {
        topic: new Topic(stack, 'Topic', { masterKey: new Key(stack, 'Key'), enforceSSL: true }),
      },
    }))
    const template = Template.fromStack(stack)

    template.resourcePropertiesCountIs(ALARM, { AlarmActions: [{ Ref: 'TopicBFC7AF6E' }] }, 7)
    expect(Object.keys(consumer.ownAlarms ?? {})).toHaveLength(7)
    for (const policy of [
      resource(template, 'AWS::KMS::Key', 'Key'),
      resource(template, 'AWS::SNS::TopicPolicy', 'Topic'),
    ])
      expect(JSON.stringify(policy)).toContain('cloudwatch.amazonaws.com')
  })

  it.each<readonly [(stack: Stack) => UntypedProps, string]>([
    [() => ({ monitoring: true }), 'Expected `monitoring` to be `false` or an object'],
    [() => ({ monitoring: { dashboard: true } }), '`monitoring` has only topic, notifyWhenOk.'],
    [() => ({ monitoring: { alarms: 'recommended' } }), 'Expected no `monitoring.alarms`: only an outbox'],
    [() => ({ monitoring: { topic: 'arn' } }), 'Expected `monitoring.topic` to be a construct'],
    [() => ({ monitoring: { notifyWhenOk: true } }), 'Expected a `topic` with `notifyWhenOk`'],
    [(stack) => ({ monitoring: { topic: new Topic(stack, 'Topic', { fifo: true }) } }), 'a standard topic'],
  ])('refuse a wrong `monitoring`: %#', (props, text) => {
    expect(messageOf(() => setUpDefinedConsumer(shipping, props))).toContain(text)
  })

  it("are the outbox's business, if there is one", () => {
    const { stack, outbox } = setUpOutboxStack()
    const props = { handler: handlerFunction(stack), outbox, monitoring: false }
    expect(messageOf(() => new OutboxConsumer(stack, 'Audit', audit, props as never))).toContain(
      'Expected no `monitoring` with `outbox`',
    )
  })
})

describe('`monitoring: false`', () => {
  it('on a consumer creates no alarms, and no warning', () => {
    const { stack } = setUpDefinedConsumer(shipping, { monitoring: false })
    Template.fromStack(stack).resourceCountIs(ALARM, 0)
    expect(warningsOf(stack)).toEqual([])
  })

  it('on an outbox gives alarms only to the consumers that a monitoring of your own watches', () => {
    const { stack, outbox } = setUpOutboxStack({ monitoring: false })
    const consumers = [audit, shipping, ledger].map((definition) =>
      outbox.addConsumer(definition, { handler: handlerFunction(stack, definition.name) }),
    )
    const monitoring = new OutboxMonitoring(stack, 'Monitoring', { outbox, topic: new Topic(stack, 'Topic') })
    for (const consumer of consumers.slice(0, 1)) monitoring.monitorConsumer(consumer)

    const stalled = Object.keys(Template.fromStack(stack).findResources(ALARM)).filter((id) =>
      id.includes('ConsumerStalled'),
    )
    expect(stalled).toEqual([expect.stringMatching(/^OutboxAudit/)])
    expect(warningsOf(stack)).toEqual([])
  })
})
