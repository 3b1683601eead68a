// What a consumer's alarms assume about SQS's metrics, and about metric math.

import type { MetricAlarm, MetricDataQuery } from '@aws-sdk/client-cloudwatch'
import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import type { Check, CheckContext } from '../check.js'
import { isFiring, METRIC_DELAY, readAlarms, readMetric, stateOf } from './cloudwatch.js'
import { overtaking } from './consumers.js'
import { type Patience, poll, shared } from './context.js'
import { receiveMessage, waitForCount, waitForMessage } from './queues.js'
import { FAILURES } from './retries.js'

const STALLED = ['lib/cdk/monitoring/stalled-alarm.ts', 'docs/operations.md']

/** Has SQS move one message to the stopped consumer's dead-letter queue, and leaves another waiting in its queue. */
const stoppedQueue = shared(async (context): Promise<void> => {
  const sqs = context.client(SQSClient)
  const QueueUrl = context.output('StoppedQueue')
  const receive = { QueueUrl, VisibilityTimeout: 0 }
  await sqs.send(new SendMessageCommand({ QueueUrl, MessageBody: 'becomes a dead letter' }))
  await waitForMessage(context, receive)
  // The queue allows one receive, so the next ones move the message.
  for (let tries = 0; tries < 3; tries += 1) {
    await context.clock.sleep(2000)
    await receiveMessage(context, receive)
  }
  await sqs.send(new SendMessageCommand({ QueueUrl, MessageBody: 'waits' }))
})

export async function alarmOf(context: CheckContext, output: string): Promise<MetricAlarm> {
  const [alarm] = await readAlarms(context, [context.output(output)])
  return alarm
}

/** The recent values of one of the metrics in an alarm's expression. */
export function valuesOf(context: CheckContext, alarm: MetricAlarm, id: string): Promise<number[]> {
  const Metrics = alarm.Metrics?.filter(({ Id }) => Id === id).map((query) => ({
    ...query,
    ReturnData: true,
  }))
  return readMetric(context, { Metrics: Metrics?.map(byMinute) })
}

function byMinute({ MetricStat, Period, ...query }: MetricDataQuery): MetricDataQuery {
  return { ...query, MetricStat: MetricStat && { ...MetricStat, Period: 60 }, Period: Period && 60 }
}

function isCounted(context: CheckContext, alarm: MetricAlarm, id: string): Promise<boolean> {
  return waitForCount(context, () => valuesOf(context, alarm, id))
}

/** An alarm is evaluated every minute. */
export const EVALUATION: Patience = { within: 180, every: 20 }

function firingCheck(
  name: string,
  output: string,
  metric: string,
): Pick<Check, 'id' | 'kind' | 'expected' | 'run'> {
  return {
    id: `alarm-${name}`,
    kind: 'requirement',
    expected: 'ALARM',
    run: async (context) => {
      await stoppedQueue(context)
      const read = (): Promise<MetricAlarm> => alarmOf(context, output)
      if (!(await isCounted(context, await read(), metric))) return 'SQS counted no message'
      return stateOf(await poll(context, EVALUATION, read, isFiring), 'ALARM')
    },
  }
}

export const CONSUMER_ALARM_CHECKS: readonly Check[] = [
  {
    ...firingCheck('consumer-new-dead-letters', 'StoppedNewDeadLetters', 'letters'),
    assumption:
      'An alarm can compare a period with the one before, so it fires when SQS itself makes a dead letter.',
    dependents: ['lib/cdk/monitoring/alarms.ts', 'docs/operations.md'],
  },
  {
    ...firingCheck('consumer-stalled', 'StoppedStalled', 'age'),
    assumption:
      'The alarm fires when an event waits too long, although some of its metrics have never had a value.',
    dependents: STALLED,
  },
  {
    id: 'metric-consumer-stopped',
    kind: 'requirement',
    assumption:
      "A disabled mapping receives nothing, and its messages count as visible. The alarm's expression reads that as no progress.",
    dependents: STALLED,
    expected: 'no progress',
    // The alarm's own periods are longer than the run.
    run: async (context) => {
      await stoppedQueue(context)
      const alarm = await alarmOf(context, 'StoppedStalled')
      if (!(await isCounted(context, alarm, 'visible'))) return 'SQS counted no message'
      const read = (): Promise<number[]> => readMetric(context, { Metrics: alarm.Metrics?.map(byMinute) })
      // The receives above also count as no progress, but only for a minute.
      const isStopped = (values: number[]): boolean => values.filter((value) => value === 1).length > 2
      return isStopped(await poll(context, METRIC_DELAY, read, isStopped)) ? 'no progress' : 'not noticed'
    },
  },
  {
    id: 'metric-consumer-working',
    kind: 'requirement',
    assumption: "SQS counts what Lambda's poller receives and deletes, so a working consumer's alarm is OK.",
    dependents: STALLED,
    expected: 'OK',
    run: async (context) => {
      await FAILURES.Standard(context)
      const read = (): Promise<MetricAlarm> => alarmOf(context, 'StandardStalled')
      for (const id of ['received', 'deleted'])
        if (!(await isCounted(context, await read(), id))) return `no message counts as ${id}`
      return stateOf(await poll(context, EVALUATION, read, ({ StateValue }) => StateValue === 'OK'), 'OK')
    },
  },
  {
    id: 'metric-consumer-gap',
    kind: 'requirement',
    assumption: 'A consumer that holds an event reports the age of the gap, and the alarm reads that metric.',
    dependents: [...STALLED, 'lib/consumer/consumer-report.ts'],
    expected: 'reported',
    run: async (context) => {
      await overtaking(context)
      const alarm = await alarmOf(context, 'StandardStalled')
      const read = (): Promise<number[]> => valuesOf(context, alarm, 'gap')
      const hasAge = (values: number[]): boolean => values.some(Boolean)
      return hasAge(await poll(context, METRIC_DELAY, read, hasAge)) ? 'reported' : 'not reported'
    },
  },
]
