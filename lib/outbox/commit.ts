import { randomUUID } from 'node:crypto'
import type { CancellationReason, TransactionCanceledException } from '@aws-sdk/client-dynamodb'
import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { unmarshall, type unmarshallOptions } from '@aws-sdk/util-dynamodb'
import type { KeyNames } from '../environment.js'
import { OutboxError, type OutboxErrorDetails } from '../errors.js'
import { backoff } from '../util/backoff.js'
import type { Clock } from '../util/clock.js'
import { sharedState } from '../util/shared-state.js'
import { CommitAttempts } from './commit-attempts.js'
import { assertTransactionFits } from './preflight.js'
import type { EventPut, TransactItem, Transaction } from './transaction.js'

export interface CommitOptions {
  /** The table that `keys` describes. */
  readonly tableName: string
  readonly keys: KeyNames
  readonly client: DynamoDBDocumentClient
  readonly clock: Clock
  /** From 0 (inclusive) to 1 (exclusive). */
  readonly random: () => number
}

/** What differs if a transaction belongs to a consumer's handler. */
interface HandlerCommit {
  /** How many actions the inbox has added before the handler's. */
  readonly inboxActions: number
  /** Awaited before each try. */
  readonly beforeSend: (options: CommitOptions) => Promise<void> | undefined
}

/** They are kept beside the transactions, because the consumer's `outbox` can come from another copy of this package. */
export function handlerCommits(): WeakMap<Transaction, HandlerCommit> {
  return sharedState('handler commits', () => new WeakMap())
}

/**
 * Sends the collected writes and the event rows in one TransactWriteItems call. An empty transaction is not sent.
 *
 * @param record writes the record of an idempotency key. It goes last, so the caller's actions keep their numbers.
 * @throws OutboxError TOO_MANY_ITEMS, TRANSACTION_TOO_LARGE, DUPLICATE_KEY before anything is sent
 * @throws OutboxError CONDITION_FAILED, DUPLICATE_EVENT, CONFLICT
 * @throws the SDK's error otherwise
 */
export async function commit(
  transaction: Transaction,
  puts: readonly EventPut[],
  options: CommitOptions,
  record?: TransactItem,
): Promise<void> {
  const { actions, events } = transaction
  const { tableName, keys, client } = options
  const hasRecord = record !== undefined
  const items = hasRecord ? [...actions, ...puts, record] : [...actions, ...puts]
  if (items.length === 0) return
  const { marshallOptions } = client.config.translateConfig ?? {}
  assertTransactionFits(items, { tableName, keys, marshallOptions, hasRecord })
  const eventActions = events.map(({ eventId, eventType }, position) => ({
    index: actions.length + position,
    eventId,
    eventType,
  }))
  const handler = handlerCommits().get(transaction)
  await transactWrite({ items, events: eventActions, hasRecord, handler }, options)
}

/** Other transactions hold their locks for only milliseconds. Six tries take about a second. */
const MAX_TRIES = 6
const BASE_DELAY = 25
const MAX_DELAY = 1000

/**
 * The cancellation reasons that are temporary. If a condition also failed, there is no retry, because it would fail
 * again.
 */
const RETRYABLE_REASONS: ReadonlySet<string> = new Set([
  'TransactionConflict',
  'ThrottlingError',
  'ProvisionedThroughputExceeded',
])

/**
 * Commits all actions or none. The token makes retries safe for ten minutes: if a response is lost, the SDK repeats the
 * request and DynamoDB returns the first result.
 * https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_TransactWriteItems.html
 *
 * @throws OutboxError CONDITION_FAILED, DUPLICATE_EVENT, CONFLICT
 * @throws the SDK's error for everything else, with the action and the reason added to its message
 */
