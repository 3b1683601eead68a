import {
  type AttributeValue,
  type BatchGetItemInput,
  DynamoDBClient,
  type GetItemInput,
  type TransactGetItem,
  TransactionCanceledException,
  type TransactWriteItem,
  type TransactWriteItemsInput,
} from '@aws-sdk/client-dynamodb'
import { DynamoDBDocumentClient, NumberValue } from '@aws-sdk/lib-dynamodb'
import { type marshallOptions, unmarshall } from '@aws-sdk/util-dynamodb'
import { INBOX_ATTRIBUTE } from '../consumer/inbox/inbox-store.js'
import { type Message, minimalMetadata } from '../consumer/message/message.js'
import type { KeyNames } from '../environment.js'
import { OutboxError } from '../errors.js'
import { metadataIn, standardDetail } from '../event/detail.js'
import type { OutboxOptions } from '../outbox/outbox-options.js'
import { ATTRIBUTE, INBOX_PREFIX, ORDER_PREFIX, PARTITION_PREFIX, REQUEST_PREFIX } from '../store/layout.js'
import { keyOf, rowIdentity } from '../store/row.js'
import { parseJson } from '../util/json.js'
import { warnOfUnmatchedPlaceholders } from './placeholders.js'

/** An event as it would be committed. */
export interface RecordedEvent {
  /** Type of the event. */
  readonly eventType: string
  /** The kind of thing that the event is about. */
  readonly aggregateType: string
  /** The ID of the aggregate. */
  readonly aggregateId: string
  /** The event's data, parsed from its JSON. */
  readonly data: unknown
  /** The full `metadata`: IDs, version, position in the transaction, correlation, causation and context. */
  readonly metadata: Readonly<Record<string, unknown>>
  /** The source that the event is published under. It is not enumerable, so `toEqual` ignores it. */
  readonly source?: string
}

/**
 * One of your own writes, such as `{ Put: { TableName, Item, … } }` or `{ Update: … }`. They are recorded in call
 * order.
 */
export type RecordedWrite = Readonly<Record<string, unknown>>

/** The options of `Outbox`. A recorder brings its own client, so it takes the client's `marshallOptions` instead. */
export interface RecorderOptions extends Partial<Omit<OutboxOptions, 'client'>> {
  /** The `marshallOptions` of your real DocumentClient, such as `removeUndefinedValues`. @default - none */
  readonly marshallOptions?: marshallOptions
}

interface RecordedTableOptions {
  readonly tableName: string
  readonly keys: KeyNames
  /** If true, a write that does not match `keys` is rejected, as DynamoDB would. */
  readonly checksKeys: boolean
  readonly marshallOptions: marshallOptions | undefined
  /** If true, inbox records are stored so that they can be read back, and are left out of `writes`. */
  readonly hasInbox: boolean
}

/** The name under which a recorded consumer keeps its inbox. */
export const RECORDED_CONSUMER = 'recorded'

type Item = Record<string, AttributeValue>

/** Stands in for DynamoDB in unit tests: records transactions, and keeps only the items that the package reads back. */
export class RecordedTable {
  readonly events: RecordedEvent[] = []
  readonly writes: RecordedWrite[] = []
  /** The errors that the next commits throw, in order. */
  readonly failures: Error[] = []
  readonly client: DynamoDBDocumentClient
  readonly tableName: string
  readonly keys: KeyNames
  readonly #checksKeys: boolean
  readonly #inbox: Map<string, Item> | undefined
  /** The records of idempotency keys. */
  readonly #requests = new Map<string, Item>()

