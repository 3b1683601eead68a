import { createHash } from 'node:crypto'
import { GetCommand, TransactGetCommand } from '@aws-sdk/lib-dynamodb'
import { DEFAULT_TTL_ATTRIBUTE, OWN_TTL_ATTRIBUTE } from '../../environment.js'
import { OutboxError } from '../../errors.js'
import { runningCauses, tenantsIn } from '../../event/context.js'
import type { RequestContext } from '../../event/request-context.js'
import { REQUEST_PREFIX } from '../../store/layout.js'
import { type CommitOptions, withRetries } from '../commit.js'
import type { TransactItem } from '../transact-item.js'
import { decryptResult, encryptResult } from './encrypted-result.js'
import { keyText } from './idempotency-key.js'
import { type Idempotency, MAX_TTL_SECONDS } from './idempotency-options.js'
import { inputJson } from './request-json.js'

export interface RequestRecordOptions extends CommitOptions {
  /** Part of the key's hash, so that services which share a table don't share their keys. */
  readonly source: string
  /** Without it, the record gets both names that the construct uses by default. */
  readonly ttlAttribute?: string
}

/** A call's result as it is stored. */
export interface StoredResult {
  /** Absent if the result is `undefined`. */
  readonly json: string | undefined
  readonly validUntil: string
}

/** docs/reference/data-model.md describes it. */
interface RecordItem {
  readonly obValidUntil?: string
  readonly obTenantHash?: string
  /** Only the same key and input can decrypt it, so a record that has it needs no `obInputHash`. */
  readonly obEncryptedResult?: Uint8Array
  readonly obInputHash?: string
  /** In clear, up to format 10. */
  readonly obResult?: string
}

const DEFAULT_TTL_SECONDS = 86_400

/** The item that says that the request with an idempotency key has committed, and what its result was. */
export class RequestRecord {
  /** The hash of the key. */
  readonly id: string
  readonly #options: RequestRecordOptions
  readonly #key: Record<string, string>
  /** With the key among these, someone who reads the table cannot try out likely inputs. */
  readonly #request: readonly string[]
  readonly #tenantHash: string | undefined
  readonly #ttlSeconds: number
  /**
   * TTL can take days to delete an item, and a writer may not know the TTL attribute. So each read and write checks the
   * expiry itself. They all use the time at which the call began, so that they agree.
   */
  readonly #startedAt: string
  /** What this call last tried to store. */
  #sent: StoredResult | undefined

  /** @throws OutboxError INVALID_CONFIGURATION if the input cannot be compared */
  constructor(
    { key: given, input, ttlSeconds = defaultTtlSeconds(given) }: Idempotency,
    options: RequestRecordOptions,
    context: RequestContext['context'] = {},
  ) {
    const { source, keys, clock } = options
    const key = keyText(given)
    this.id = hash([source, key])
    this.#options = options
    this.#key = { [keys.partitionKey]: REQUEST_PREFIX + this.id }
    // The sort key is not a constant, because that would be a hot partition in an inverted index.
    if (keys.sortKey) this.#key[keys.sortKey] = this.id
    this.#request = [source, key, inputJson(input)]
    // The other fields of a context, such as a request's ID, can differ between true repeats.
    const [tenant] = tenantsIn(context)
    this.#tenantHash = tenant ? hash(['tenant', source, key, tenant]) : undefined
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
  put(json: StoredResult['json']): TransactItem {
    const { tableName, keys, ttlAttribute, clock } = this.#options
    const expiry = clock.now() + this.#ttlSeconds * 1000
    const validUntil = new Date(expiry).toISOString()
    const ttl = Math.ceil(expiry / 1000)
    const Item: Record<string, string | number | Buffer> = {
      [ttlAttribute ?? OWN_TTL_ATTRIBUTE]: ttl,
      [ttlAttribute ?? DEFAULT_TTL_ATTRIBUTE]: ttl,
      ...this.#key,
      outboxItem: 'request',
      obValidUntil: validUntil,
    }
    // Without `obInputHash`, code that reads only format 10 refuses the repeat, and does not return `undefined`.
    if (json === undefined) Item['obInputHash'] = hash(this.#request)
    else Item['obEncryptedResult'] = encryptResult(json, this.#deriveSecret())
    if (this.#tenantHash !== undefined) Item['obTenantHash'] = this.#tenantHash
    this.#sent = { json, validUntil }
    return {
      Put: {
        TableName: tableName,
        Item,
        ConditionExpression: 'attribute_not_exists(#pk) OR obValidUntil <= :now',
        ExpressionAttributeNames: { '#pk': keys.partitionKey },
        ExpressionAttributeValues: { ':now': this.#startedAt },
      },
    }
  }

  /** Whether this call has sent exactly this record. Another call's matches only if it has the same millisecond too. */
  hasSent({ json, validUntil }: StoredResult): boolean {
    return this.#sent?.validUntil === validUntil && this.#sent.json === json
  }

  /** A call that may be another request never gets the stored result. */
  #resultIn(item: RecordItem | undefined): StoredResult | undefined {
    const validUntil = String(item?.obValidUntil)
    if (item === undefined || validUntil <= this.#startedAt) return undefined
    const { obTenantHash, obEncryptedResult, obInputHash, obResult } = item
    if (obTenantHash && this.#tenantHash && obTenantHash !== this.#tenantHash)
      throw reused('by another tenant', 'Add the tenant to the key', 'key')
    if (obEncryptedResult === undefined && obInputHash === hash(this.#request))
      return { json: obResult, validUntil }
    const json = obEncryptedResult && decryptResult(obEncryptedResult, this.#deriveSecret())
    if (json !== undefined) return { json, validUntil }
    throw reused('with other input', 'Send it with a new key only if you want a second change', 'input')
  }

  /** Its first part makes it differ from every hash that is stored. */
  #deriveSecret(): Buffer {
    return Buffer.from(hash(['result', ...this.#request]), 'hex')
  }
}

/** A key that is made of the handled event's ID comes again with that event, and a dead letter can wait for months. */
function defaultTtlSeconds(key: Idempotency['key']): number {
  const hasEventId = runningCauses().some(({ eventId }) =>
    [key].flat().some((part) => String(part).includes(eventId)),
  )
  return hasEventId ? MAX_TTL_SECONDS : DEFAULT_TTL_SECONDS
}

function reused(how: string, advice: string, member: 'key' | 'input'): OutboxError {
  return new OutboxError(
    'IDEMPOTENCY_KEY_REUSED',
    `This idempotency key was already used ${how}, and that earlier request did commit. This call wrote nothing. ${advice}`,
    { path: `idempotency.${member}` },
  )
}

function hash(parts: readonly string[]): string {
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex')
}
