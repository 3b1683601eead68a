import { CloudWatchClient, paginateDescribeAlarms } from '@aws-sdk/client-cloudwatch'
import type { LocalCloud } from 'serverless-outbox/local'
import type { Alarm } from './checks.js'

/** An alarm as the person on call gets it. */
export interface Notification extends Alarm {
  readonly name: string
  readonly isRinging: boolean
  /** The latest data point. For `consumer-stalled`, it gives the cause. */
  readonly value: number
  /** When it got its state. Milliseconds since the epoch. */
  readonly since: number
}

/** DescribeAlarms takes at most this many names. */
const MAX_NAMES = 100

/**
 * Reads the stack's alarms.
 * @param sections only the alarms that link to these. The local cloud takes a while to evaluate all of them.
 */
export async function readAlarms(cloud: LocalCloud, sections?: readonly string[]): Promise<Notification[]> {
  const AlarmNames = cloud
    .resources('AWS::CloudWatch::Alarm')
    .map(({ ref }) => ref)
    .filter((name) => sections?.some((section) => name.endsWith(section)) ?? true)
  if (AlarmNames.length === 0) return []
  const client = new CloudWatchClient(cloud.clientConfig)
  const alarms: Notification[] = []
  try {
    for await (const { MetricAlarms = [] } of paginateDescribeAlarms(
      { client, pageSize: MAX_NAMES },
      { AlarmNames },
    ))
      for (const {
        AlarmName = '',
        AlarmDescription = '',
        StateValue,
        StateReason = '',
        StateTransitionedTimestamp,
      } of MetricAlarms)
        alarms.push({
          name: AlarmName,
          section: /#([\w-]+)$/.exec(AlarmDescription)?.[1] ?? '',
          consumerName: /\bconsumer ([A-Z]\w+)/.exec(AlarmDescription)?.[1],
          value: Number(/([\d.]+)\]/.exec(StateReason)?.[1]),
          isRinging: StateValue === 'ALARM',
          since: StateTransitionedTimestamp?.getTime() ?? 0,
        })
    return alarms
  } finally {
    client.destroy()
  }
}

export async function ringingAlarms(
  cloud: LocalCloud,
  sections?: readonly string[],
): Promise<Notification[]> {
  return (await readAlarms(cloud, sections)).filter(({ isRinging }) => isRinging)
}
