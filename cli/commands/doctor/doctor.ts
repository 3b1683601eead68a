import { deniedAction, deniedKey, errorLine, isDenied } from '../errors.js'
import type { OperateOptions } from '../options.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import type { ReadFeedback } from '../shared/deployment/stack-events.js'
import { type Answer, type Check, type Finding, unknown } from './check.js'
import { archiveBucket, archiveDelay } from './checks/archive.js'
import { busPolicy, customBus, customBusPolicy, eventBus } from './checks/bus.js'
import { connections } from './checks/connections.js'
import { consumerMessages } from './checks/consumers.js'
import { firingAlarms } from './checks/firing-alarms.js'
import { functionEnvironments, sweepSchedule } from './checks/functions.js'
import { guarantees, outboxAlarms } from './checks/guarantees.js'
import { inboxesFirst, leftBehind } from './checks/left-behind.js'
import { classicRules } from './checks/migration.js'
import { movingLetters } from './checks/moving-letters.js'
import { otherRules, otherSubscribers } from './checks/other-targets.js'
import { patterns } from './checks/patterns.js'
import { pausedDelivery } from './checks/pause.js'
import { permissions } from './checks/permissions.js'
import { deadLetterQueue, redriveQueue, relayFailureQueue } from './checks/queues.js'
import { mappingFilter, mappingSettings, mappingSource, relayMapping } from './checks/relay.js'
import { deadLetters, foreignRegions, oldPending, strayRows } from './checks/rows.js'
import { subscriberStates, undeliveredEvents } from './checks/subscribers.js'
import {
  ownerIndex,
  streamReaders,
  tableExists,
  tableKeys,
  tableSettings,
  tableStream,
  tableTtl,
} from './checks/table.js'
import { type DoctorContext, doctorContextOf } from './context.js'

export interface Diagnosis {
  readonly outbox: string
  /** Whether no check found a problem. */
  readonly ok: boolean
  readonly findings: readonly Finding[]
}

/** Runs all checks. @throws CliError, the SDK's error */
export async function diagnose(
  clients: AwsClients,
  outbox: OutboxResources,
  options: OperateOptions,
  feedback: ReadFeedback,
): Promise<Diagnosis> {
  const findings = await examine(CHECKS, await doctorContextOf(clients, outbox, options, feedback), options)
  return {
    outbox: outbox.name,
    ok: findings.every(({ result }) => result !== 'problem'),
    findings: inboxesFirst(findings),
  }
}

/** After the alarms, they are ordered along an event's path through the outbox. */
export const CHECKS: readonly Check[] = [
  firingAlarms,
  tableExists,
  tableKeys,
  tableTtl,
  tableStream,
  ownerIndex,
  tableSettings,
  streamReaders,
  pausedDelivery,
  relayMapping,
  mappingSource,
  mappingFilter,
  mappingSettings,
  functionEnvironments,
  sweepSchedule,
  eventBus,
  busPolicy,
  customBus,
  customBusPolicy,
  subscriberStates,
  connections,
  patterns,
  undeliveredEvents,
  classicRules,
  deadLetterQueue,
  redriveQueue,
  relayFailureQueue,
  foreignRegions,
  strayRows,
  oldPending,
  deadLetters,
  consumerMessages,
  movingLetters,
  leftBehind,
  guarantees,
  otherRules,
  otherSubscribers,
  archiveBucket,
  archiveDelay,
  outboxAlarms,
  permissions,
]

/** Runs the checks in order. A check that cannot run does not stop the others. */
export async function examine(
  checks: readonly Check[],
  context: DoctorContext,
  options: OperateOptions,
): Promise<Finding[]> {
  const findings: Finding[] = []
  for (const { name, run } of checks) {
    const answers = await run(context).catch((error: unknown) => unanswered(error, options))
    for (const answer of [answers].flat()) findings.push({ check: name, ...answer })
  }
  return findings
}

function unanswered(error: unknown, options: OperateOptions): Answer {
  if (!isDenied(error)) return unknown(errorLine(error, options))
  const key = deniedKey(error)
  if (key !== undefined) return unknown(`You lack permission for ${key.what}`, key.fix)
  const action = deniedAction(error) ?? 'the action behind this check'
  return unknown(`You lack permission for ${action}`, `add ${action} to your role`)
}
