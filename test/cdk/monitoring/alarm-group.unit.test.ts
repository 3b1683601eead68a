import { isDeepStrictEqual } from 'node:util'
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
  'consumer-new-dead-letters',
  'consumer-failing',
  'consumer-crashing',
  'keeper-failing',
]
const RECOMMENDED = [...OF_OUTBOX, ...OF_CONSUMER]

function setUp(props: MonitoringProps = {}) {
  const setup = setUpMonitoredStack((stack) => ({
    monitoring: { topic: new Topic(stack, 'Topic'), ...props },
  }))
  return { ...setup, alarms: setup.outbox.monitoring?.alarms as OutboxAlarms }
}

const namesIn = (stack: Stack): string[] =>
  [...alarmsOf(Template.fromStack(stack)).keys()].map((name) => name.replace(/^.*[0-9A-F]{8}-/, ''))
const extraIn = (stack: Stack): string[] => namesIn(stack).filter((name) => !RECOMMENDED.includes(name))

describe('the default set of alarms', () => {
  it('leaves out 12 alarms, and changes no other resource but the sweeper', () => {
    const { stack, template } = setUp()
    expect(namesIn(stack)).toEqual(RECOMMENDED)
    const small = template().toJSON()['Resources']
    const all = Object.entries<{ Type: string }>(setUp({ alarms: 'all' }).template().toJSON()['Resources'])
    const changed = all.filter(([id, resource]) => id in small && !isDeepStrictEqual(resource, small[id]))
    // It reports a gauge's 0 only if an alarm reads that gauge.
    expect(changed.map(([id]) => id)).toEqual([expect.stringMatching(/^OutboxSweeper[0-9A-F]{8}$/)])
    expect(all.filter(([id]) => !(id in small)).map(([, { Type }]) => Type)).toEqual(
      Array(12).fill('AWS::CloudWatch::Alarm'),
    )
  })

  it("is what `alarms: 'recommended'` gives", () => {
    expect(setUp({ alarms: 'recommended' }).template().toJSON()).toEqual(setUp().template().toJSON())
  })

  it('keeps the alarms of the archive, the bus, the check and a subscriber', () => {
    const { stack } = setUpMonitoredStack(
      (stack) => ({
        archive: true,
        verify: true,
        customEventBus: true,
        migration: 'listen',
        encryptionKey: new Key(stack, 'Key'),
        monitoring: {},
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
    expect(namesIn(setUpDefinedConsumer(shipping, { monitoring: {} }).stack)).toEqual(OF_CONSUMER)
  })

  it('keeps an alarm that the app reads by its name, with its topic and its place on the dashboard', () => {
    const { stack, alarms, template } = setUp({ dashboard: true })
    alarms.outage.addAlarmAction({ bind: () => ({ alarmActionArn: 'own' }) })
    new CfnOutput(stack, 'Outage', { value: alarms.outage.alarmArn })

    expect(extraIn(stack)).toEqual(['outage'])
    const topic = { Ref: expect.stringMatching(/^Topic/) }
    const made = alarmsOf(template())
    expect(made.get('outage')?.AlarmActions).toEqual([topic, 'own'])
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

it.each([['essential'], [false], [['all']]])('refuses `alarms: %j`', (alarms) => {
  const error = "Expected `alarms` to be 'all', or be left out for the recommended alarms, got "
  expect(() => setUp({ alarms } as never)).toThrow(error)
})
