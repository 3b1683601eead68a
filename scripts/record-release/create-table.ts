import { CreateTableCommand, type DynamoDBClient } from '@aws-sdk/client-dynamodb'
import type { TableLayout } from '../../lib/store/transition-writes.js'
import { tableInput } from '../../test/support/table-input.js'

/** A table with the outbox's index. */
export async function createTable(client: DynamoDBClient, { tableName, keys }: TableLayout): Promise<void> {
  await client.send(new CreateTableCommand(tableInput(tableName, { keys })))
}
