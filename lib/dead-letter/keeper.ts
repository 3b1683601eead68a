import {
  ChangeMessageVisibilityBatchCommand,
  DeleteMessageBatchCommand,
  GetQueueAttributesCommand,
  ReceiveMessageCommand,
  type SQSClient,
} from '@aws-sdk/client-sqs'
import { errorName } from '../errors.js'
import { CONSUMER_METRIC } from '../telemetry/names.js'
import type { TelemetrySink } from '../telemetry/sink.js'
import type { Clock, InvocationContext } from '../util/clock.js'
import { chunk } from '../util/collections.js'
import type { DeadLetterBucket } from './dead-letter-bucket.js'
import { type KeptLetter, keptLetter } from './kept-letter.js'
import { type OnwardMove, onwardMove } from './onward-move.js'

/**
 * A letter moves at this age, which leaves a week to notice a failure. The age counts from `SentTimestamp`. A standard
 * message expires 14 days after that, and a FIFO message no sooner. Milliseconds.
 */
const MOVE_AFTER: number = 7 * 24 * 60 * 60_000

/**
 * SQS cannot select old messages, so each run reads past the young ones. Beyond this many, young letters move too.
 * Otherwise a flood of them could use up every run, while the old ones expire.
 */
export const MAX_LEFT_IN_QUEUE = 10_000

/** How many more young letters a run can read past. Consumers that share a run share this too. */
export interface Allowance {
  left: number
}

/** The most messages that SQS accepts or returns in one call. */
const BATCH = 10

/** The time to put the hidden letters back and to go through the bucket. Milliseconds. */
const RESERVE = 90_000

interface KeeperOptions {
  readonly client: SQSClient
  /** The consumer's dead-letter queue. */
  readonly queueUrl: string
  readonly bucket: Pick<DeadLetterBucket, 'add' | 'deleteBefore'>
  /** The user's limit in milliseconds. @default - letters never expire */
  readonly keepFor?: number
  readonly clock: Clock
  readonly telemetry: TelemetrySink
}

interface Received {
  readonly letter: KeptLetter
  readonly receiptHandle: ReceiptHandle
}

/** All that the keeper remembers of a letter that stays. Their bodies together would not fit into its memory. */
type ReceiptHandle = string | undefined

/**
 * Moves a consumer's dead letters to its bucket before SQS deletes them. A letter leaves the queue only after S3 has
 * stored it, so an interruption can leave it in both places, but never in neither.
 */
export class Keeper {
  readonly #options: KeeperOptions

  constructor(options: KeeperOptions) {
    this.#options = options
  }

  /** @throws if any work is left undone, so that an alarm reports it. The next run continues. */
  async run(context: InvocationContext, allowance: Allowance = { left: MAX_LEFT_IN_QUEUE }): Promise<void> {
    const { bucket, keepFor = Number.POSITIVE_INFINITY, clock, telemetry } = this.#options
    const hidden = new Set<ReceiptHandle>()
    const onward = await this.#onwardMove()
    try {
      // If SQS counts each look, a letter that stays would soon be gone.
      await this.#move(hidden, onward === undefined ? allowance : { left: 0 }, context)
    } finally {
      // The user's limit and the dead-letter alarm must not depend on the queue.
      try {
        // An empty bucket reports nothing, because CloudWatch charges for each hour in which a metric has a value.
        telemetry.count(CONSUMER_METRIC.kept, await bucket.deleteBefore(clock.now() - keepFor))
      } finally {
        // Lambda repeats a failed run after a minute. If that run saw no letters, it would succeed, and keep the alarm off.
        await this.#putBack([...hidden])
      }
    }
    // A letter that SQS made brings its receive count along, so even the first look can move it on, unseen.
    if (onward !== undefined)
      throw new Error(
        `The dead-letter queue has a redrive policy, so SQS can move dead letters to ${onward.queueName} instead of ` +
          'showing them to the keeper. Remove that policy, and move any letters back from there',
      )
  }

