import { vi } from 'vitest'

export const DAY: number = 24 * 60 * 60

/** Sets the variables of the construct's `retry: true`, for the queue that `sqsEvent` names. */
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
