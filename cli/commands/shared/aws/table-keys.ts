import { DescribeTableCommand, type TableDescription } from '@aws-sdk/client-dynamodb'
import { isNotFound } from '../../../../lib/errors.js'
import { goOnIfDenied } from '../../denied-reads.js'
import { CliError } from '../../errors.js'
import { shellWord } from '../../text.js'
import type { AwsClients } from './clients.js'
import type { OutboxResources } from './find-outbox.js'

/** The name of the partition key, then that of the sort key if the table has one. */
export function tableKeyNames({ KeySchema = [] }: TableDescription): string[] {
  return ['HASH', 'RANGE'].flatMap(
    (type) => KeySchema.find(({ KeyType }) => KeyType === type)?.AttributeName ?? [],
  )
}

/**
 * With wrong key names no row would match, and the outbox would look empty. Goes on if the table is missing or
 * the role may not describe it.
 *
 * @throws CliError, the SDK's error
 */
export async function assertTableKeys(
  { dynamodb }: AwsClients,
  { tableName, keys }: OutboxResources,
): Promise<void> {
  const described = await dynamodb
    .send(new DescribeTableCommand({ TableName: tableName }))
    .catch((error: unknown) => {
      if (!isNotFound(error)) goOnIfDenied(error)
      return undefined
    })
  const [partitionKey, sortKey] = tableKeyNames(described?.Table ?? {})
  if (partitionKey === undefined || (partitionKey === keys.partitionKey && sortKey === keys.sortKey)) return
  const words = (...names: readonly (string | undefined)[]): string =>
    names.flatMap((name) => (name === undefined ? [] : shellWord(name))).join(' and ')
  throw new CliError(
    `The table's keys are ${words(partitionKey, sortKey)}, but the outbox is configured with ${words(keys.partitionKey, keys.sortKey)}. ` +
      `Use --partition-key ${shellWord(partitionKey)} --sort-key ${shellWord(sortKey ?? '')}`,
  )
}
