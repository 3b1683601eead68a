import { DisableRuleCommand, EnableRuleCommand, EventBridgeClient } from '@aws-sdk/client-eventbridge'
import { EventBridgeV2Client, UpdateSubscriberCommand } from '@aws-sdk/client-eventbridgev2'
import type { LocalCloud } from 'serverless-outbox/local'
import { type ConsumerPaths, pathsOf } from './consumers.js'

const SUBSCRIBER = 'AWS::EventsV2::Subscriber'

export function hasSubscribers(cloud: LocalCloud): boolean {
  return cloud.resources(SUBSCRIBER).length > 0
}

/**
 * Switches a consumer's rule or subscriber on or off, as a person would in the AWS console.
 * @param consumer its construct ID in the outbox, or its paths
 * @param ResumePosition with `LATEST`, a subscriber misses what came meanwhile, as a rule does
 */
export async function setConnected(
  cloud: LocalCloud,
  consumer: string | ConsumerPaths,
  isOn: boolean,
  ResumePosition: 'LAST_PROCESSED' | 'LATEST' = 'LAST_PROCESSED',
): Promise<void> {
  const path = (typeof consumer === 'string' ? pathsOf(consumer) : consumer).consumer
  const subscriber = cloud.resources(SUBSCRIBER).find((one) => one.constructPath?.startsWith(`${path}/`))
  if (subscriber !== undefined) {
    const client = new EventBridgeV2Client(cloud.clientConfig)
    const state = isOn ? ({ State: 'RUNNING', ResumePosition } as const) : ({ State: 'STOPPED' } as const)
    await client
      .send(new UpdateSubscriberCommand({ SubscriberArn: subscriber.ref, ...state }))
      .finally(() => client.destroy())
    return
  }
  const client = new EventBridgeClient(cloud.clientConfig)
  const [EventBusName, Name] = cloud.physicalId(`${path}/Rule`).split('|')
  const rule = { EventBusName, Name }
  await (isOn ? client.send(new EnableRuleCommand(rule)) : client.send(new DisableRuleCommand(rule))).finally(
    () => client.destroy(),
  )
}
