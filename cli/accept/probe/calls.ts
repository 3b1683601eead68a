import { DescribeEventBusCommand, EventBridgeClient, PutEventsCommand } from '@aws-sdk/client-eventbridge'
import {
  PutEventsCommand as CustomBusPutEventsCommand,
  EventBridgeV2Client,
  PutRawEventsCommand,
} from '@aws-sdk/client-eventbridgev2'
import { DeleteObjectCommand, ListObjectsV2Command, PutObjectCommand } from '@aws-sdk/client-s3'
import { GetQueueAttributesCommand, SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import {
  BatchExecuteStatementCommand,
  BatchGetCommand,
  BatchWriteCommand,
  DeleteCommand,
  type DynamoDBDocumentClient,
  ExecuteStatementCommand,
  PutCommand,
  ScanCommand,
  TransactWriteCommand,
  UpdateCommand,
} from '@aws-sdk/lib-dynamodb'
import { s3Client } from '../../../lib/archive/s3-archive.js'
import { errorName } from '../../../lib/errors.js'
import { systemClock } from '../../../lib/util/clock.js'
import { ArchiveSource } from '../../replay/archive-source.js'
import { busTarget } from '../../replay/targets.js'
import type { Call, CallResult, Operation, ReplayRequest } from './protocol.js'

const events = new EventBridgeClient()
const customBus = new EventBridgeV2Client()
const sqs = new SQSClient()
const s3 = s3Client({})

/** Listed one by one, so that the bundle does not contain every command of each service. */
const OPERATIONS: Record<Operation, (input: never, table: DynamoDBDocumentClient) => Promise<object>> = {
  BatchExecuteStatement: (input, table) => table.send(new BatchExecuteStatementCommand(input)),
  BatchGetItem: (input, table) => table.send(new BatchGetCommand(input)),
  BatchWriteItem: (input, table) => table.send(new BatchWriteCommand(input)),
  DeleteItem: (input, table) => table.send(new DeleteCommand(input)),
  ExecuteStatement: (input, table) => table.send(new ExecuteStatementCommand(input)),
  PutItem: (input, table) => table.send(new PutCommand(input)),
  Scan: (input, table) => table.send(new ScanCommand(input)),
  TransactWriteItems: (input, table) => table.send(new TransactWriteCommand(input)),
  UpdateItem: (input, table) => table.send(new UpdateCommand(input)),
  DescribeEventBus: (input) => events.send(new DescribeEventBusCommand(input)),
  PutEvents: (input) => events.send(new PutEventsCommand(input)),
  CustomBusPutEvents: (input) => customBus.send(new CustomBusPutEventsCommand(input)),
  CustomBusPutRawEvents: (input) => customBus.send(new PutRawEventsCommand(input)),
  GetQueueAttributes: (input) => sqs.send(new GetQueueAttributesCommand(input)),
  SendMessage: (input) => sqs.send(new SendMessageCommand(input)),
  DeleteObject: (input) => s3.send(new DeleteObjectCommand(input)),
  ListObjectsV2: (input) => s3.send(new ListObjectsV2Command(input)),
  PutObject: (input) => s3.send(new PutObjectCommand(input)),
}

export async function makeCalls(
  table: DynamoDBDocumentClient,
  calls: readonly Call[],
): Promise<CallResult[]> {
  const results: CallResult[] = []
  for (const { operation, input } of calls) {
    try {
      results.push(readResponse(await OPERATIONS[operation](input as never, table)))
    } catch (error) {
      results.push({ codes: [errorName(error)], message: String(error), threw: true })
    }
  }
  return results
}

/** EventBridge's result for an entry, or DynamoDB's for a statement. */
interface PartResult {
  readonly SuccessCode?: string
  readonly ErrorCode?: string
  readonly ErrorMessage?: string
  readonly Error?: { readonly Code?: string; readonly Message?: string }
}

function readResponse({ Entries, Responses }: { Entries?: unknown; Responses?: unknown }): CallResult {
  const parts: readonly PartResult[] = [Entries, Responses].find(Array.isArray) ?? [{}]
  const messages = new Set(parts.flatMap((part) => part.ErrorMessage ?? part.Error?.Message ?? []))
  return {
    codes: parts.map((part) => part.ErrorCode || part.Error?.Code || 'ok'),
    message: [...messages].join(' '),
    threw: false,
    successCode: parts[0]?.SuccessCode,
  }
}

/** Reads and sends with the same code as `outbox replay`. */
export async function replay({ bucket, outboxName, eventBusArn }: ReplayRequest): Promise<string[]> {
  // The target marks everything that its client sends as a replay, so it gets a client of its own.
  const target = busTarget({ client: new EventBridgeClient(), eventBusArn, outboxName, clock: systemClock })
  const sent: string[] = []
  for await (const item of new ArchiveSource({ client: s3, bucket, outboxName }).read()) {
    if (item.kind !== 'event') continue
    const result = await target.send([item.event])
    if (result.kind !== 'answered' || result.entries[0]?.kind !== 'accepted')
      throw new Error(`EventBridge did not accept the replayed event: ${JSON.stringify(result)}`)
    sent.push(item.event.eventId)
  }
  return sent
}
