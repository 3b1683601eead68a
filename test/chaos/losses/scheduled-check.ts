// Reads what the scheduled check has found: its summaries, its alarms and its checkpoint.

import type { LocalCloud } from 'serverless-outbox/local'
import { awsClients } from '../../../cli/commands/shared/aws/clients.js'
import { findOutbox } from '../../../cli/commands/shared/aws/find-outbox.js'
import { CheckpointStore } from '../../../cli/verifier/checkpoint.js'
import type { RunSummary } from '../../../cli/verifier/run-summary.js'
import { type Notification, readAlarms } from '../changes/alarms.js'
import { byConsumer } from '../protocol.js'
import { FUNCTIONS } from '../stack.js'
import { CHECK_ALARMS, type Deliveries } from './checks.js'

/** Long enough for a run of the check, and for the alarms to follow. */
export const CHECK_MINUTES = 7

/** A scheduled run returns its summary to nobody, but also logs it. */
export function collectRuns(cloud: LocalCloud, runs: RunSummary[]): void {
  const verifier = cloud.physicalId(FUNCTIONS.verifier)
  cloud.listen({
    onLogLine: ({ functionName, line }) => {
      const summary = functionName === verifier && /\{"events":.*\}/.exec(line)?.[0]
      if (summary) runs.push(JSON.parse(summary))
    },
  })
}

export async function readCheckAlarms(cloud: LocalCloud): Promise<Notification[]> {
  const sections = Object.values(CHECK_ALARMS)
  const alarms = await readAlarms(cloud, sections)
  if (alarms.length !== sections.length) throw new Error('The stack lacks an alarm of the scheduled check')
  return alarms
}

/** The deliveries that the hourly check has stored as missing. */
export async function readMissing(cloud: LocalCloud): Promise<Deliveries> {
  const clients = awsClients({ ...cloud.clientConfig, endpointUrl: cloud.endpoint })
  try {
    const outbox = await findOutbox(clients, { stack: 'Chaos' })
    const { open = [] } = (await new CheckpointStore({ clients, outbox, clock: cloud.clock }).read()) ?? {}
    return byConsumer((name) =>
      open.filter(({ missedBy }) => missedBy.includes(name)).map(({ eventId }) => eventId),
    )
  } finally {
    clients.close()
  }
}
