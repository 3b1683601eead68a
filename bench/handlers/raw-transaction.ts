import { randomUUID } from 'node:crypto'
import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import {
  DynamoDBDocumentClient,
  TransactWriteCommand,
  type TransactWriteCommandInput,
} from '@aws-sdk/lib-dynamodb'

const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}))

/** Sends the same transaction as the outbox, but receives it ready-made. */
export const handler = async ({ TransactItems }: TransactWriteCommandInput): Promise<void> => {
  await documents.send(new TransactWriteCommand({ TransactItems, ClientRequestToken: randomUUID() }))
}
