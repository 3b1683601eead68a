import type { JsonRecord } from '../../core/json.js'

/** What the worker is started with. */
export interface FauxqsSettings {
  /** The URL that the paths of the emulator's modules are relative to. */
  readonly fauxqsUrl: string
  /** One Float64: the milliseconds by which the local cloud's time is ahead. */
  readonly clockOffset: SharedArrayBuffer
  readonly region: string
  readonly accountId: string
}

export interface S3Request {
  readonly method: string
  /** Path and query. */
  readonly url: string
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
  readonly body: Uint8Array
}

export interface SqsResponse {
  readonly statusCode: number
  readonly body: JsonRecord
  /** For an error, its code in the old query protocol: `AWS.SimpleQueueService.NonExistentQueue;Sender`. */
  readonly queryError?: string
  /** For ReceiveMessage, the longest time to wait, as set by the call or by the queue. */
  readonly waitSeconds?: number
}

export interface S3Response {
  readonly statusCode: number
  readonly headers: Readonly<Record<string, string>>
  readonly body: Uint8Array
}

/**
 * A queue as CloudWatch's gauges show it.
 * https://docs.aws.amazon.com/AWSSimpleQueueService/latest/SQSDeveloperGuide/sqs-available-cloudwatch-metrics.html
 */
export interface QueueStatistics {
  readonly queueName: string
  readonly approximateNumberOfMessagesVisible: number
  readonly approximateNumberOfMessagesNotVisible: number
  readonly approximateNumberOfMessagesDelayed: number
  /**
   * When the oldest message entered the queue, in milliseconds since the epoch. Absent if there is none. A message that
   * was received more than three times does not count.
   */
  readonly oldestMessageAt?: number
}

export interface PeekedMessage {
  readonly messageId: string
  readonly body: string
}

export type FauxqsTask =
  | { readonly kind: 'sqs'; readonly operation: string; readonly input: JsonRecord }
  | { readonly kind: 's3'; readonly request: S3Request }
  | { readonly kind: 'take-back'; readonly queueUrl: string; readonly receiptHandles: readonly string[] }
  /** Runs everything that is due by `until`, in milliseconds since the epoch. */
  | { readonly kind: 'tick'; readonly until: number }
  | { readonly kind: 'statistics' }
  | { readonly kind: 'peek'; readonly queueUrls: readonly string[] }

export interface FauxqsResults {
  readonly sqs: SqsResponse
  readonly s3: S3Response
  readonly 'take-back': undefined
  readonly tick: undefined
  readonly statistics: readonly QueueStatistics[]
  readonly peek: readonly PeekedMessage[][]
}

export interface FauxqsRequest {
  readonly id: number
  readonly task: FauxqsTask
}

export interface FauxqsResponse {
  /** The request's ID. A response without one means that the worker is ready. */
  readonly id?: number
  readonly result?: FauxqsResults[FauxqsTask['kind']]
  /** Set if the emulator itself failed. API errors are in `result` instead. */
  readonly fault?: string
  /** The queues that changed, so that long polls on them should check again. */
  readonly changedQueues: readonly string[]
  /** When the next timed change is due, in milliseconds since the epoch. Absent if there is none. */
  readonly due?: number
}
