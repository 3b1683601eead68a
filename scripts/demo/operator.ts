import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import {
  DeleteMessageBatchCommand,
  GetQueueAttributesCommand,
  type Message,
  PurgeQueueCommand,
  ReceiveMessageCommand,
  SendMessageCommand,
  SQSClient,
  StartMessageMoveTaskCommand,
} from '@aws-sdk/client-sqs'
import {
  DynamoDBDocumentClient,
  PutCommand,
  paginateScan,
  QueryCommand,
  UpdateCommand,
} from '@aws-sdk/lib-dynamodb'
import type { LocalCloud } from 'serverless-outbox/local'
import { run } from '../../cli/commands/run.js'

/** The outputs of a stack that has an outbox. */
export interface OutboxOutputs {
  readonly TableName: string
  readonly DeadLetterQueueUrl: string
  readonly RedriveQueueUrl: string
}

/** An item of the table. */
export type Item = Readonly<Record<string, unknown>>

/** Simulates what an operator does in the DynamoDB and SQS consoles. */
export class Operator {
  readonly #outputs: OutboxOutputs
  readonly #documents: DynamoDBDocumentClient
  readonly #queues: SQSClient
  readonly #arnOf: (queueUrl: string) => string

  constructor(cloud: LocalCloud, outputs: OutboxOutputs) {
    const { clientConfig, region, accountId } = cloud
    this.#outputs = outputs
    this.#documents = DynamoDBDocumentClient.from(new DynamoDBClient(clientConfig))
    this.#queues = new SQSClient(clientConfig)
    this.#arnOf = (queueUrl) =>
      `arn:aws:sqs:${region}:${accountId}:${queueUrl.slice(queueUrl.lastIndexOf('/') + 1)}`
  }

