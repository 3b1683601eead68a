import { setTimeout as rest } from 'node:timers/promises'
import { DescribeAlarmsCommand } from '@aws-sdk/client-cloudwatch'
import type { LocalCloud } from '../../../local/cloud/index.js'
import { MINUTE } from '../../../local/cloud/time/clock.js'
import { type AwsClients, awsClients } from '../shared/aws/clients.js'

const ALARM_TYPES: readonly string[] = ['AWS::CloudWatch::Alarm', 'AWS::CloudWatch::CompositeAlarm']

/** Real milliseconds between two rounds. Without this pause, advancing the clock would take ten times as long. */
const REST = 2_000

/** Prints a line when an alarm fires or ends, until the signal is aborted. */
export async function printAlarms(
  cloud: LocalCloud,
  print: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const { endpoint, region, clientConfig, clock } = cloud
  const clients = awsClients({ region, endpointUrl: endpoint, credentials: clientConfig.credentials })
  const untilNextMinute = (): Promise<void> =>
    clock.sleep(MINUTE - (clock.now() % MINUTE), signal, { idle: true })
  const firing = new Set<string>()
  await untilNextMinute()
  while (!signal.aborted) {
    // This wait starts first, because the clock may jump during the round.
    const nextMinute = untilNextMinute()
    // Each alarm gets its own call, because the cloud answers no other call while it evaluates alarms.
    for (const { ref: name } of ALARM_TYPES.flatMap((type) => cloud.resources(type))) {
      // An injected fault can fail the call. The next round catches up.
      const isOn = await isFiring(clients, name, signal).catch(() => firing.has(name))
      if (isOn && !firing.has(name)) print(`alarm    ${name} fires`)
      if (isOn) firing.add(name)
      else if (firing.delete(name)) print(`alarm    ${name} has ended`)
    }
    await Promise.allSettled([nextMinute, rest(REST, undefined, { signal })])
  }
  clients.close()
}

async function isFiring(
  { cloudWatch }: AwsClients,
  name: string,
  abortSignal: AbortSignal,
): Promise<boolean> {
  const { MetricAlarms = [], CompositeAlarms = [] } = await cloudWatch.send(
    new DescribeAlarmsCommand({ AlarmNames: [name], AlarmTypes: ['MetricAlarm', 'CompositeAlarm'] }),
    { abortSignal },
  )
  return (MetricAlarms[0] ?? CompositeAlarms[0])?.StateValue === 'ALARM'
}
