import { type App, CfnOutput, Duration, Lazy, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { AlarmRule, CompositeAlarm } from 'aws-cdk-lib/aws-cloudwatch'
import { Key } from 'aws-cdk-lib/aws-kms'
import { Topic } from 'aws-cdk-lib/aws-sns'
import type { MonitoringProps, OutboxAlarms } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { audit, setUpDefinedConsumer, shipping } from '../../support/cdk/defined-consumer.js'
import { alarmsOf, setUpMonitoredStack } from '../../support/cdk/monitored-stack.js'

const OF_OUTBOX = [
  'oldest-pending-age',
  'no-heartbeat',
  'rescued',
  'sweeper-errors',
  'sweeps-incomplete',
  'records-unreadable',
  'dead-letters',
  'redrives-refused',
]
const OF_CONSUMER = [
  'consumer-dead-letters',
  'consumer-undelivered',
  'consumer-stalled',
  'consumer-failing',
  'consumer-crashing',
  'keeper-failing',
]
const ESSENTIAL = [...OF_OUTBOX, ...OF_CONSUMER]

function setUp(props: MonitoringProps = {}) {
  const setup = setUpMonitoredStack((stack) => ({
    monitoring: { alarms: 'essential', topic: new Topic(stack, 'Topic'), ...props },
  }))
  return { ...setup, alarms: setup.outbox.monitoring?.alarms as OutboxAlarms }
}

const namesIn = (stack: Stack): string[] =>
  [...alarmsOf(Template.fromStack(stack)).keys()].map((name) => name.replace(/^.*[0-9A-F]{8}-/, ''))
const extraIn = (stack: Stack): string[] => namesIn(stack).filter((name) => !ESSENTIAL.includes(name))

describe("`alarms: 'essential'`", () => {
  it('leaves out 13 alarms, and changes no other resource', () => {
    const { stack, template } = setUp()
    expect(namesIn(stack)).toEqual(ESSENTIAL)
    const small = template().toJSON()['Resources']
    const all = Object.entries<{ Type: string }>(setUp({ alarms: 'all' }).template().toJSON()['Resources'])
    expect(Object.fromEntries(all.filter(([id]) => id in small))).toEqual(small)
    expect(all.filter(([id]) => !(id in small)).map(([, { Type }]) => Type)).toEqual(
      Array(13).fill('AWS::CloudWatch::Alarm'),
    )
  })

  it('keeps the alarms of the archive, the bus, the check and a subscriber', () => {
    const { stack } = setUpMonitoredStack(
      (stack) => ({
        archive: true,
        verify: true,
        customEventBus: true,
        migration: 'listen',
        encryptionKey: new Key(stack, 'Key'),
        monitoring: { alarms: 'essential' },
      }),
      { env: { region: 'eu-west-1' } },
    )
    expect(extraIn(stack)).toEqual([
      'archive-delay',
      'bus-dead-letters',
      'events-missing',
      'verify-failing',
      'subscriber-backlog',
      'subscriber-dropped',
    ])
  })

  it("applies to the outbox's consumer in another stack", () => {
    const { stack, outbox } = setUp()
    const other = new Stack(stack.node.root as App, 'Other')
    outbox.addConsumer(audit, { scope: other, handler: handlerFunction(other) })
    expect(namesIn(other)).toEqual(OF_CONSUMER)
  })

  it('applies to a consumer that knows only a bus', () => {
    expect(namesIn(setUpDefinedConsumer(shipping, { monitoring: { alarms: 'essential' } }).stack)).toEqual(
      OF_CONSUMER,
    )
  })

  it('keeps an alarm that the app reads by its name, with its topic and its place on the dashboard', () => {
    const { stack, outbox, consumer, alarms, template } = setUp({ dashboard: true })
    alarms.outage.addAlarmAction({ bind: () => ({ alarmActionArn: 'own' }) })
    new CfnOutput(stack, 'Outage', { value: alarms.outage.alarmArn })
    const { consumerNewDeadLetters } = outbox.monitoring?.monitorConsumer(consumer) ?? {}
    new CfnOutput(stack, 'Letters', { value: consumerNewDeadLetters?.alarmArn ?? '' })

    expect(extraIn(stack)).toEqual(['outage', 'consumer-new-dead-letters'])
    const topic = { Ref: expect.stringMatching(/^Topic/) }
    const made = alarmsOf(template())
    expect(made.get('outage')?.AlarmActions).toEqual([topic, 'own'])
    expect(made.get('consumer-new-dead-letters')?.AlarmActions).toEqual([topic])
    expect(JSON.stringify(template().findResources('AWS::CloudWatch::Dashboard'))).toContain(
      'OutboxMonitoringOutage',
    )
  })

  it('keeps an alarm that the app first reads at synth', () => {
    const { stack, alarms } = setUp()
    new CfnOutput(stack, 'Denied', { value: Lazy.string({ produce: () => alarms.denied.alarmArn }) })
    expect(extraIn(stack)).toEqual(['denied'])
  })

  it('keeps an alarm whose threshold the app sets', () => {
    expect(extraIn(setUp({ iteratorAge: Duration.minutes(1), handedOver: 0 }).stack)).toEqual([
      'iterator-age',
      'handed-over',
    ])
  })

  it('gains no alarm from a loop over all of them', () => {
    const { stack, alarms } = setUp()
    new CompositeAlarm(stack, 'Any', { alarmRule: AlarmRule.anyOf(...Object.values(alarms)) })
    expect(Object.values(alarms)).toHaveLength(OF_OUTBOX.length)
    expect(extraIn(stack)).toEqual([])
  })
})

it.each([['minimal'], [false], [['essential']]])('refuses `alarms: %j`', (alarms) => {
  const error = "Expected `alarms` to be 'recommended', 'essential' or 'all', got "
  expect(() => setUp({ alarms } as never)).toThrow(error)
  expect(() => setUpDefinedConsumer(shipping, { monitoring: { alarms } })).toThrow(error)
})