async function transactWrite(transaction: SentTransaction, options: CommitOptions): Promise<void> {
  const { client } = options
  const input = { TransactItems: [...transaction.items], ClientRequestToken: randomUUID() }
  const attempts = new CommitAttempts(client, input)
  try {
    await withRetries(async () => {
      if (transaction.handler !== undefined) await transaction.handler.beforeSend(options)
      await attempts.send()
    }, options)
  } catch (error) {
    const { mayHaveCommitted } = attempts
    const { unmarshallOptions } = client.config.translateConfig ?? {}
    throw attempts.marked(transactionError(error, { ...transaction, mayHaveCommitted, unmarshallOptions }))
  }
}

/** Sends a transaction again while it is cancelled for a temporary reason. @throws the SDK's last error */
export async function withRetries<Result>(
  send: () => Promise<Result>,
  { clock, random }: CommitOptions,
): Promise<Result> {
  for (let tries = 1; ; tries += 1) {
    try {
      return await send()
    } catch (error) {
      if (tries >= MAX_TRIES || !isRetryable(error)) throw error
      await clock.sleep(backoff({ tries, base: BASE_DELAY, cap: MAX_DELAY, random }))
    }
  }
}

function isRetryable(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  if (error.name === 'TransactionInProgressException') return true
  if (!isCanceled(error)) return false
  const reasons = (error.CancellationReasons ?? [])
    .map(({ Code }) => Code ?? 'None')
    .filter((code) => code !== 'None')
  return reasons.length > 0 && reasons.every((reason) => RETRYABLE_REASONS.has(reason))
}

function isCanceled(error: Error): error is TransactionCanceledException {
  return error.name === 'TransactionCanceledException'
}

/** An action of the transaction that writes an event's row. */
interface EventAction {
  readonly index: number
  readonly eventId: string
  readonly eventType: string
}

interface SentTransaction {
  readonly items: readonly TransactItem[]
  readonly events: readonly EventAction[]
  /** Whether the last item is the record of an idempotency key. */
  readonly hasRecord: boolean
  readonly handler: HandlerCommit | undefined
}

interface FailedTransaction extends SentTransaction {
  readonly mayHaveCommitted: boolean
  readonly unmarshallOptions?: unmarshallOptions
}

const BUSY_ITEM = '. If this happens often, see docs/scaling.md#one-hot-item'
const READ_AND_DECIDE =
  '. A handler cannot catch this. Let it read the item and decide, and return without a write if there is nothing to ' +
  'do. With `attempts`, it runs again at once. See docs/guide/03-consume.md#change-a-shared-item'

/**
 * Explains which action cancelled a transaction, and why. If no OutboxError code fits, it returns the SDK's error with
 * the full reasons added, because DynamoDB's message only lists their names.
 */
function transactionError(error: unknown, transaction: FailedTransaction): unknown {
  const { items, events, hasRecord } = transaction
  if (!(error instanceof Error) || error.name !== 'TransactionCanceledException') return error
  const reasons = (error as TransactionCanceledException).CancellationReasons ?? []

  const failed = reasons.findIndex(({ Code }) => Code === 'ConditionalCheckFailed')
  const contended = reasons.findIndex(({ Code }) => Code === 'TransactionConflict')
  if (hasRecord && (failed >= 0 ? failed : contended) === items.length - 1)
    return new OutboxError(
      'CONFLICT',
      `Another call with the same idempotency key was committing; ${outcome(transaction, '. Call again with that key')}`,
      { path: 'idempotency.key' },
      { cause: error },
    )

  if (failed >= 0) {
    const event = events.find(({ index }) => index === failed)
    return event === undefined
      ? conditionFailed(error, transaction, { index: failed, old: reasons[failed]?.Item })
      : duplicateEvent(error, event, transaction)
  }

  if (contended >= 0)
    return new OutboxError(
      'CONFLICT',
      `Another transaction was writing the item of ${describe(transaction, contended)}, ` +
        `and all retries failed; ${outcome(transaction, isHandlers(transaction, contended) ? BUSY_ITEM : '. Run the operation again')}`,
      { path: `actions[${contended}]`, action: contended },
      { cause: error },
    )

  const explained = reasons.flatMap(({ Code, Message }, index) =>
    Code === undefined || Code === 'None'
      ? []
      : [`${describe(transaction, index)}: ${Code}: ${Message ?? ''}`],
  )
  if (explained.length > 0) error.message = `${error.message}; ${explained.join('; ')}`
  return error
}

