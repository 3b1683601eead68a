// A bus accepts an event whether or not anything listens. So a consumer's keeper checks that its queue is connected.

import {
  DescribeRuleCommand,
  type EventBridgeClient,
  ListTargetsByRuleCommand,
} from '@aws-sdk/client-eventbridge'
import { DescribeSubscriberCommand, type EventBridgeV2Client } from '@aws-sdk/client-eventbridgev2'
import { errorName, isNotFound } from '../errors.js'
import { CONSUMER_METRIC } from '../telemetry/names.js'
import type { TelemetrySink } from '../telemetry/sink.js'
import { parseRuleArn } from '../util/rule-arn.js'

interface ConnectionCheckOptions {
  readonly classicBus: Pick<EventBridgeClient, 'send'>
  readonly customBus: Pick<EventBridgeV2Client, 'send'>
  readonly queueName: string
  /** Each is set only if the app means it to fill the queue. During a migration, both are. */
  readonly ruleArn?: string
  readonly subscriberArn?: string
  readonly telemetry: TelemetrySink
}

/** Says what is wrong, if anything is. */
type Fault = string | undefined

/** Reports a rule or subscriber that sends no events to the queue. It never throws, because the keeper has other work. */
export async function checkConnection(options: ConnectionCheckOptions): Promise<void> {
  const { ruleArn, subscriberArn, telemetry } = options
  const report = async (kind: string, read: Promise<Fault>): Promise<boolean> => {
    const fault = await read.catch((error: unknown): Fault => {
      if (isNotFound(error)) return 'was deleted'
      const lacksKey = error instanceof Error && /\bkms\b/i.test(error.message)
      const fix = lacksKey ? ": the keeper needs kms:Decrypt on the bus's key" : ''
      telemetry.warn(`Could not check the consumer's ${kind}${fix}`, { errorCode: errorName(error) })
      return undefined
    })
    if (fault !== undefined) telemetry.error(`The consumer's ${kind} ${fault}`, {})
    return fault !== undefined
  }
  const broken = await Promise.all([
    ruleArn !== undefined && report('rule', ruleFault(ruleArn, options)),
    subscriberArn !== undefined && report('subscriber', subscriberFault(subscriberArn, options)),
  ])
  // The alarm counts the runs that found a fault.
  telemetry.count(CONSUMER_METRIC.disconnected, broken.includes(true) ? 1 : 0)
  telemetry.flush()
}

async function ruleFault(arn: string, { classicBus, queueName }: ConnectionCheckOptions): Promise<Fault> {
  const { bus: EventBusName, name } = parseRuleArn(arn) ?? {}
  const { State } = await classicBus.send(new DescribeRuleCommand({ EventBusName, Name: name }))
  if (State === 'DISABLED') return 'is disabled'
  const { Targets = [] } = await classicBus.send(new ListTargetsByRuleCommand({ EventBusName, Rule: name }))
  return Targets.some(({ Arn }) => Arn?.endsWith(`:${queueName}`)) ? undefined : 'has lost its target'
}

/** A subscriber's target cannot change. */
async function subscriberFault(SubscriberArn: string, { customBus }: ConnectionCheckOptions): Promise<Fault> {
  const { State, Revoked } = await customBus.send(new DescribeSubscriberCommand({ SubscriberArn }))
  if (Revoked === true) return 'was revoked'
  return State === 'STOPPED' ? 'is stopped' : undefined
}
