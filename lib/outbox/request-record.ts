import { createHash } from 'node:crypto'
import { GetCommand, TransactGetCommand } from '@aws-sdk/lib-dynamodb'
import { OutboxError } from '../errors.js'
import { REQUEST_PREFIX } from '../store/layout.js'
import { type CommitOptions, withRetries } from './commit.js'
import { exactJson } from './request-json.js'
import type { Idempotency } from './transact-options.js'
import type { TransactItem } from './transaction.js'

export interface RequestRecordOptions extends CommitOptions {
  /** Part of the key's hash, so that services which share a table don't share their keys. */
  readonly source: string
  readonly ttlAttribute: string
}

/** A call's result as it is stored. */
export interface StoredResult {
  /** Absent if the result is `undefined`. */
  readonly json: string | undefined
}

const DEFAULT_TTL_SECONDS = 86_400
/** Leaves room in the 400 KB item for its other attributes. */
const RESULT_MAX_BYTES = 400_000

/** The item that says that the request with an idempotency key has committed, and what its result was. */
export class RequestRecord {
  readonly #options: RequestRecordOptions
  readonly #key: Record<string, string>
  readonly #inputHash: string
  readonly #ttlSeconds: number
  /**
   * TTL can take days to delete an item, and a writer may not know the TTL attribute. So each read and write checks the
   * expiry itself. They all use the time at which the call began, so that they agree.
   */
  readonly #startedAt: string

  /** @throws OutboxError INVALID_CONFIGURATION if the input is not JSON */
  constructor({ key, input, ttlSeconds = DEFAULT_TTL_SECONDS }: Idempotency, options: RequestRecordOptions) {
    const { source, keys, clock } = options
    const id = hash([source, key])
    const json = exactJson(input, { path: 'idempotency.input', code: 'INVALID_CONFIGURATION', sorted: true })
    this.#options = options
    // The sort key is not a constant, because that would be a hot partition in an inverted index.
    this.#key = { [keys.partitionKey]: REQUEST_PREFIX + id, ...(keys.sortKey && { [keys.sortKey]: id }) }
    // With the key in this hash, someone who reads the table cannot try out likely inputs.
    this.#inputHash = hash([source, key, String(json)])
    this.#ttlSeconds = ttlSeconds
    this.#startedAt = new Date(clock.now()).toISOString()
  }

  /** @throws OutboxError IDEMPOTENCY_KEY_REUSED */
  async read(): Promise<StoredResult | undefined> {
    const { client, tableName } = this.#options
    const { Item } = await client.send(
      new GetCommand({ TableName: tableName, Key: this.#key, ConsistentRead: true }),
    )
    return this.#resultIn(Item)
  }

  /**
   * Like `read`, but waits for a transaction that is writing the record. A transaction's items become visible one by
   * one, so a GetItem could miss the record although `work` has already seen the other changes.
   * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/transaction-apis.html#transaction-isolation
   *
   * @throws OutboxError IDEMPOTENCY_KEY_REUSED
   */
  async readSettled(): Promise<StoredResult | undefined> {
    const { client, tableName } = this.#options
    const TransactItems = [{ Get: { TableName: tableName, Key: this.#key } }]
    const { Responses } = await withRetries(
      () => client.send(new TransactGetCommand({ TransactItems })),
      this.#options,
    )
    return this.#resultIn(Responses?.[0]?.Item)
  }

  /** The action that writes the record. Its condition lets only one call with this key commit. */
  put({ json }: StoredResult): TransactItem {
    const { tableName, keys, ttlAttribute, clock } = this.#options
    const validUntil = clock.now() + this.#ttlSeconds * 1000
    return {
      Put: {
        TableName: tableName,
        Item: {
          [ttlAttribute]: Math.ceil(validUntil / 1000),
          ...this.#key,
          outboxItem: 'request',
          obInputHash: this.#inputHash,
          obValidUntil: new Date(validUntil).toISOString(),
          ...(json !== undefined && { obResult: json }),
        },
        ConditionExpression: 'attribute_not_exists(#pk) OR obValidUntil <= :now',
        ExpressionAttributeNames: { '#pk': keys.partitionKey },
        ExpressionAttributeValues: { ':now': this.#startedAt },
      },
    }
  }

  #resultIn(item: Readonly<Record<string, string>> | undefined): StoredResult | undefined {
    if (item === undefined || String(item['obValidUntil']) <= this.#startedAt) return undefined
    if (item['obInputHash'] === this.#inputHash) return { json: item['obResult'] }
    throw new OutboxError(
      'IDEMPOTENCY_KEY_REUSED',
      'This idempotency key was already used with other input; nothing was written. Use a new key for a new request',
      { path: 'idempotency.input' },
    )
  }
}

/** @throws OutboxError INVALID_RESULT if the result is not JSON, or is too large */
export function storedResult(result: unknown): StoredResult {
  const json = exactJson(result, { path: 'result', code: 'INVALID_RESULT' })
  const bytes = Buffer.byteLength(json ?? '')
  if (bytes <= RESULT_MAX_BYTES) return { json }
  throw new OutboxError(
    'INVALID_RESULT',
    `The result has ${bytes} bytes as JSON; with \`idempotency\`, at most ${RESULT_MAX_BYTES} are allowed. ` +
      'Return an ID, and read the rest afterwards',
    { path: 'result', actual: bytes, maximum: RESULT_MAX_BYTES },
  )
}

function hash(parts: readonly string[]): string {
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex')
}