  /** The rows of an aggregate's events. */
  async rowsOf(aggregateType: string, aggregateId: string): Promise<readonly Item[]> {
    const { Items: items = [] } = await this.#documents.send(
      new QueryCommand({
        TableName: this.#outputs.TableName,
        ConsistentRead: true,
        KeyConditionExpression: 'pk = :pk',
        ExpressionAttributeValues: { ':pk': `OUTBOX#${aggregateType}#${aggregateId}` },
      }),
    )
    return items
  }

  /** Writes an item, by default to the outbox's table. */
  async create(item: Item, TableName: string = this.#outputs.TableName): Promise<void> {
    await this.#documents.send(new PutCommand({ TableName, Item: item }))
  }

  /** Replaces a row's detail with the correct one. */
  async repair({ pk, sk }: Item, detail: string): Promise<void> {
    await this.#documents.send(
      new UpdateCommand({
        TableName: this.#outputs.TableName,
        Key: { pk, sk },
        UpdateExpression: 'SET obDetail = :detail',
        ExpressionAttributeValues: { ':detail': detail },
      }),
    )
  }

  /** "Poll for messages" on the dead-letter queue. Returns up to 10 bodies, and leaves the messages in the queue. */
  async readDeadLetters(): Promise<readonly string[]> {
    const { Messages: messages = [] } = await this.#queues.send(
      new ReceiveMessageCommand({
        QueueUrl: this.#outputs.DeadLetterQueueUrl,
        MaxNumberOfMessages: 10,
        VisibilityTimeout: 0,
      }),
    )
    return messages.map(({ Body = '' }) => Body)
  }

  /** "Start DLQ redrive" with the redrive queue as custom destination. */
  async redriveAll(): Promise<void> {
    const { DeadLetterQueueUrl, RedriveQueueUrl } = this.#outputs
    await this.#queues.send(
      new StartMessageMoveTaskCommand({
        SourceArn: this.#arnOf(DeadLetterQueueUrl),
        DestinationArn: this.#arnOf(RedriveQueueUrl),
      }),
    )
  }

  /** Sends one notice to the redrive queue. */
  async redrive(notice: string): Promise<void> {
    await this.send(this.#outputs.RedriveQueueUrl, notice)
  }

  /** Whether the redrive queue holds a message, including one in flight. */
  async isRedriving(): Promise<boolean> {
    return (await this.depth(this.#outputs.RedriveQueueUrl)) > 0
  }

  /** How many messages a queue holds, including those in flight. */
  async depth(QueueUrl: string): Promise<number> {
    const { Attributes: counts = {} } = await this.#queues.send(
      new GetQueueAttributesCommand({
        QueueUrl,
        AttributeNames: ['ApproximateNumberOfMessages', 'ApproximateNumberOfMessagesNotVisible'],
      }),
    )
    return Object.values(counts).reduce((sum, count) => sum + Number(count), 0)
  }

  /** Puts a message into a queue. */
  async send(QueueUrl: string, MessageBody: string): Promise<void> {
    await this.#queues.send(new SendMessageCommand({ QueueUrl, MessageBody }))
  }

  /** Counts the items whose partition key starts with the prefix. */
  async count(TableName: string, prefix: string): Promise<number> {
    let count = 0
    for await (const { Items = [] } of paginateScan(
      { client: this.#documents },
      { TableName, ConsistentRead: true },
    ))
      count += Items.filter(({ pk }) => String(pk).startsWith(prefix)).length
    return count
  }

  /** Deletes all messages from the dead-letter queue, and returns their bodies. */
  async emptyDeadLetterQueue(): Promise<readonly string[]> {
    return (await this.takeMessages(this.#outputs.DeadLetterQueueUrl)).map(({ Body = '' }) => Body)
  }

  /** Deletes all messages from a queue, and returns them. */
  async takeMessages(QueueUrl: string): Promise<readonly Message[]> {
    const taken: Message[] = []
    for (;;) {
      const { Messages: messages = [] } = await this.#queues.send(
        new ReceiveMessageCommand({ QueueUrl, MaxNumberOfMessages: 10, MessageAttributeNames: ['All'] }),
      )
      if (messages.length === 0) return taken
      taken.push(...messages)
      const Entries = messages.map(({ ReceiptHandle }, index) => ({ Id: String(index), ReceiptHandle }))
      await this.#queues.send(new DeleteMessageBatchCommand({ QueueUrl, Entries }))
    }
  }

  async purge(QueueUrl: string): Promise<void> {
    await this.#queues.send(new PurgeQueueCommand({ QueueUrl }))
  }

  /** Whether any row is still PENDING. */
  async hasPendingRow(): Promise<boolean> {
    const pages = paginateScan(
      { client: this.#documents },
      {
        TableName: this.#outputs.TableName,
        ConsistentRead: true,
        FilterExpression: 'obStatus = :pending',
        ProjectionExpression: 'pk',
        ExpressionAttributeValues: { ':pending': 'PENDING' },
      },
    )
    for await (const { Count } of pages) if (Count !== undefined && Count > 0) return true
    return false
  }

  close(): void {
    this.#documents.destroy()
    this.#queues.destroy()
  }
}

export interface CommandResult {
  readonly code: number
  /** All that it printed, in order. */
  readonly lines: readonly string[]
  /** Only stdout. With `--json`, notes and errors go to stderr, before or after the document. */
  readonly stdout: string
}

/** Runs an `outbox` command in this process, against a stack of the local cloud. */
export function runCommand(
  { endpoint, region, clientConfig: { credentials } }: LocalCloud,
  stack: string,
  args: readonly string[],
): Promise<CommandResult> {
  // The command has no flag for credentials.
  process.env['AWS_ACCESS_KEY_ID'] = credentials.accessKeyId
  process.env['AWS_SECRET_ACCESS_KEY'] = credentials.secretAccessKey
  return runAndCapture([...args, '--stack', stack, '--endpoint-url', endpoint, '--region', region])
}

/** Runs an `outbox` command in this process, with exactly these arguments. */
export async function runAndCapture(args: readonly string[]): Promise<CommandResult> {
  const lines: string[] = []
  const stdout: string[] = []
  const code = await run(args, {
    out: (line) => {
      lines.push(line)
      stdout.push(line)
    },
    error: (line) => void lines.push(line),
  })
  return { code, lines, stdout: stdout.join('\n') }
}
