import { GetQueueAttributesCommand } from '@aws-sdk/client-sqs'
import type { AwsClients } from '../aws/clients.js'

/** A consumer's queue and its limits. */
export interface ConsumerQueue {
  readonly queueUrl: string
  readonly isFifo: boolean
  /** The queue's size limit for one message. Bytes. */
  readonly maxMessageBytes: number
}

/** https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_SetQueueAttributes.html */
const DEFAULT_MAX_MESSAGE_BYTES: number = 1024 * 1024

/** Returns a queue's name, given its ARN or its URL. */
export function queueName(queue: string): string {
  return queue.split(/[:/]/).findLast((part) => part !== '') ?? queue
}

/** @throws the SDK's error */
export async function describeQueue({ sqs }: AwsClients, url: string): Promise<ConsumerQueue> {
  const isFifo = url.endsWith('.fifo')
  const { Attributes = {} } = await sqs.send(
    new GetQueueAttributesCommand({ QueueUrl: url, AttributeNames: ['MaximumMessageSize'] }),
  )
  return {
    queueUrl: url,
    isFifo,
    maxMessageBytes: Number(Attributes['MaximumMessageSize'] ?? DEFAULT_MAX_MESSAGE_BYTES),
  }
}

export function isSameQueue(arnOrUrl: string, other: string): boolean {
  return queueName(arnOrUrl) === queueName(other)
}