/** The end of an error's message. The advice is only safe if nothing was written. */
function outcome({ mayHaveCommitted }: FailedTransaction, advice = ''): string {
  return mayHaveCommitted
    ? 'an earlier attempt got no clear response, so it may have committed. Read the data before you try again'
    : `nothing was written${advice}`
}

function conditionFailed(
  cause: Error,
  transaction: FailedTransaction,
  { index, old }: { readonly index: number; readonly old: CancellationReason['Item'] },
): OutboxError {
  const { items, handler, unmarshallOptions } = transaction
  const item = old === undefined ? undefined : readItem(old, unmarshallOptions)
  let known = ' and there is no such item'
  // A handler cannot catch this error, so it is read in the log, which has no `details`.
  if (item !== undefined) known = handler ? '' : ' (see `details.item` for the current item)'
  else if (!isOldItemAsked(items[index])) known = ''
  const advice = isHandlers(transaction, index) ? READ_AND_DECIDE : ''
  return new OutboxError(
    'CONDITION_FAILED',
    `The condition of ${describe(transaction, index)} failed${known}; ${outcome(transaction, advice)}`,
    hidden({ path: `actions[${index}]`, action: index }, item),
    { cause: withoutItems(cause) },
  )
}

/** Makes `item` non-enumerable, so that printing the error does not print the aggregate. */
function hidden(details: OutboxErrorDetails, item: OutboxErrorDetails['item']): OutboxErrorDetails {
  return Object.defineProperty(details, 'item', { value: item, enumerable: false })
}

function withoutItems(cause: Error): Error {
  for (const reason of (cause as TransactionCanceledException).CancellationReasons ?? []) delete reason.Item
  return cause
}

function isOldItemAsked(item: TransactItem | undefined): boolean {
  const action = item?.Put ?? item?.Update ?? item?.Delete ?? item?.ConditionCheck
  return action?.ReturnValuesOnConditionCheckFailure === 'ALL_OLD'
}

/** Unmarshalls like the client does. A number that JavaScript cannot represent must not hide the original error. */
function readItem(
  item: NonNullable<CancellationReason['Item']>,
  options?: unmarshallOptions,
): Record<string, unknown> {
  const asTheClient = { ...options, convertWithoutMapWrapper: false }
  try {
    return unmarshall(item, asTheClient)
  } catch {
    return unmarshall(item, { ...asTheClient, wrapNumbers: true })
  }
}

function duplicateEvent(
  cause: Error,
  { index, eventId, eventType }: EventAction,
  transaction: FailedTransaction,
): OutboxError {
  return new OutboxError(
    'DUPLICATE_EVENT',
    `The event \`${eventId}\` (\`${eventType}\`) was already committed; ` +
      outcome(transaction, '. Create a new event for a new fact'),
    { path: `actions[${index}]`, action: index, eventId, eventType },
    { cause },
  )
}

function isHandlers({ handler }: SentTransaction, index: number): boolean {
  return handler !== undefined && index >= handler.inboxActions
}

function nameOf({ handler }: SentTransaction, index: number): string {
  if (handler === undefined) return `action ${index}`
  return index < handler.inboxActions
    ? "the inbox's action"
    : `the handler's action ${index - handler.inboxActions}`
}

function describe(transaction: SentTransaction, index: number): string {
  const { items } = transaction
  const [kind, action] = Object.entries(items[index] ?? {})[0] ?? ['an action', undefined]
  return `${nameOf(transaction, index)} (${kind} in table \`${(action as { TableName?: string } | undefined)?.TableName}\`)`
}
