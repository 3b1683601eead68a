import { randomUUID } from 'node:crypto'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import {
  DynamoDBDocumentClient,
  GetCommand,
  TransactWriteCommand,
  type TransactWriteCommandInput,
} from '@aws-sdk/lib-dynamodb'

const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}))

/** Makes the same two calls as the outbox, but receives the transaction ready-made. */
export const handler = async ({ TransactItems }: TransactWriteCommandInput): Promise<void> => {
  const { TableName, Key } = TransactItems?.[0]?.Update ?? {}
  await documents.send(new GetCommand({ TableName, Key, ConsistentRead: true }))
  await documents.send(new TransactWriteCommand({ TransactItems, ClientRequestToken: randomUUID() }))
}
