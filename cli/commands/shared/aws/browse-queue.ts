import {
  ChangeMessageVisibilityBatchCommand,
  DeleteMessageBatchCommand,
  type Message,
  ReceiveMessageCommand,
} from '@aws-sdk/client-sqs'
import type { Clock } from '../../../../lib/util/clock.js'
import { chunk } from '../../../../lib/util/collections.js'
import type { AwsClients } from './clients.js'

/** The most messages that SQS accepts or returns in one call. */
const BATCH = 10

/** If the process is killed, its messages become visible again after this. Seconds. */
const VISIBILITY = 90

/** Browsing must end before the first messages become visible again. Milliseconds. */
const MAX_TIME = 60_000

/** SQS allows 120,000 messages in flight per queue. The time limit is reached long before that. */
export const MAX_BROWSED_MESSAGES = 50_000

interface BrowseOptions {
  readonly url: string
  readonly maxMessages: number
  readonly clock: Clock
  /** Called once for each message, to decide what happens to it. */
  readonly visit: (message: Message) => 'putBack' | 'delete'
  /** Lets the caller stop early, once it has found what it needs. */
  readonly isDone: () => boolean
  /** Called for each message that SQS has really deleted. */
  readonly onDeleted?: (message: Message) => void
}

export interface Browsed {
  readonly deleted: number
  /** False if the queue may have messages that were not read. */
  readonly isComplete: boolean
}

/**
 * Receives a queue's messages, deletes the ones that `visit` selects, and releases the others.
 * This raises each message's receive count.
 * https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_ChangeMessageVisibilityBatch.html
 *
 * @throws the SDK's error
 */
export async function browseQueue(
  clients: AwsClients,
  { url, maxMessages, clock, visit, isDone, onDeleted }: BrowseOptions,
): Promise<Browsed> {
  const until = clock.now() + MAX_TIME
  const putBack: Message[] = []
  let deleted = 0
  let seen = 0
  let isComplete = false
  try {
    while (!isDone() && seen < maxMessages && clock.now() < until) {
      const messages = await receiveMessages(clients, url, VISIBILITY)
      if (messages.length === 0) {
        isComplete = true
        break
      }
      seen += messages.length
      const gone = messages.filter((message) => visit(message) === 'delete')
      putBack.push(...messages.filter((message) => !gone.includes(message)))
      for (const message of await deleteMessages(clients, url, gone)) {
        deleted += 1
        onDeleted?.(message)
      }
    }
  } finally {
    await releaseMessages(clients, url, putBack)
  }
  return { deleted, isComplete }
}

/** Receives one batch, and hides its messages for the given number of seconds. @throws the SDK's error */
export async function receiveMessages({ sqs }: AwsClients, url: string, seconds: number): Promise<Message[]> {
  const { Messages = [] } = await sqs.send(
    new ReceiveMessageCommand({
      QueueUrl: url,
      MaxNumberOfMessages: BATCH,
      VisibilityTimeout: seconds,
      // A long poll asks all SQS servers, so an empty response means that no message is available.
      WaitTimeSeconds: 1,
      MessageAttributeNames: ['All'],
      MessageSystemAttributeNames: ['All'],
    }),
  )
  return Messages
}

/** Makes received messages visible again. @throws the SDK's error */
export async function releaseMessages(
  { sqs }: AwsClients,
  url: string,
  messages: readonly Message[],
): Promise<void> {
  for (const part of chunk(messages, BATCH))
    await sqs.send(
      new ChangeMessageVisibilityBatchCommand({
        QueueUrl: url,
        Entries: part.map(({ ReceiptHandle }, place) => ({
          Id: String(place),
          ReceiptHandle,
          VisibilityTimeout: 0,
        })),
      }),
    )
}

/** Deletes up to one batch, and returns the messages that are gone. @throws the SDK's error */
export async function deleteMessages(
  { sqs }: AwsClients,
  url: string,
  messages: readonly Message[],
): Promise<Message[]> {
  if (messages.length === 0) return []
  const { Successful = [] } = await sqs.send(
    new DeleteMessageBatchCommand({
      QueueUrl: url,
      Entries: messages.map(({ ReceiptHandle }, place) => ({ Id: String(place), ReceiptHandle })),
    }),
  )
  return Successful.flatMap(({ Id }) => messages[Number(Id)] ?? [])
}
