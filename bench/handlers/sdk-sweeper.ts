import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { DescribeEventBusCommand, EventBridgeClient, PutEventsCommand } from '@aws-sdk/client-eventbridge'
import { GetEventSourceMappingCommand, LambdaClient } from '@aws-sdk/client-lambda'
import { SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import {
  BatchExecuteStatementCommand,
  BatchGetCommand,
  DynamoDBDocumentClient,
  QueryCommand,
  ScanCommand,
  UpdateCommand,
} from '@aws-sdk/lib-dynamodb'

// Only the SDK: clients for the services that lambdas/sweeper.ts calls, and commands for its operations.
const clients = [
  DynamoDBDocumentClient.from(new DynamoDBClient({})),
  new EventBridgeClient({}),
  new LambdaClient({}),
  new SQSClient({}),
]
const commands = [
  BatchExecuteStatementCommand,
  BatchGetCommand,
  DescribeEventBusCommand,
  GetEventSourceMappingCommand,
  PutEventsCommand,
  QueryCommand,
  ScanCommand,
  SendMessageCommand,
  UpdateCommand,
]
if (process.env['OUTBOX_ARCHIVE_BUCKET'] !== undefined) {
  const { PutObjectCommand, S3Client } = await import('@aws-sdk/client-s3')
  await new S3Client({}).send(new PutObjectCommand({ Bucket: 'never', Key: 'never' }))
}

export const handler = async (): Promise<number> => clients.length + commands.length
