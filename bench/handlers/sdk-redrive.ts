import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import {
  BatchExecuteStatementCommand,
  BatchGetCommand,
  DynamoDBDocumentClient,
  UpdateCommand,
} from '@aws-sdk/lib-dynamodb'

// Only the SDK: clients for the services that lambdas/redrive.ts calls, and commands for its operations.
const clients = [DynamoDBDocumentClient.from(new DynamoDBClient({}))]
const commands = [BatchExecuteStatementCommand, BatchGetCommand, UpdateCommand]

export const handler = async (): Promise<number> => clients.length + commands.length
