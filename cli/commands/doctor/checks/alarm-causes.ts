// The commands that show why an alarm fires, for the logs and resources that its description does not name.

import { awsCommand } from '../../printed-command.js'
import type { AwsClients } from '../../shared/aws/clients.js'
import type { OutboxResources } from '../../shared/aws/find-outbox.js'
import { shellWord } from '../../text.js'
import { suggestLogCommand } from '../log-command.js'

interface Logs {
  readonly of: readonly ('relay' | 'sweeper' | 'redrive')[]
  /** Any filter would hide crashes and timeouts, because Lambda writes those lines. */
  readonly filter?: string
}

const ERRORS = '{ $.level = "ERROR" }'
const ERROR_CODES = '{ $.errorCode = "*" }'

/** By the alarm's section in the runbook. */
const LOGS: Readonly<Record<string, Logs>> = {
  'oldest-pending-age': { of: ['relay', 'sweeper'] },
  'no-heartbeat': { of: ['sweeper'] },
  'relay-errors': { of: ['relay'] },
  'relay-failures': { of: ['relay'] },
  'handed-over': { of: ['relay'], filter: ERROR_CODES },
  outage: { of: ['sweeper', 'relay'], filter: ERROR_CODES },
  denied: { of: ['relay', 'sweeper'], filter: ERROR_CODES },
  rescued: { of: ['relay'] },
  'sweeper-errors': { of: ['sweeper'] },
  'sweeps-incomplete': { of: ['sweeper'], filter: ERRORS },
  'records-unreadable': { of: ['sweeper', 'relay'], filter: ERRORS },
  'archive-delay': { of: ['sweeper'], filter: '{ $.phase = "archive" }' },
  'notices-waiting': { of: ['sweeper'], filter: ERRORS },
  'redrive-errors': { of: ['redrive'] },
  'redrives-failed': { of: ['redrive'], filter: ERROR_CODES },
  'redrives-refused': { of: ['redrive'], filter: '{ $.messageId = "*" }' },
}

/** Each command is in backticks. @param section the alarm's section in the runbook */
export async function suggestCauseCommands(
  clients: AwsClients,
  outbox: OutboxResources,
  section: string,
): Promise<string[]> {
  const { tableName, relayMappingId, relayFunctionName } = outbox
  if (section === 'table-throttles' || section === 'index-throttles')
    return [quoteAws(`dynamodb describe-table --table-name ${shellWord(tableName)}`)]
  if (section === 'iterator-age')
    return [
      relayMappingId && `lambda get-event-source-mapping --uuid ${shellWord(relayMappingId)}`,
      relayFunctionName && `lambda get-function-concurrency --function-name ${shellWord(relayFunctionName)}`,
    ].flatMap((words) => (words ? quoteAws(words) : []))
  const { of = [], filter } = LOGS[section] ?? {}
  const commands = await Promise.all(
    of.map((fn) => suggestLogCommand(clients, outbox[`${fn}FunctionName`], filter)),
  )
  return commands.filter((command) => command !== undefined)
}

/** The alarms on a queue whose messages say what went wrong. */
const ON_FAILURE_QUEUES: readonly string[] = ['relay-failures', 'bus-dead-letters', 'consumer-undelivered']

/** Leaves the messages visible, so that `outbox recover` still finds them. */
const PEEK = '--visibility-timeout 0 --max-number-of-messages 10 --message-attribute-names All'

/**
 * Each command is in backticks.
 *
 * @param queueNames the queues that the alarm watches
 * @param otherUrl the URL of any queue in the same account and Region, because an operator may not look up the others
 */
export function suggestQueueCommands(
  section: string,
  queueNames: readonly string[],
  otherUrl: string | undefined,
): string[] {
  if (otherUrl === undefined || !ON_FAILURE_QUEUES.includes(section)) return []
  const prefix = otherUrl.slice(0, otherUrl.lastIndexOf('/') + 1)
  return queueNames.map((name) =>
    quoteAws(`sqs receive-message --queue-url ${shellWord(prefix + name)} ${PEEK}`),
  )
}

function quoteAws(words: string): string {
  return `\`${awsCommand(words)}\``
}
