import type { MetricAlarm } from '@aws-sdk/client-cloudwatch'
import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { CannotRun, type Check, type CheckContext } from '../check.js'
import { isFiring, METRIC_DELAY, readAlarms, readMetric, stateOf } from './cloudwatch.js'
import { poll } from './context.js'
import { blockedMinute, failureMessage, relayCrash, strandedEvent } from './outages.js'
import { waitForCount } from './queues.js'
import { deadLetter } from './recovery.js'

const DEPENDENTS = ['lib/cdk/monitoring/alarms.ts', 'docs/operations.md']

interface Reaction {
  readonly outbox: string
  /** The end of the alarm's name. */
  readonly alarm: string
  /** Completes the sentence "The alarm fires when …". */
  readonly when: string
  readonly cause: (context: CheckContext) => Promise<unknown>
}

const FIRING: readonly Reaction[] = [
  {
    outbox: 'Main',
    alarm: 'dead-letters',
    when: 'an event is dead',
    cause: async (context) => {
      if ((await deadLetter(context)).notice === undefined)
        throw new CannotRun('There is no dead letter. See dead-letter.')
    },
  },
  { outbox: 'Broken', alarm: 'oldest-pending-age', when: 'an event waits too long', cause: strandedEvent },
  { outbox: 'Blocked', alarm: 'iterator-age', when: 'the relay falls behind', cause: blockedMinute },
  {
    outbox: 'Broken',
    alarm: 'relay-failures',
    when: 'Lambda gives up on a stream batch',
    cause: async (context) => {
      if ((await failureMessage(context)) === undefined)
        throw new CannotRun('The failure queue is empty. See stream-failure-message.')
    },
  },
  {
    outbox: 'Main',
    alarm: 'redrives-refused',
    when: 'the redrive queue gets a message that is not a notice',
    cause: ({ client, output }) =>
      client(SQSClient).send(
        new SendMessageCommand({ QueueUrl: output('MainRedrives'), MessageBody: 'not a notice' }),
      ),
  },
]

/** These alarms need a problem that lasts longer than the run, so the checks read the metrics that they watch. */
const COUNTING: readonly Reaction[] = [
  { outbox: 'Broken', alarm: 'relay-errors', when: 'the relay crashes', cause: relayCrash },
  { outbox: 'Blocked', alarm: 'outage', when: 'the bus accepts nothing', cause: blockedMinute },
]

/** These alarms must stay OK, because no check gives the main outbox a reason to raise them. */
const QUIET = [
  'relay-errors',
  'relay-failures',
  'handed-over',
  'outage',
  'denied',
  'rescued',
  'sweeper-errors',
  'sweeps-incomplete',
  'records-unreadable',
  'notices-waiting',
  'redrive-errors',
  'redrives-failed',
  'table-throttles',
  'index-throttles',
  'archive-delay',
]

export const ALARM_CHECKS: readonly Check[] = [
  {
    id: 'alarm-heartbeat',
    kind: 'requirement',
    assumption:
      "EventBridge counts the sweeper's heartbeats under the dimensions that the alarm uses, so the alarm stays quiet.",
    dependents: ['lib/cdk/monitoring/heartbeat.ts', ...DEPENDENTS],
    expected: 'OK',
    run: async (context) => {
      const read = (): Promise<MetricAlarm> => readAlarm(context, 'Main', 'no-heartbeat')
      // A new alarm may fire before the first heartbeat is counted, because it treats missing data as a problem.
      const first = await poll(context, METRIC_DELAY, read, ({ StateValue }) => StateValue === 'OK')
      if (first.StateValue !== 'OK') return stateOf(first, 'OK')
      return stateOf(
        await poll(context, { ...METRIC_DELAY, within: 180 }, read, ({ StateValue }) => StateValue !== 'OK'),
        'OK',
      )
    },
  },
  {
    id: 'alarms-quiet',
    kind: 'requirement',
    assumption:
      "A working outbox's alarms settle on OK, and those for relay and sweeper errors have data. The others are also OK without data.",
    dependents: DEPENDENTS,
    expected: 'all OK',
    run: async (context) => {
      const prefix = context.output('MainName')
      await context.clock.sleep(240_000)
      const read = async (): Promise<MetricAlarm[]> =>
        (
          await readAlarms(
            context,
            QUIET.map((name) => `${prefix}-${name}`),
          )
        ).filter(({ StateValue }) => StateValue !== 'OK')
      const alarms = await poll(
        context,
        METRIC_DELAY,
        read,
        (found) => found.length === 0 || found.some(isFiring),
      )
      if (alarms.length === 0) return (await errorAlarmWithoutData(context)) ?? 'all OK'
      return {
        actual: alarms
          .map(({ AlarmName = '', StateValue }) => `${AlarmName.replace(`${prefix}-`, '')}: ${StateValue}`)
          .join(', '),
        detail: alarms.map(({ StateReason }) => StateReason).join(' '),
      }
    },
  },
  ...FIRING.map(
    ({ outbox, alarm, when, cause }): Check => ({
      id: `alarm-${alarm}`,
      kind: 'requirement',
      assumption: `The alarm fires when ${when}.`,
      dependents: DEPENDENTS,
      expected: 'ALARM',
      run: async (context) => {
        await cause(context)
        const read = (): Promise<MetricAlarm> => readAlarm(context, outbox, alarm)
        const watching = await read()
        if (
          watching.Namespace === 'AWS/SQS' &&
          !(await waitForCount(context, () => readMetric(context, watching)))
        )
          return 'SQS counted no message'
        return stateOf(await poll(context, METRIC_DELAY, read, isFiring), 'ALARM')
      },
    }),
  ),
  ...COUNTING.map(
    ({ outbox, alarm, when, cause }): Check => ({
      id: `metric-${alarm}`,
      kind: 'requirement',
      assumption: `The metric that this alarm watches rises when ${when}.`,
      dependents: DEPENDENTS,
      expected: 'above the threshold',
      run: async (context) => {
        await cause(context)
        const watching = await readAlarm(context, outbox, alarm)
        const isAbove = (values: number[]): boolean =>
          values.some((value) => value > (watching.Threshold ?? 0))
        const values = await poll(context, METRIC_DELAY, () => readMetric(context, watching), isAbove)
        if (values.length === 0) return 'no data'
        return isAbove(values) ? 'above the threshold' : 'not above the threshold'
      },
    }),
  ),
]

/** Lambda reports zero errors for a function that works. No data would mean that the alarm watches the wrong metric. */
async function errorAlarmWithoutData(context: CheckContext): Promise<string | undefined> {
  for (const name of ['relay-errors', 'sweeper-errors']) {
    const alarm = await readAlarm(context, 'Main', name)
    const values = await poll(
      context,
      METRIC_DELAY,
      () => readMetric(context, alarm),
      ({ length }) => length > 0,
    )
    if (values.length === 0) return `${name}: no data`
  }
  return undefined
}

async function readAlarm(context: CheckContext, outbox: string, name: string): Promise<MetricAlarm> {
  const [alarm] = await readAlarms(context, [`${context.output(`${outbox}Name`)}-${name}`])
  return alarm
}
