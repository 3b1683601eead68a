// Names the alarms that a pause causes. An app can have all alarms, the recommended ones or none, so this reads which exist.

import { ignoreDenials } from '../denied-reads.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import { queueName } from '../shared/deployment/consumer-queue.js'
import type { Scope } from '../shared/deployment/deployment.js'

interface ExpectedAlarm {
  /** The end of the alarm's name, which is also its heading in the runbook. */
  readonly name: string
  readonly when: string
}

const AFTER_RESUMING = 'can fire when you resume'
const AFTER_A_LONG_PAUSE = 'can fire after a long pause'

/** The first alarm of each list is the one that reminds you of a forgotten pause. */
const EXPECTED = {
  delivery: [
    { name: 'no-heartbeat', when: 'will fire after five missed sweeps' },
    { name: 'oldest-pending-age', when: AFTER_RESUMING },
    { name: 'iterator-age', when: AFTER_RESUMING },
    { name: 'relay-failures', when: AFTER_A_LONG_PAUSE },
    { name: 'rescued', when: AFTER_A_LONG_PAUSE },
    { name: 'archive-delay', when: AFTER_A_LONG_PAUSE },
  ],
  consumer: [
    { name: 'consumer-stalled', when: 'will fire within an hour once a message waits' },
    { name: 'verify-failing', when: 'can fire if thousands of events wait' },
  ],
} as const satisfies Record<string, readonly ExpectedAlarm[]>

/** The alarms of the outbox and of this consumer. Null if they cannot be read, which must not prevent a pause. */
export async function readAlarmNames(
  { alarms, outbox }: Scope,
  consumer?: Consumer,
): Promise<string[] | null> {
  const all = await ignoreDenials(alarms).catch(() => undefined)
  if (all === undefined) return null
  return [
    ...(outbox ? all.ofOutbox(outbox.name) : []),
    ...(consumer ? all.ofConsumer(queueName(consumer.deadLetterQueueUrl)) : []),
  ].map(({ alarm }) => alarm)
}

export function describeExpectedAlarms(
  paused: 'delivery' | 'consumer',
  alarmNames: readonly string[] | null,
): string[] {
  const [reminder] = EXPECTED[paused]
  if (alarmNames === null)
    return [`Cannot read the alarms. If you have ${reminder.name}, it ${reminder.when}.`]
  const exists = ({ name }: ExpectedAlarm): boolean => alarmNames.some((one) => one.endsWith(`-${name}`))
  const lines = [...Map.groupBy(EXPECTED[paused].filter(exists), ({ when }) => when)].map(([when, some]) => {
    const names = new Intl.ListFormat('en-GB').format(some.map(({ name }) => name))
    return `The ${some.length === 1 ? 'alarm' : 'alarms'} ${names} ${when}.`
  })
  return exists(reminder)
    ? lines
    : [`The alarm ${reminder.name} was not found, so it will not remind you of this pause.`, ...lines]
}