  constructor({ tableName, keys, checksKeys, marshallOptions, hasInbox }: RecordedTableOptions) {
    this.#checksKeys = checksKeys
    this.#inbox = hasInbox ? new Map() : undefined
    this.tableName = tableName
    this.keys = keys
    const client = new DynamoDBClient({
      region: 'us-east-1',
      credentials: { accessKeyId: 'test', secretAccessKey: 'test' },
    })
    // Intercepts each request before it is sent. It runs after marshalling, because marshalling rejects some values.
    client.middlewareStack.add(
      () =>
        async ({ input }) => ({ output: { $metadata: {}, ...this.#answer(input) }, response: undefined }),
      { step: 'build', priority: 'high', name: 'recordedTable' },
    )
    // Pass a copy, because the SDK adds its own options to the object.
    this.client = DynamoDBDocumentClient.from(client, { marshallOptions: { ...marshallOptions } })
    // aws-sdk-client-mock and spies replace `send` on a client's class, and leave the SDK's base class alone. Such a mock
    // is meant for the user's own reads.
    this.client.send = Object.getPrototypeOf(DynamoDBDocumentClient.prototype).send
  }

  /** Items are unmarshalled here, because this response bypasses the DocumentClient's own unmarshalling. */
  #answer(input: object): object {
    if ('RequestItems' in input) return { Responses: this.#readInbox(input as BatchGetItemInput) }
    if ('Key' in input) return this.#readRequest(input as GetItemInput)
    const [first] = 'TransactItems' in input ? (input.TransactItems as Partial<TransactGetItem>[]) : []
    if (first?.Get !== undefined) return { Responses: [this.#readRequest(first.Get)] }
    if (first !== undefined) this.#commit(input as TransactWriteItemsInput)
    return {}
  }

  #commit({ TransactItems: actions = [] }: TransactWriteItemsInput): void {
    if (this.#checksKeys) for (const [index, action] of actions.entries()) this.#assertKey(action, index)
    for (const action of actions) warnOfUnmatchedPlaceholders(action)
    // That commit follows a failure. It is not the one that a test wants to fail.
    const keepsFirst = actions[0]?.Put?.Item?.[INBOX_ATTRIBUTE.mark]?.S === 'unstarted'
    const failure = keepsFirst ? undefined : this.failures.shift()
    if (failure !== undefined) throw failure
    this.#assertNewRequest(actions)
    for (const action of actions) {
      const item = action.Put?.Item ?? {}
      const partition = this.#partitionOf(item)
      const detail = item[ATTRIBUTE.detail]?.S
      if (partition.startsWith(PARTITION_PREFIX) && detail !== undefined)
        this.events.push(eventOf(unmarshall(item), this.keys))
      else if (partition.startsWith(REQUEST_PREFIX)) this.#requests.set(partition, item)
      else if (this.#inbox !== undefined && isInboxPartition(partition)) this.#inbox.set(partition, item)
      else this.writes.push(writeOf(action))
    }
  }

  #readRequest({ Key = {} }: GetItemInput): object {
    const item = this.#requests.get(this.#partitionOf(Key))
    return { Item: item && unmarshall(item) }
  }

  /** Evaluates the condition of an idempotency key's record, so that only one of several concurrent calls commits. */
  #assertNewRequest(actions: readonly TransactWriteItem[]): void {
    const { Item = {}, ExpressionAttributeValues } = actions.at(-1)?.Put ?? {}
    const validUntil = this.#requests.get(this.#partitionOf(Item))?.['obValidUntil']?.S
    if (validUntil === undefined || validUntil <= String(ExpressionAttributeValues?.[':now']?.S)) return
    const CancellationReasons = actions.map((_, index) => ({
      Code: index === actions.length - 1 ? 'ConditionalCheckFailed' : 'None',
    }))
    throw new TransactionCanceledException({
      message: 'Transaction cancelled',
      CancellationReasons,
      $metadata: {},
    })
  }

  #readInbox({ RequestItems }: BatchGetItemInput): Record<string, Item[]> {
    const keys = RequestItems?.[this.tableName]?.Keys ?? []
    const items = keys
      .map((key) => this.#inbox?.get(this.#partitionOf(key)))
      .filter((item) => item !== undefined)
    return { [this.tableName]: items.map((item) => unmarshall(item)) }
  }

  #partitionOf(item: Item): string {
    return item[this.keys.partitionKey]?.S ?? ''
  }

  /** DynamoDB rejects an item without its key, and a key with other attributes. */
  #assertKey({ Put, Update, Delete, ConditionCheck }: TransactWriteItem, action: number): void {
    const byKey = Update ?? Delete ?? ConditionCheck
    if ((Put ?? byKey)?.TableName !== this.tableName) return
    const names = [this.keys.partitionKey, this.keys.sortKey].filter((name) => name !== undefined)
    const missing = names.find((name) => !(Put?.Item ?? byKey?.Key)?.[name]?.S)
    const wrong = missing ?? Object.keys(byKey?.Key ?? {}).find((name) => !names.includes(name))
    if (wrong === undefined) return
    const path = `actions[${action}].${Put === undefined ? 'Key' : 'Item'}.${wrong}`
    throw new OutboxError(
      'INVALID_CONFIGURATION',
      `Expected \`${path}\` to be ${missing === undefined ? 'absent' : 'a non-empty string'}: ` +
        `the table's key is ${names.join(' and ')}. If your table has another key, pass ` +
        "it to the recorder, as in `{ keys: { partitionKey: 'pk' } }`",
      { path, action },
    )
  }
}

function isInboxPartition(partition: string): boolean {
  return [INBOX_PREFIX, ORDER_PREFIX].some((prefix) => partition.startsWith(`${prefix}${RECORDED_CONSUMER}#`))
}

const MARSHALLED: ReadonlySet<string> = new Set(['Item', 'Key', 'ExpressionAttributeValues'])

/** As the DocumentClient reads a number, except that it throws for a very large one with a fraction. */
function numberOf(text: string): number | bigint | NumberValue {
  if (Math.abs(Number(text)) <= Number.MAX_SAFE_INTEGER) return Number(text)
  return /^-?\d+$/.test(text) ? BigInt(text) : NumberValue.from(text)
}

function writeOf(action: TransactWriteItem): RecordedWrite {
  const plain = (members: object): object =>
    Object.fromEntries(
      Object.entries(members).map(([name, value]) => [
        name,
        MARSHALLED.has(name) ? unmarshall(value, { wrapNumbers: numberOf }) : value,
      ]),
    )
  return Object.fromEntries(Object.entries(action).map(([kind, members]) => [kind, plain(members)]))
}

type DetailParts = Omit<Message, 'isReplay'>

/** A bare event's `detail` is only its data. The rest of its row says which event it is. */
function partsOf(row: Readonly<Record<string, string>>, keys: KeyNames): DetailParts {
  const detail = parseJson(row[ATTRIBUTE.detail])
  const identity = rowIdentity(keyOf(row, keys))
  if (identity === undefined || metadataIn(detail)['eventId'] === identity.eventId)
    return standardDetail(detail) as DetailParts
  const known = {
    ...identity,
    eventType: String(row[ATTRIBUTE.type]),
    occurredAt: String(row[ATTRIBUTE.time]),
  }
  return { metadata: minimalMetadata(known), data: detail }
}

function eventOf(row: Readonly<Record<string, string>>, keys: KeyNames): RecordedEvent {
  const { metadata, data, secondRun } = partsOf(row, keys)
  const { eventType, aggregateType, aggregateId } = metadata
  // Not enumerable, so that tests which compare a whole event need not name them. `deliver` sends them.
  return Object.defineProperties(
    { eventType, aggregateType, aggregateId, data, metadata: { ...metadata } },
    { secondRun: { value: secondRun }, source: { value: row[ATTRIBUTE.source] } },
  )
}
