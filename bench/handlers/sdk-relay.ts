import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DescribeEventBusCommand, EventBridgeClient, PutEventsCommand } from '@aws-sdk/client-eventbridge'
import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import {
  BatchExecuteStatementCommand,
  BatchGetCommand,
  DynamoDBDocumentClient,
  UpdateCommand,
} from '@aws-sdk/lib-dynamodb'

// Only the SDK: clients for the services that lambdas/relay.ts calls, and commands for its operations.
const clients = [
  DynamoDBDocumentClient.from(new DynamoDBClient({})),
  new EventBridgeClient({}),
  new SQSClient({}),
]
const commands = [
  BatchExecuteStatementCommand,
  BatchGetCommand,
  DescribeEventBusCommand,
  PutEventsCommand,
  SendMessageCommand,
  UpdateCommand,
]

export const handler = async (): Promise<number> => clients.length + commands.length
