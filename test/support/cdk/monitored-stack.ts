import type { Stack, StackProps } from 'aws-cdk-lib'
import type { Template } from 'aws-cdk-lib/assertions'
import type { OutboxConsumer, TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { defineConsumer } from '../../../lib/consumer/setup/define-consumer.js'
import { handlerFunction } from './consumer-stack.js'
import { type OutboxStackSetup, setUpOutboxStack } from './outbox-stack.js'

export interface MonitoredStackSetup extends OutboxStackSetup {
  readonly consumer: OutboxConsumer
}

/** The stack `Shop` with an outbox `Outbox` and its consumer `Shipping`. */
export function setUpMonitoredStack(
  props: (stack: Stack) => TransactionalOutboxProps = () => ({}),
  stackProps?: StackProps,
): MonitoredStackSetup {
  const setup = setUpOutboxStack(props, stackProps)
  const handler = handlerFunction(setup.stack)
  const shipping = defineConsumer('Shipping', { allEventsOf: 'Order', effects: 'repeatable' })
  return { ...setup, consumer: setup.outbox.addConsumer(shipping, { handler }) }
}

/** An alarm's properties in the template. */
export interface AlarmProperties {
  readonly AlarmName: string
  readonly AlarmDescription: string | { readonly 'Fn::Join': readonly [string, readonly unknown[]] }
  readonly Namespace?: string
  readonly MetricName?: string
  readonly Dimensions?: readonly { readonly Name: string; readonly Value: unknown }[]
  readonly Metrics?: readonly {
    readonly Expression?: string
    readonly MetricStat?: {
      readonly Metric: Pick<AlarmProperties, 'Namespace' | 'MetricName' | 'Dimensions'>
    }
  }[]
  readonly AlarmActions?: readonly unknown[]
  readonly OKActions?: readonly unknown[]
  readonly [property: string]: unknown
}

/** A template's alarms by the last part of their names, such as `oldest-pending-age`. */
export function alarmsOf(template: Template): ReadonlyMap<string, AlarmProperties> {
  const alarms = Object.values(template.findResources('AWS::CloudWatch::Alarm')).map(
    ({ Properties }): AlarmProperties => Properties,
  )
  return new Map(
    alarms.map((alarm) => [
      alarm.AlarmName.replace(/^Shop-Outbox(-Shipping|-DeadLetterKeeper)?-[0-9A-F]{8}-/, ''),
      alarm,
    ]),
  )
}

/** An alarm's description, with each reference as JSON. */
export function descriptionText(description: AlarmProperties['AlarmDescription']): string {
  if (typeof description === 'string') return description
  return description['Fn::Join'][1]
    .map((part) => (typeof part === 'string' ? part : JSON.stringify(part)))
    .join('')
}
