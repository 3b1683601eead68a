import { createHash } from 'node:crypto'
import { BatchGetCommand, type DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import type { KeyNames } from '../environment.js'
import { PARTITION_KEY_MAX_BYTES } from '../limits.js'
import type { PutAction } from '../outbox/transaction.js'
import { INBOX_PREFIX, ORDER_PREFIX } from '../store/layout.js'
import type { Metadata } from './message.js'
import { type Position, positionOf } from './order.js'

export interface InboxTable {
  readonly tableName: string
  readonly keys: KeyNames
  readonly ttlAttribute: string
  /** How long an event is remembered after it was handled. Seconds. */
  readonly ttlSeconds: number
}

/** What the inbox has stored about an event and its aggregate. */
export interface Remembered {
  readonly isHandled: boolean
  readonly highest?: Position
}

/** Reads a consumer's inbox, and builds the inbox writes that go into the handler's transaction. */
export class InboxStore {
  readonly #client: DynamoDBDocumentClient
  readonly #consumer: string
  readonly #table: InboxTable

  constructor(client: DynamoDBDocumentClient, consumer: string, table: InboxTable) {
    this.#client = client
    this.#consumer = consumer
    this.#table = table
  }

  /**
   * Uses a consistent read, to see what other workers have committed.
   *
   * @throws the SDK's error, or UnprocessedKeys if DynamoDB skips a key, because guessing would be unsafe
   */
  async read(metadata: Metadata): Promise<Remembered> {
    const { tableName, keys } = this.#table
    const handled = inboxKey(this.#consumer, metadata.eventId, keys)
    const tracked = positionOf(metadata) === undefined ? [] : [orderKey(this.#consumer, metadata, keys)]
    const { Responses, UnprocessedKeys } = await this.#client.send(
      new BatchGetCommand({
        RequestItems: { [tableName]: { ConsistentRead: true, Keys: [handled, ...tracked] } },
      }),
    )
    if ((UnprocessedKeys?.[tableName]?.Keys ?? []).length > 0)
      throw Object.assign(new Error('DynamoDB did not read all requested inbox keys'), {
        name: 'UnprocessedKeys',
      })
    const items = Responses?.[tableName] ?? []
    const named = (key: Record<string, string>) =>
      items.find((item) => item[keys.partitionKey] === key[keys.partitionKey])
    const [order] = tracked
    return {
      isHandled: named(handled) !== undefined,
      highest: order === undefined ? undefined : readPosition(named(order)),
    }
  }

  /**
   * Builds the write that records an event as handled. Its condition fails if the event was already handled, which
   * cancels the whole transaction, including the handler's writes.
   */
  recordHandled({ eventId, eventType }: Metadata, now: number): PutAction {
    const { tableName, keys, ttlAttribute, ttlSeconds } = this.#table
    return {
      TableName: tableName,
      Item: {
        ...inboxKey(this.#consumer, eventId, keys),
        [INBOX_ATTRIBUTE.eventType]: eventType,
        [INBOX_ATTRIBUTE.handledAt]: new Date(now).toISOString(),
        [ttlAttribute]: Math.ceil(now / 1000) + ttlSeconds,
      },
      ConditionExpression: 'attribute_not_exists(#pk)',
      ExpressionAttributeNames: { '#pk': keys.partitionKey },
    }
  }

  /**
   * Builds the write that advances the aggregate's position. Its condition fails if another worker has changed the
   * position since it was read. The item has no TTL, because the aggregate's history would start over when it expired.
   */
  moveTo(position: Position, metadata: Metadata, highest: Position | undefined): PutAction {
    const { tableName, keys } = this.#table
    const Item = {
      ...orderKey(this.#consumer, metadata, keys),
      [INBOX_ATTRIBUTE.version]: position.version,
      [INBOX_ATTRIBUTE.index]: position.index,
      [INBOX_ATTRIBUTE.count]: position.count,
    }
    if (highest === undefined)
      return {
        TableName: tableName,
        Item,
        ConditionExpression: 'attribute_not_exists(#pk)',
        ExpressionAttributeNames: { '#pk': keys.partitionKey },
      }
    return {
      TableName: tableName,
      Item,
      ConditionExpression: '#version = :version AND #index = :index',
      ExpressionAttributeNames: { '#version': INBOX_ATTRIBUTE.version, '#index': INBOX_ATTRIBUTE.index },
      ExpressionAttributeValues: { ':version': highest.version, ':index': highest.index },
    }
  }
}

function readPosition(item: Readonly<Record<string, unknown>> | undefined): Position | undefined {
  if (item === undefined) return undefined
  return {
    version: Number(item[INBOX_ATTRIBUTE.version]),
    index: Number(item[INBOX_ATTRIBUTE.index]),
    count: Number(item[INBOX_ATTRIBUTE.count]),
  }
}

/** These names start with `ob`, like the outbox's attributes, because a user's table may have an index on `version`. */
const INBOX_ATTRIBUTE = {
  eventType: 'obEventType',
  handledAt: 'obHandledAt',
  version: 'obVersion',
  index: 'obIndex',
  count: 'obCount',
} as const

/** The key of a handled event's record. The partition key includes the event ID, so that no partition gets hot. */
export function inboxKey(consumer: string, eventId: string, keys: KeyNames): Record<string, string> {
  return withSort(`${INBOX_PREFIX}${consumer}#${eventId}`, 'INBOX', keys)
}

/** The key of the item that stores the highest position that the consumer has handled for an aggregate. */
function orderKey(
  consumer: string,
  aggregate: { readonly aggregateType: string; readonly aggregateId: string },
  keys: KeyNames,
): Record<string, string> {
  const prefix = `${ORDER_PREFIX}${consumer}#`
  const id = `${aggregate.aggregateType}#${aggregate.aggregateId}`
  const key = prefix + id
  // Hash a key that is too long. The same aggregate ID can still fit in an outbox row, whose prefix is shorter.
  const fits = Buffer.byteLength(key) <= PARTITION_KEY_MAX_BYTES
  return withSort(
    fits ? key : `${prefix}sha256:${createHash('sha256').update(id).digest('hex')}`,
    'ORDER',
    keys,
  )
}

function withSort(
  partition: string,
  sort: string,
  { partitionKey, sortKey }: KeyNames,
): Record<string, string> {
  return sortKey === undefined
    ? { [partitionKey]: partition }
    : { [partitionKey]: partition, [sortKey]: sort }
}
