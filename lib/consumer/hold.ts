import type { SQSClient } from '@aws-sdk/client-sqs'
import { DEFAULT_TIMEOUTS } from '../aws/clients.js'
import { messageAttributes } from '../aws/sqs-attributes.js'
import type { Clock } from '../util/clock.js'
import type { Metadata, QueueRecord } from './message.js'

export interface HoldOptions {
  readonly queueUrl: string
  readonly deadLetterQueueUrl: string
  /**
   * How many seconds an early event waits, from when it was first received. Time in the queue before that does not
   * count, because the consumer may have been stopped.
   */
  readonly deadlineSeconds: number
  /** Seconds between checks, at most 3,600. */
  readonly retrySeconds: number
  readonly clock: Clock
  /** @default - one that the environment configures */
  readonly client?: SQSClient
}

/** Leaves an early event in its queue until its predecessors arrive. After the deadline, it reports what is missing. */
export class Hold {
  readonly #options: HoldOptions
  #client: SQSClient | undefined

  constructor(options: HoldOptions) {
    this.#options = options
    this.#client = options.client
  }

  /**
   * @returns `waits` if the message must stay in the queue, or `dead` if it was sent to the dead-letter queue with a
   * list of the missing events
   * @throws the SDK's error; the message stays in the queue
   */
  async hold(
    { receiptHandle, body, attributes }: QueueRecord,
    { eventId, eventType, aggregateType, aggregateId }: Metadata,
    missing: readonly string[],
  ): Promise<'waits' | 'dead'> {
    const { queueUrl, deadLetterQueueUrl, deadlineSeconds, retrySeconds, clock } = this.#options
    // Loaded on demand, because only consumers that hold events need the SQS client.
    const {
      ChangeMessageVisibilityCommand,
      SendMessageCommand,
      SQSClient: Client,
    } = await import('@aws-sdk/client-sqs')
    this.#client ??= new Client({ requestHandler: DEFAULT_TIMEOUTS })
    if (clock.now() - Number(attributes.ApproximateFirstReceiveTimestamp) < deadlineSeconds * 1000) {
      await this.#client.send(
        new ChangeMessageVisibilityCommand({
          QueueUrl: queueUrl,
          ReceiptHandle: receiptHandle,
          VisibilityTimeout: retrySeconds,
        }),
      )
      return 'waits'
    }
    await this.#client.send(
      new SendMessageCommand({
        QueueUrl: deadLetterQueueUrl,
        // A middleware may have parsed the body.
        MessageBody: typeof body === 'string' ? body : JSON.stringify(body),
        MessageAttributes: messageAttributes({
          reason: 'GapNotFilled',
          missing: missing.join(', '),
          eventId,
          eventType,
          aggregateType,
          aggregateId,
        }),
      }),
    )
    return 'dead'
  }
}
