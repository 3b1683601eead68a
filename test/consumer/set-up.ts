import { vi } from 'vitest'
import type { KeyNames } from '../../lib/environment.js'
import {
  createConsumer,
  defineConsumer,
  type EventWithoutOrder,
  type HandlerResult,
  type OutboxEvent,
} from '../../lib/index.js'
import { eventBridgeEvent, sqsEvent } from '../../lib/testing/index.js'
import { orderPaid, payment } from '../support/events.js'
import { FakeClock, START } from '../support/fake-clock.js'

export const DAY: number = 24 * 60 * 60

/** Sets the construct's variables for retries, for the queue that `sqsEvent` names. */
export function stubRetryVariables(queueName = 'queue'): void {
  const variables = {
    OUTBOX_RETRY_GIVE_UP_SECONDS: DAY,
    OUTBOX_RETRY_BASE_SECONDS: 10,
    OUTBOX_RETRY_CAP_SECONDS: 900,
    OUTBOX_CONSUMER_RETENTION_SECONDS: 14 * DAY,
    OUTBOX_CONSUMER_MAX_RECEIVE_COUNT: 210,
    OUTBOX_PARTIAL_RESPONSES_QUEUE_ARN: `arn:aws:sqs:us-east-1:111122223333:${queueName}`,
    OUTBOX_CONSUMER_QUEUE_URL: `http://127.0.0.1:9/111122223333/${queueName}`,
    OUTBOX_CONSUMER_DEAD_LETTER_QUEUE_URL: 'http://127.0.0.1:9/111122223333/dead',
  }
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, String(value))
}

/** Sets the construct's variables for an inbox in this table. */
export function stubInboxVariables(table: {
  tableName: string
  keys?: KeyNames
  ttlAttribute?: string
}): void {
  vi.stubEnv('OUTBOX_INBOX_TABLE_NAME', table.tableName)
  vi.stubEnv('OUTBOX_INBOX_PARTITION_KEY', table.keys?.partitionKey)
  vi.stubEnv('OUTBOX_INBOX_SORT_KEY', table.keys?.sortKey)
  vi.stubEnv('OUTBOX_INBOX_TTL_ATTRIBUTE', table.ttlAttribute)
}

/** Sets the construct's variables for an ordered consumer, which include those for retries. */
export function stubHoldVariables(deadlineSeconds: number, retrySeconds: number): void {
  stubRetryVariables()
  vi.stubEnv('OUTBOX_HOLD_DEADLINE_SECONDS', String(deadlineSeconds))
  vi.stubEnv('OUTBOX_HOLD_RETRY_SECONDS', String(retrySeconds))
}

/** Creates a batch of one message group. `age` is the seconds since the first receive, and `sent` those since the send. */
export function receivedBatch(
  bodies: unknown[],
  { attempt = 1, age = 0, sent = 0, queueName = 'queue' } = {},
) {
  const messageGroupIds = bodies.map(() => 'group')
  const { Records } = sqsEvent(bodies, {
    attempt,
    queueName,
    messageGroupIds,
    sentAt: new Date(START - age * 1000),
  })
  const SentTimestamp = String(START - Math.max(age, sent) * 1000)
  return {
    Records: Records.map((record) => ({
      ...record,
      receiptHandle: record.messageId,
      attributes: { ...record.attributes, SentTimestamp },
    })),
  }
}

/** The response that reports the messages at these indexes as failed. */
export const failures = (...indexes: number[]) => ({
  batchItemFailures: indexes.map((index) => ({ itemIdentifier: `message-${index}` })),
})

/** Creates a batch with one message per event, in its first delivery. */
export const eventBatch = (...events: readonly OutboxEvent[]) =>
  sqsEvent(events.map((event) => eventBridgeEvent(event)))

export const paid = (aggregateId = 'a', version?: number) => eventBridgeEvent(payment(aggregateId, version))

/** A consumer of payments that has no inbox. */
export const mail = defineConsumer('mail', { events: [orderPaid], effects: 'repeatable' })

/** Creates that consumer with a fixed clock. By default, each wait is the shortest: half of the backoff. */
export const consumerOf = (OrderPaid: (event: EventWithoutOrder) => HandlerResult, random = () => 0) =>
  createConsumer(mail, { OrderPaid }, { clock: new FakeClock(), random })