  /** It never throws, because the letters must move even if the user's own policies deny this call. */
  async #onwardMove(): Promise<OnwardMove | undefined> {
    const { client, queueUrl, telemetry } = this.#options
    try {
      const { Attributes } = await client.send(
        new GetQueueAttributesCommand({ QueueUrl: queueUrl, AttributeNames: ['RedrivePolicy'] }),
      )
      return onwardMove(Attributes)
    } catch (error) {
      telemetry.warn('Could not check whether the dead-letter queue has a redrive policy', {
        errorCode: errorName(error),
      })
      return undefined
    }
  }

  /** @param hidden collects the letters that are received and not deleted. They are hidden, so that SQS shows the others. */
  async #move(hidden: Set<ReceiptHandle>, allowance: Allowance, context: InvocationContext): Promise<void> {
    const { bucket, telemetry } = this.#options
    while (context.getRemainingTimeInMillis() > RESERVE) {
      const batch = await this.#receive(context)
      if (batch.length === 0) return
      const staying = allowance.left > 0 ? this.#staying(batch) : []
      allowance.left -= staying.length
      for (const { receiptHandle } of batch) hidden.add(receiptHandle)
      const moving = batch.filter((received) => !staying.includes(received))
      if (moving.length === 0) continue
      await Promise.all(moving.map(({ letter }) => bucket.add(letter)))
      await this.#delete(moving.map(({ receiptHandle }) => receiptHandle))
      for (const { letter, receiptHandle } of moving) {
        hidden.delete(receiptHandle)
        telemetry.info('Moved a dead letter to the bucket', { messageId: letter.messageId })
      }
    }
    throw new Error('The keeper ran out of time before it had read the whole dead-letter queue')
  }

  /**
   * Young letters stay, and so does the rest of their FIFO group, to keep its order. That is safe even for the letters
   * that SQS does not show: in a FIFO queue, a message's 14 days start when it enters, and they entered later.
   */
  #staying(batch: readonly Received[]): Received[] {
    const oldest = this.#options.clock.now() - MOVE_AFTER
    const waitingGroups = new Set<string | undefined>()
    return batch.filter(({ letter: { sentAt, groupId, sequenceNumber } }) => {
      const isYoung = Date.parse(sentAt) > oldest
      // A message in a standard queue can have a group too, but it expires on its own.
      if (sequenceNumber === undefined) return isYoung
      if (isYoung) waitingGroups.add(groupId)
      return waitingGroups.has(groupId)
    })
  }

  async #receive(context: InvocationContext): Promise<Received[]> {
    const { client, queueUrl } = this.#options
    const { Messages = [] } = await client.send(
      new ReceiveMessageCommand({
        QueueUrl: queueUrl,
        MaxNumberOfMessages: BATCH,
        VisibilityTimeout: Math.ceil(context.getRemainingTimeInMillis() / 1000),
        // A long poll asks all SQS servers, so an empty response means that no message is available.
        WaitTimeSeconds: 1,
        MessageAttributeNames: ['All'],
        MessageSystemAttributeNames: ['All'],
      }),
    )
    return Messages.map((message) => ({ letter: keptLetter(message), receiptHandle: message.ReceiptHandle }))
  }

  async #delete(batch: readonly ReceiptHandle[]): Promise<void> {
    const { client, queueUrl } = this.#options
    const { Failed: [failure] = [] } = await client.send(
      new DeleteMessageBatchCommand({ QueueUrl: queueUrl, Entries: entries(batch) }),
    )
    if (failure !== undefined)
      throw new Error(`SQS did not delete a dead letter that is now in the bucket: ${failure.Code}`)
  }

  /** An entry that fails needs no handling, because its letter reappears when this invocation's time is up. */
  async #putBack(hidden: readonly ReceiptHandle[]): Promise<void> {
    const { client, queueUrl } = this.#options
    for (const batch of chunk(hidden, BATCH))
      await client.send(
        new ChangeMessageVisibilityBatchCommand({
          QueueUrl: queueUrl,
          Entries: entries(batch).map((entry) => ({ ...entry, VisibilityTimeout: 0 })),
        }),
      )
  }
}

function entries(batch: readonly ReceiptHandle[]): { Id: string; ReceiptHandle: ReceiptHandle }[] {
  return batch.map((receiptHandle, place) => ({ Id: String(place), ReceiptHandle: receiptHandle }))
}
