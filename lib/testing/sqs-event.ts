import { randomUUID } from 'node:crypto'
import type { QueueBatch } from '../consumer/message/queue-record.js'
import { expected } from '../event/check-input.js'
import { isObject } from '../util/guards.js'

/** Where and when the messages were sent. */
export interface SqsEventOptions {
  /** Name of the queue; one that ends in `.fifo` is a FIFO queue. @default 'queue' */
  readonly queueName?: string
  /** For a FIFO queue: the message group of each body, in the same order. @default - one group for all */
  readonly messageGroupIds?: readonly string[]
  /** When the messages were sent, and received for the first time. @default - now */
  readonly sentAt?: Date
  /** How often the messages have been received, including this time. @default 1 */
  readonly attempt?: number
}

/**
 * Builds the input that Lambda passes to a function for SQS messages. Bodies that are not strings are converted to JSON.
 *
 * The message IDs are `message-0`, `message-1`, …
 * https://docs.aws.amazon.com/lambda/latest/dg/with-sqs.html
 *
 * @example
 * ```ts
 * await handler(sqsEvent([eventBridgeEvent(paid), 'no JSON']))
 * ```
 */
export function sqsEvent(
  bodies: readonly unknown[],
  { queueName = 'queue', sentAt = new Date(), attempt = 1, messageGroupIds }: SqsEventOptions = {},
): QueueBatch {
  if (!Array.isArray(bodies)) throw expected('bodies', 'be an array with one entry per message', bodies)
  if (!Number.isSafeInteger(attempt) || attempt < 1)
    throw expected('attempt', 'be a whole number from 1', attempt)
  const sent = String(sentAt.getTime())
  return {
    Records: bodies.map((body, index) => ({
      messageId: `message-${index}`,
      receiptHandle: randomUUID(),
      body: bodyText(body),
      attributes: {
        ApproximateReceiveCount: String(attempt),
        SentTimestamp: sent,
        SenderId: 'test',
        ApproximateFirstReceiveTimestamp: sent,
        ...(messageGroupIds === undefined ? {} : { MessageGroupId: messageGroupIds[index] }),
      },
      messageAttributes: {},
      md5OfBody: '',
      eventSource: 'aws:sqs',
      eventSourceARN: `arn:aws:sqs:us-east-1:111122223333:${queueName}`,
      awsRegion: 'us-east-1',
    })),
  }
}

/** A recorded event's `secondRun` is not enumerable, so JSON would leave it out. */
function bodyText(body: unknown): string {
  if (typeof body === 'string') return body
  const isRecorded = isObject(body) && 'secondRun' in body
  return JSON.stringify(isRecorded ? { ...body, secondRun: body.secondRun } : body)
}
