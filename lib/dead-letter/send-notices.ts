import { SendMessageCommand, type SQSClient } from '@aws-sdk/client-sqs'
import { messageAttributes } from '../aws/sqs-attributes.js'
import { errorName, OutOfTime } from '../errors.js'
import { type ApplyOptions, applyChanges } from '../store/apply-changes.js'
import { OWNER } from '../store/layout.js'
import { withOwner } from '../store/row.js'
import { METRIC } from '../telemetry/names.js'
import type { TelemetrySink } from '../telemetry/sink.js'
import { mapConcurrently } from '../util/collections.js'
import { type Death, type Notice, notice } from './notice.js'

export interface SendNoticesOptions extends ApplyOptions {
  readonly queue: DeadLetterQueue
  readonly tableName: string
  readonly telemetry: TelemetrySink
}

const CONCURRENT_MESSAGES = 5

/**
 * Sends a notice for each dead letter, and then marks it as sent on the row. The row is already DEAD, so after a crash
 * or a queue outage the sweeper sends the notice instead. A notice may be sent twice, which `diedAt` makes harmless.
 *
 * @returns how many were sent
 */
export async function sendNotices(deaths: readonly Death[], options: SendNoticesOptions): Promise<number> {
  const { queue, tableName, clock, until } = options
  const sent = await mapConcurrently(
    deaths,
    async (death) => {
      const { eventId, aggregateType, aggregateId } = death.row.identity
      try {
        // Check the deadline, so that a queue that hangs cannot delay the function's response.
        if (clock.now() >= until) throw new OutOfTime()
        await queue.send(notice(death, { tableName }))
        return [death]
      } catch (error) {
        const errorCode = errorName(error)
        options.telemetry.error('A dead-letter notice could not be sent; the sweeper will retry', {
          eventId,
          aggregateType,
          aggregateId,
          errorCode,
        })
        options.telemetry.count(METRIC.noticeOwed, 1)
        return []
      }
    },
    { concurrency: CONCURRENT_MESSAGES },
  )
  const changes = sent.flat().map(({ row, diedAt }) => ({
    key: row.key,
    transition: 'noticeSent' as const,
    values: { diedAt, newShard: withOwner(row.shard, OWNER.operator, row.identity) },
  }))
  await applyChanges(changes, options)
  return changes.length
}

export interface DeadLetterQueueOptions {
  readonly client: SQSClient
  readonly queueUrl: string
}

/** Where notices go. https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_SendMessage.html */
export class DeadLetterQueue {
  readonly #options: DeadLetterQueueOptions

  constructor(options: DeadLetterQueueOptions) {
    this.#options = options
  }

  /** @throws the SDK's error. The notice then still has to be sent. */
  async send(notice: Notice): Promise<void> {
    await this.#options.client.send(
      new SendMessageCommand({
        QueueUrl: this.#options.queueUrl,
        MessageBody: notice.body,
        MessageAttributes: messageAttributes(notice.attributes),
      }),
    )
  }
}
