import type { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import type { KeyNames } from '../../environment.js'
import type { ContextSigner } from '../../event/context.js'
import type { Outbox } from '../../outbox/outbox.js'
import type { Transaction } from '../../outbox/transaction.js'
import type { Tracing } from '../../telemetry/tracing.js'
import type { Clock } from '../../util/clock.js'
import type { ConsumedEvent, Subscription } from '../message/subscription.js'

/** Where a consumer records the events it has handled. `addConsumer(…, { inbox })` sets all of these for you. */
interface InboxOptions {
  /** Name of the table that holds the inbox. @default - the variable OUTBOX_INBOX_TABLE_NAME */
  readonly tableName?: string
  /**
   * The table's key attributes, both strings.
   * @default - the variables OUTBOX_INBOX_PARTITION_KEY and OUTBOX_INBOX_SORT_KEY
   */
  readonly keys?: KeyNames
  /** The table's time-to-live attribute. @default - the variable OUTBOX_INBOX_TTL_ATTRIBUTE, else `expiresAt` */
  readonly ttlAttribute?: string
  /**
   * How long a handled event is remembered, in whole seconds. It must be longer than a duplicate can wait in queues and
   * dead-letter queues.
   * @default - the variable OUTBOX_INBOX_TTL_SECONDS, else 35 days
   */
  readonly ttlSeconds?: number
}

/**
 * An inbox for handlers that write to DynamoDB. Their writes commit in the same transaction as the inbox record.
 *
 * @deprecated Set `effects: 'transaction'` in `defineConsumer`, and the table in `addConsumer`.
 */
export interface TransactionalInboxSettings extends InboxOptions {
  /** Handlers take `tx` and write through it, so their writes commit with the inbox record. */
  readonly effects: 'transaction'
  /**
   * The consumer's own outbox. With it, you can call `tx.publish`, and `tx` writes to the outbox's table by default.
   * @default - none; `tx` writes to the inbox's table by default
   */
  readonly outbox?: Outbox
  /**
   * Sends the transactions.
   * @default - a new client, configured by the environment, that tries again after 2 seconds of silence
   */
  readonly client?: DynamoDBClient | DynamoDBDocumentClient
}

/**
 * An inbox for effects outside DynamoDB, such as an email or a payment. Each effect happens once, unless the process
 * dies between the effect and its inbox record.
 *
 * @deprecated Set `effects: 'outside'` in `defineConsumer`, and the table in `addConsumer`.
 */
export interface OutsideEffectsSettings extends InboxOptions {
  /** The effects happen outside DynamoDB, and the inbox records them afterwards. */
  readonly effects: 'outside'
  /**
   * Reads and writes the inbox. Its retries never repeat an effect. If all of them fail, the event can stay locked until
   * the invocation's timeout.
   * @default - a new client, configured by the environment, that tries again after 2 seconds of silence
   */
  readonly client?: DynamoDBClient
}

/**
 * Makes early events wait. The consumer must receive every event of its aggregates, through a standard queue.
 *
 * @deprecated Set `order` in `defineConsumer`, and the times in the prop `hold` of `addConsumer`.
 */
export interface HoldSettings {
  /**
   * Where the history starts for an aggregate that the consumer has not seen before. With `first`, events wait for the
   * aggregate's very first event. With `here`, it starts with the first event of whichever transaction arrives.
   */
  readonly start: 'first' | 'here'
  /** The `aggregateVersion` of an aggregate's first event, for `start: 'first'`. @default 1 */
  readonly firstVersion?: number
  /**
   * How many seconds an event may wait before it goes to the dead-letter queue, counted from when it was first
   * received, and again whenever its aggregate advances. At least 1.
   * @default - the variable OUTBOX_HOLD_DEADLINE_SECONDS
   */
  readonly deadlineSeconds?: number
  /**
   * The seconds between checks of a waiting event, from 0 to 3,600.
   * @default - the variable OUTBOX_HOLD_RETRY_SECONDS
   */
  readonly retrySeconds?: number
  /** The queue that the messages come from. @default - the variable OUTBOX_CONSUMER_QUEUE_URL */
  readonly queueUrl?: string
  /**
   * The queue for events that have waited past the deadline.
   * @default - the variable OUTBOX_CONSUMER_DEAD_LETTER_QUEUE_URL
   */
  readonly deadLetterQueueUrl?: string
}

/** The options that every consumer has. */
export interface CommonOptions {
  /**
   * Identifies the consumer in the inbox: 1 to 64 characters of `A-Z a-z 0-9 _ . -`. If you rename a consumer, it
   * forgets which events it has handled.
   * @default - the variable OUTBOX_CONSUMER_NAME, or `consumer` if that is not set and there is no inbox
   */
  readonly name?: string
  /** What to do with replayed events. An inbox still skips the ones that it remembers. @default 'handle' */
  readonly onReplay?: 'handle' | 'ignore'
  /** Rejects events whose context was not signed with this signer's key. @default - contexts are not verified */
  readonly contextSigner?: ContextSigner
  /**
   * Runs each message in a span that links to the event's writer. Pass `openTelemetry()` from
   * `serverless-outbox/opentelemetry`.
   * @default - no spans
   */
  readonly tracing?: Tracing
  /**
   * Called for each message that fails, for your own log. The event is absent when it could not be read. If you return a
   * promise, the function waits for it as long as its timeout allows.
   */
  readonly onError?: (error: unknown, event: ConsumedEvent | undefined) => unknown
  /** How many aggregates are handled in parallel, from 1 to 100. Each FIFO message group runs in sequence. @default 10 */
  readonly concurrency?: number
  /**
   * Declares that your own event source mapping has `reportBatchItemFailures` turned on. Otherwise, in Lambda, a batch
   * with a failed message makes the function throw. Without an inbox, the messages that succeeded then come again too.
   * If you set this here but not on the mapping, failed messages are lost.
   * @default - true for the queue that `addConsumer` creates, and false for any other
   */
  readonly reportBatchItemFailures?: boolean
  /** Replaces the clock in tests. @default - the system clock */
  readonly clock?: Clock
  /** Returns the jitter for retries, from 0 (inclusive) to 1 (exclusive). @default - Math.random */
  readonly random?: () => number
}

/**
 * Options for a consumer with no inbox, or with `effects: 'outside'`. Handlers get no transaction, and `hold` is not
 * available.
 *
 * @deprecated Use `defineConsumer`, and `ConsumerHandlerOptions` for the options of the code.
 */
export interface PlainConsumerOptions extends CommonOptions {
  /** One `on(…)` for each event type. The list may be empty if `onUnknown` is a function. */
  readonly events: readonly Subscription<'plain'>[]
  /**
   * What to do with an event whose type has no handler. `fail` leaves it in the queue, and `ignore` drops it. A
   * function receives it with the published data, which is not validated.
   * @default 'fail'
   */
  readonly onUnknown?: 'fail' | 'ignore' | ((event: ConsumedEvent) => unknown)
  /** Remembers which events were handled. @default - none, so duplicates are handled again */
  readonly inbox?: OutsideEffectsSettings
  readonly allEventsOf?: never
  readonly hold?: never
  readonly attempts?: never
}

/**
 * Options for a consumer whose writes commit together with its inbox.
 *
 * @deprecated Use `defineConsumer`, and `ConsumerHandlerOptions` for the options of the code.
 */
export type TransactionalConsumerOptions = CommonOptions & {
  /** One `on(…)` for each event type. The list may be empty if `onUnknown` is a function. */
  readonly events: readonly Subscription[]
  /**
   * What to do with an event whose type has no handler. `fail` leaves it in the queue, and `ignore` drops it. A
   * function receives it with the published data, which is not validated. With `allEventsOf`, `ignore` also records
   * the event as handled. `leaveForReplay` drops it without that record, so a replay reaches a handler that you add later.
   * @default - `fail`, or `ignore` if you set `allEventsOf`
   */
  readonly onUnknown?:
    | 'fail'
    | 'ignore'
    | 'leaveForReplay'
    | ((event: ConsumedEvent, tx: Transaction) => unknown)
  /** Records each handled event in the same transaction as the handler's writes. */
  readonly inbox: TransactionalInboxSettings
  /**
   * How many times a handler may run in one delivery. It runs again, with a new `tx`, if one of its conditions fails or
   * another transaction was writing the same item. That is not logged or counted as a failure. So do your reads inside
   * the handler. It never runs again at once if it throws.
   * @default - 10 for a `CONFLICT` after `tx.get`, and otherwise 1
   */
  readonly attempts?: number
} & (
    | { readonly allEventsOf?: never; readonly hold?: never }
    | {
        /**
         * Declares that this consumer receives every event of this aggregate type, unfiltered. Events without a handler
         * then count as seen.
         */
        readonly allEventsOf: string
        /**
         * Makes early events wait for the ones before them.
         * @default - an early event is handled when it arrives, with `order: 'gap'`
         */
        readonly hold?: HoldSettings
      }
  )

/**
 * The options of `createConsumer`.
 *
 * @deprecated Use `defineConsumer`, and `ConsumerHandlerOptions` for the options of the code.
 */
export type ConsumerOptions = PlainConsumerOptions | TransactionalConsumerOptions
