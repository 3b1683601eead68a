import { CreateTableCommand, type DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { tableInput } from '../../test/support/table-input.js'

/** Creates the table as the construct does, with a stream of new images. Returns the stream's ARN. */
export async function createTable(client: DynamoDBClient, tableName: string): Promise<string> {
  const { TableDescription } = await client.send(
    new CreateTableCommand({
      ...tableInput(tableName, { keys: { partitionKey: 'pk', sortKey: 'sk' } }),
      StreamSpecification: { StreamEnabled: true, StreamViewType: 'NEW_IMAGE' },
    }),
  )
  return TableDescription?.LatestStreamArn ?? ''
}
