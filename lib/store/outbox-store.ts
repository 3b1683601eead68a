import {
  type AttributeValue,
  BatchExecuteStatementCommand,
  BatchGetItemCommand,
  type DynamoDBClient,
  UpdateItemCommand,
} from '@aws-sdk/client-dynamodb'
import type { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb'
import { convertToAttr, marshall, unmarshall } from '@aws-sdk/util-dynamodb'
import { ANY_NUMBER } from '../aws/clients.js'
import { errorName, isConditionFailure } from '../errors.js'
import { BATCH_GET_MAX_KEYS, BATCH_STATEMENT_MAX } from '../limits.js'
import { chunk, mapConcurrently } from '../util/collections.js'
import { ATTRIBUTE, type Status } from './layout.js'
import { keyAttributes, keyOf, keyText, type RowKey } from './row.js'
import {
  isStatement,
  type Statement,
  type TableLayout,
  TransitionStatements,
  transitionUpdate,
} from './transition-writes.js'
import { TRANSITIONS, type TransitionName, type ValuesOf } from './transitions.js'

/** A row's current state, from a consistent read. */
export interface RowState {
  /** Absent only if someone edited the row. */
  readonly status?: Status
  /** Absent once the row has left the index. */
  readonly shard?: string
  readonly due?: string
  /** Present once the row has been dead. */
  readonly diedAt?: string
}

/** The outbox's attributes of a stored row. The values can be anything, because people edit rows. */
export type StoredRow = Readonly<Record<string, unknown>>

/** A transition to apply to one row. A call must not include the same row twice. */
export type RowChange<Name extends TransitionName = TransitionName> = {
  readonly [Each in Name]: {
    readonly key: RowKey
    readonly transition: Each
    readonly values: ValuesOf<Each>
  }
}[Name]

/**
 * `condition-failed` means that the row has another owner or is gone. Nothing was written, and
 * nothing is left to do.
 */
export type ChangeResult =
  | { readonly kind: 'done' }
  | { readonly kind: 'condition-failed' }
  | {
      readonly kind: 'failed'
      readonly errorCode: string
      /** DynamoDB rejects the write itself, for example because the row would be too large. Retrying does not help. */
      readonly permanent?: true
    }

// With one call at a time, a batch of 100 rows would wait for a network round trip after every 25 rows.
const CONCURRENT_CALLS = 4

/**
 * Reads and changes outbox rows in batches, and checks each response row by row. It sends the SDK's plain commands, so
 * that the relay's client can cache its middleware. A DocumentClient cannot cache middleware, but it accepts plain
 * commands too.
 */
export class OutboxStore {
  readonly #client: DynamoDBClient
  readonly #table: TableLayout
  readonly #statements: TransitionStatements

  constructor(client: DynamoDBClient | DynamoDBDocumentClient, table: TableLayout) {
    this.#client = client
    this.#table = table
    this.#statements = new TransitionStatements(table)
  }

  /**
   * Returns each row's current state, keyed by `keyText`, using a strongly consistent read. Rows that no longer exist
   * are left out. Keys that DynamoDB leaves unprocessed are missing from `states` and listed in `unread`.
   * https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_BatchGetItem.html
   *
   * @throws the SDK's error when a call fails as a whole
   */
  async lookUp(
    keys: readonly RowKey[],
  ): Promise<{ readonly states: ReadonlyMap<string, RowState>; readonly unread: ReadonlySet<string> }> {
    const states = new Map<string, RowState>()
    const attributes = [ATTRIBUTE.status, ATTRIBUTE.shard, ATTRIBUTE.due, ATTRIBUTE.diedAt]
    const unread = await this.#readAll(keys, attributes, (key, item) => {
      states.set(key, {
        status: item[ATTRIBUTE.status] as Status | undefined,
        shard: item[ATTRIBUTE.shard] as string | undefined,
        due: item[ATTRIBUTE.due] as string | undefined,
        diedAt: item[ATTRIBUTE.diedAt] as string | undefined,
      })
    })
    return { states, unread }
  }

  /**
   * Like `lookUp`, but returns the whole rows. A response holds at most 16 MB per 100 keys, and the rest is in
   * `unread`. It costs the same as `lookUp`, because DynamoDB charges for whole items.
   * https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/Expressions.ProjectionExpressions.html
   *
   * @throws the SDK's error when a call fails as a whole
   */
  async read(
    keys: readonly RowKey[],
  ): Promise<{ readonly rows: ReadonlyMap<string, StoredRow>; readonly unread: ReadonlySet<string> }> {
    const rows = new Map<string, StoredRow>()
    const unread = await this.#readAll(keys, Object.values(ATTRIBUTE), (key, item) => rows.set(key, item))
    return { rows, unread }
  }

  /** Applies the changes, and returns their results in order. If a whole call fails, each of its rows fails. */
  async apply(changes: readonly RowChange[]): Promise<ChangeResult[]> {
    const results = new Map<RowChange, ChangeResult>()
    const inBatches = changes.filter(({ transition }) => isStatement(TRANSITIONS[transition]))
    const others = changes.filter(({ transition }) => !isStatement(TRANSITIONS[transition]))
    const calls = [
      ...chunk(inBatches, BATCH_STATEMENT_MAX).map((part) => async () => {
        for (const [index, result] of (await this.#executeAll(part)).entries()) {
          const change = part[index]
          if (change !== undefined) results.set(change, result)
        }
      }),
      ...others.map((change) => async () => {
        results.set(change, await this.#update(change))
      }),
    ]
    await mapConcurrently(calls, (call) => call(), { concurrency: CONCURRENT_CALLS })
    return changes.map((change) => results.get(change) ?? failed('NoAnswer'))
  }

  /** Passes each row to `take`, and returns the `keyText` of each key that DynamoDB left unprocessed. */
  async #readAll(
    keys: readonly RowKey[],
    attributes: readonly string[],
    take: (key: string, item: StoredRow) => void,
  ): Promise<Set<string>> {
    const unread = new Set<string>()
    // DynamoDB rejects a call with duplicate keys. They occur when a row is deleted and written again.
    const distinct = new Map(keys.map((key) => [keyText(key), key]))
    await mapConcurrently(
      chunk([...distinct.values()], BATCH_GET_MAX_KEYS),
      async (part) => {
        const { items, unprocessed } = await this.#read(part, attributes)
        for (const item of items) take(keyText(this.#keyOf(item)), item)
        for (const key of unprocessed) unread.add(keyText(this.#keyOf(key)))
      },
      { concurrency: CONCURRENT_CALLS },
    )
    return unread
  }

  async #read(
    keys: readonly RowKey[],
    attributes: readonly string[],
  ): Promise<{ items: StoredRow[]; unprocessed: StoredRow[] }> {
    const { tableName, keys: names } = this.#table
    const projected = [names.partitionKey, ...attributes]
    if (names.sortKey !== undefined) projected.push(names.sortKey)
    const response = await this.#client.send(
      new BatchGetItemCommand({
        RequestItems: {
          [tableName]: {
            ConsistentRead: true,
            Keys: keys.map((key) => marshall(keyAttributes(key, names))),
            // Read only our attributes, because a user's attributes may hold values that this client cannot represent.
            ProjectionExpression: projected.map((_, index) => `#${index}`).join(', '),
            ExpressionAttributeNames: Object.fromEntries(
              projected.map((attribute, index) => [`#${index}`, attribute]),
            ),
          },
        },
      }),
    )
    return {
      items: response.Responses?.[tableName]?.map(plainItem) ?? [],
      unprocessed: response.UnprocessedKeys?.[tableName]?.Keys?.map(plainItem) ?? [],
    }
  }

  async #executeAll(changes: readonly RowChange[]): Promise<ChangeResult[]> {
    try {
      return await this.#execute(changes)
    } catch (error) {
      // One invalid statement fails the whole batch, so retry them one by one.
      const errorCode = errorName(error)
      if (changes.length > 1 && isRefusal(errorCode)) return this.#oneByOne(changes)
      return changes.map(() => failed(errorCode))
    }
  }

  async #update<Name extends TransitionName>({
    key,
    transition,
    values,
  }: RowChange<Name>): Promise<ChangeResult> {
    try {
      const input = transitionUpdate(TRANSITIONS[transition], key, values, this.#table)
      await this.#client.send(
        new UpdateItemCommand({
          ...input,
          Key: marshall(input.Key),
          ExpressionAttributeValues: marshall(input.ExpressionAttributeValues),
        }),
      )
      return { kind: 'done' }
    } catch (error) {
      return isConditionFailure(error) ? { kind: 'condition-failed' } : failed(errorName(error))
    }
  }

  async #oneByOne(changes: readonly RowChange[]): Promise<ChangeResult[]> {
    const results: ChangeResult[] = []
    for (const change of changes) results.push(...(await this.#executeAll([change])))
    return results
  }

  async #execute(changes: readonly RowChange[]): Promise<ChangeResult[]> {
    const response = await this.#client.send(
      new BatchExecuteStatementCommand({
        Statements: changes.map((change) => {
          const { Statement, Parameters } = this.#statementOf(change)
          return { Statement, Parameters: Parameters.map((value) => convertToAttr(value)) }
        }),
      }),
    )
    return changes.map((_, index) => {
      const answer = response.Responses?.[index]
      // A missing response does not prove that the write succeeded.
      if (answer === undefined) return failed('NoAnswer')
      const errorCode = answer.Error?.Code
      if (answer.Error === undefined) return { kind: 'done' }
      if (errorCode === 'ConditionalCheckFailed') return { kind: 'condition-failed' }
      return failed(errorCode ?? 'UnknownError')
    })
  }

  #statementOf<Name extends TransitionName>({ key, transition, values }: RowChange<Name>): Statement {
    return this.#statements.of(TRANSITIONS[transition], key, values)
  }

  #keyOf(item: StoredRow): RowKey {
    return keyOf(item, this.#table.keys)
  }
}

function plainItem(item: Record<string, AttributeValue>): StoredRow {
  return unmarshall(item, ANY_NUMBER)
}

/** Whether DynamoDB found the request unreadable or invalid. The same request would be rejected again. */
function isRefusal(code: string): boolean {
  return code === 'ValidationException' || code === 'ValidationError' || code === 'SerializationException'
}

function failed(errorCode: string): ChangeResult {
  return isRefusal(errorCode) ? { kind: 'failed', errorCode, permanent: true } : { kind: 'failed', errorCode }
}
