// The commands that show why one of the outbox's own alarms fires. Their descriptions name no log or resource.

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
  const { tableName, relayMappingId } = outbox
  if (section === 'table-throttles' || section === 'index-throttles')
    return [`\`${awsCommand(`dynamodb describe-table --table-name ${shellWord(tableName)}`)}\``]
  if (section === 'iterator-age' && relayMappingId !== undefined)
    return [`\`${awsCommand(`lambda get-event-source-mapping --uuid ${shellWord(relayMappingId)}`)}\``]
  const { of = [], filter } = LOGS[section] ?? {}
  const commands = await Promise.all(
    of.map((fn) => suggestLogCommand(clients, outbox[`${fn}FunctionName`], filter)),
  )
  return commands.filter((command) => command !== undefined)
}
