// `--table` without a stack: what a table can tell about its outbox.

import { DescribeTableCommand, DescribeTimeToLiveCommand } from '@aws-sdk/client-dynamodb'
import { OWN_TTL_ATTRIBUTE } from '../../../../lib/environment.js'
import { isNotFound } from '../../../../lib/errors.js'
import { OWNER_INDEX } from '../../../../lib/store/layout.js'
import { CliError } from '../../errors.js'
import type { Terminal } from '../../terminal.js'
import { printable, shellWord } from '../../text.js'
import type { AwsClients } from './clients.js'
import type { OutboxResources } from './find-outbox.js'
import { tableKeyNames } from './table-keys.js'

/**
 * Reads the key names from the table, because with wrong ones the outbox would look empty. The TTL attribute is only the
 * default, because reading it needs another permission. A command that depends on it calls `withTableTtl`.
 *
 * @throws CliError when there is no such table, the SDK's error
 */
export async function readOutboxOfTable(
  { dynamodb }: AwsClients,
  tableName: string,
  terminal: Pick<Terminal, 'error'>,
  name: string = tableName,
): Promise<OutboxResources> {
  const described = await dynamodb
    .send(new DescribeTableCommand({ TableName: tableName }))
    .catch((error: unknown): undefined => {
      if (!isNotFound(error)) throw error
    })
  const [partitionKey, sortKey] = tableKeyNames(described?.Table ?? {})
  if (partitionKey === undefined)
    throw new CliError(
      `There is no table ${shellWord(tableName)} here: check --table and --region, and the account of your credentials`,
    )
  // This is no error, because an app's own table can keep its rows after the outbox and its index were removed.
  if (!described?.Table?.GlobalSecondaryIndexes?.some(({ IndexName }) => IndexName === OWNER_INDEX))
    terminal.error(
      printable(
        `The table ${shellWord(tableName)} lacks the index ${OWNER_INDEX}, so it may not be an outbox's: check --table`,
      ),
    )
  const keys = sortKey === undefined ? { partitionKey } : { partitionKey, sortKey }
  return { name, tableName, keys, ttlAttribute: OWN_TTL_ATTRIBUTE, environment: {} }
}

/** Reads the TTL attribute from the table, unless a stack has named it. @throws the SDK's error */
export async function withTableTtl(
  { dynamodb }: AwsClients,
  outbox: OutboxResources,
): Promise<OutboxResources> {
  if (outbox.stack !== undefined) return outbox
  const { TimeToLiveDescription } = await dynamodb.send(
    new DescribeTimeToLiveCommand({ TableName: outbox.tableName }),
  )
  return { ...outbox, ttlAttribute: TimeToLiveDescription?.AttributeName ?? outbox.ttlAttribute }
}
