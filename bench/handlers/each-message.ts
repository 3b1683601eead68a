import type { SQSBatchResponse, SQSEvent, SQSRecord } from 'aws-lambda'

/** Makes a hand-written consumer that runs all messages at once, and lists those that have failed. */
export function eachMessage(
  handle: (record: SQSRecord) => Promise<void>,
): (event: SQSEvent) => Promise<SQSBatchResponse> {
  return async ({ Records }) => {
    const results = await Promise.allSettled(Records.map(handle))
    const failed = Records.filter((_, index) => results[index]?.status === 'rejected')
    return { batchItemFailures: failed.map(({ messageId }) => ({ itemIdentifier: messageId })) }
  }
}
