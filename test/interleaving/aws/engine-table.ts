import {
  BatchExecuteStatementCommand,
  type BatchExecuteStatementCommandInput,
  type BatchExecuteStatementCommandOutput,
  BatchGetItemCommand,
  type BatchGetItemCommandInput,
  type BatchGetItemCommandOutput,
  UpdateItemCommand,
  type UpdateItemCommandInput,
} from '@aws-sdk/client-dynamodb'
import {
  BatchGetCommand,
  DeleteCommand,
  type DynamoDBDocumentClient,
  GetCommand,
  QueryCommand,
  type QueryCommandInput,
  ScanCommand,
  type ScanCommandInput,
  TransactWriteCommand,
  type TransactWriteCommandInput,
} from '@aws-sdk/lib-dynamodb'
import { marshall, unmarshall } from '@aws-sdk/util-dynamodb'
import { OutboxStore } from '../../../lib/store/outbox-store.js'
import { OwnerIndex } from '../../../lib/store/owner-index.js'
import { keyAttributes, keyOf, keyText, type RowKey } from '../../../lib/store/row.js'
import type { EngineTable } from '../../support/dynamodb-engine.js'
import type { EventRecord, Item } from '../checks/event-record.js'
import type { Observer } from '../checks/observer.js'
import { seeded } from '../random.js'
import type { Worker } from '../workers/workers.js'
import { type CallGate, stubClient } from './calls.js'
import {
  aggregatePartition,
  DOCUMENTS,
  failsAt,
  isRow,
  LAG_RATE,
  namesOf,
  type Table,
  type TableOptions,
  tableFailure,
  transactionFailure,
} from './table.js'

const KEYS = { partitionKey: 'pk', sortKey: 'sk' }

/** How many old results to keep for each query. Returning one of them simulates index lag. */
const KEPT_PAGES = 5

/** A table in a real DynamoDB engine, which receives the code's real requests. */
export class EngineBackedTable implements Table {
  readonly tableName: string
  readonly #table: EngineTable
  readonly #observer: Observer
  readonly #committed: (rows: readonly Item[]) => void
  readonly #tokens = new Set<string>()
  /** Earlier results for each query, oldest first. */
  readonly #pages = new Map<string, object[]>()
  #lagRate = LAG_RATE

  constructor(table: EngineTable, { observer, committed }: TableOptions) {
    this.tableName = table.tableName
    this.#table = table
    this.#observer = observer
    this.#committed = committed
  }

  readonly store = (gate: CallGate): OutboxStore => new OutboxStore(this.#client(gate), this.#table)

  readonly index = (gate: CallGate): OwnerIndex => new OwnerIndex(this.#client(gate), this.#table)

  readonly transact = (gate: CallGate, input: TransactWriteCommandInput): Promise<object> =>
    gate.suspend({
      name: 'TransactWriteItems',
      effect: () => this.#transact(input),
      failure: transactionFailure,
    })

  readonly remove = async ({ key }: EventRecord): Promise<void> => {
    await this.#table.client.send(
      new DeleteCommand({ TableName: this.tableName, Key: keyAttributes(key, KEYS) }),
    )
  }

  /** There is nothing to catch up on, because this table simulates lag by repeating old results. */
  readonly catchUp = (): void => undefined

  readonly stopLagging = (): void => {
    this.#lagRate = 0
  }

  readonly versionOf = async (aggregate: string): Promise<number> => {
    const Key = { pk: aggregatePartition(aggregate), sk: '-' }
    const { Item } = await this.#table.client.send(
      new GetCommand({ TableName: this.tableName, Key, ConsistentRead: true }),
    )
    return Number(Item?.['version'] ?? 0)
  }

  #client(gate: CallGate): DynamoDBDocumentClient {
    const failure = tableFailure
    return stubClient(DOCUMENTS, {
      BatchGetItemCommand: (input: BatchGetItemCommandInput) => {
        const keys = this.#keysOf(input)
        return gate.suspend({
          name: 'BatchGetItem',
          about: namesOf(this.#observer, keys),
          effect: ({ failureBits, worker }) => this.#get(input, keys, failureBits, worker),
          failure,
        })
      },
      BatchExecuteStatementCommand: (input: BatchExecuteStatementCommandInput) => {
        const keys = (input.Statements ?? []).map(({ Parameters = [] }) =>
          keyAmong(Parameters.map(({ S }) => S)),
        )
        return gate.suspend({
          name: 'BatchExecuteStatement',
          about: namesOf(this.#observer, keys),
          effect: ({ failureBits, worker }) => this.#execute(input, keys, failureBits, worker),
          failure,
        })
      },
      UpdateItemCommand: (input: UpdateItemCommandInput) => {
        const keys = [keyOf(unmarshall(input.Key ?? {}), KEYS)]
        return gate.suspend({
          name: 'UpdateItem',
          about: namesOf(this.#observer, keys),
          effect: ({ worker }) =>
            this.#table.client
              .send(new UpdateItemCommand(input))
              .finally(() => this.#reportRows(worker, keys)),
          failure,
        })
      },
      QueryCommand: (input: QueryCommandInput) => {
        const { ':shard': shard, ':before': before } = input.ExpressionAttributeValues ?? {}
        const query = `${shard} ${before === undefined} ${input.Select}`
        const runQuery = (): Promise<object> => this.#table.client.send(new QueryCommand(input))
        const mayBeOld = input.ExclusiveStartKey === undefined
        const effect = async (): Promise<object> =>
          mayBeOld ? dueBefore(await this.#withLag(query, runQuery), before) : runQuery()
        return gate.suspend({ name: 'Query', effect, failure })
      },
      ScanCommand: (input: ScanCommandInput) =>
        gate.suspend({
          name: 'Scan',
          effect: () => this.#withLag('all', () => this.#table.client.send(new ScanCommand(input))),
          failure,
        }),
    })
  }

  #keysOf({ RequestItems = {} }: BatchGetItemCommandInput): RowKey[] {
    return (RequestItems[this.tableName]?.Keys ?? []).map((key) => keyOf(unmarshall(key), KEYS))
  }

  async #get(
    input: BatchGetItemCommandInput,
    keys: readonly RowKey[],
    failureBits: number,
    worker: Worker,
  ): Promise<Omit<BatchGetItemCommandOutput, '$metadata'>> {
    const request = input.RequestItems?.[this.tableName]
    const unread = keys.filter((_, index) => failsAt(failureBits, index))
    const read = keys.filter((_, index) => !failsAt(failureBits, index))
    const items = []
    if (read.length > 0) {
      const Keys = read.map((key) => marshall(keyAttributes(key, KEYS)))
      const response = await this.#table.client.send(
        new BatchGetItemCommand({ RequestItems: { [this.tableName]: { ...request, Keys } } }),
      )
      items.push(...(response.Responses?.[this.tableName] ?? []))
    }
    this.#observer.lookedUp(worker, read)
    const Keys = unread.map((key) => marshall(keyAttributes(key, KEYS)))
    return {
      Responses: { [this.tableName]: items },
      UnprocessedKeys: Keys.length > 0 ? { [this.tableName]: { Keys } } : {},
    }
  }

  async #execute(
    { Statements = [] }: BatchExecuteStatementCommandInput,
    keys: readonly RowKey[],
    failureBits: number,
    worker: Worker,
  ): Promise<Omit<BatchExecuteStatementCommandOutput, '$metadata'>> {
    const executed = Statements.filter((_, index) => !failsAt(failureBits, index))
    const responses: NonNullable<BatchExecuteStatementCommandOutput['Responses']> = []
    if (executed.length > 0) {
      const { Responses = [] } = await this.#table.client.send(
        new BatchExecuteStatementCommand({ Statements: executed }),
      )
      responses.push(...Responses)
    }
    await this.#reportRows(worker, keys)
    return {
      Responses: Statements.map((_, index) =>
        failsAt(failureBits, index)
          ? { Error: { Code: 'ThrottlingError', Message: 'Slow down' } }
          : (responses.shift() ?? {}),
      ),
    }
  }

  /** Reports the current state of these rows to the observer. */
  async #reportRows(worker: Worker, keys: readonly RowKey[]): Promise<void> {
    const distinct = [...new Map(keys.map((key) => [keyText(key), key])).values()]
    const Keys = distinct.map((key) => keyAttributes(key, KEYS))
    const { Responses } = await this.#table.client.send(
      new BatchGetCommand({ RequestItems: { [this.tableName]: { Keys, ConsistentRead: true } } }),
    )
    const items = Responses?.[this.tableName] ?? []
    const found = new Map(items.map((item) => [keyText(keyOf(item, KEYS)), item]))
    for (const key of distinct) this.#observer.wrote(worker, key, found.get(keyText(key)))
  }

  /** Returns the current result of a query, or sometimes an earlier one. */
  async #withLag(query: string, runQuery: () => Promise<object>): Promise<object> {
    const pages = this.#pages.get(query) ?? []
    this.#pages.set(query, pages)
    const old = pages[Math.floor(seeded.next() * pages.length)]
    if (old !== undefined && seeded.next() < this.#lagRate) return { ...old, LastEvaluatedKey: undefined }
    const page = await runQuery()
    pages.push(page)
    if (pages.length > KEPT_PAGES) pages.shift()
    return page
  }

  async #transact(input: TransactWriteCommandInput): Promise<object> {
    const { TransactItems = [], ClientRequestToken = '' } = input
    // Unlike DynamoDB, the engines do not deduplicate by token.
    if (this.#tokens.has(ClientRequestToken)) return {}
    await this.#table.client.send(new TransactWriteCommand(input))
    this.#tokens.add(ClientRequestToken)
    this.#committed(TransactItems.flatMap(({ Put }) => Put?.Item ?? []).filter(isRow))
    return {}
  }
}

/** An old page can come from a sweeper with a shorter grace period. Even a lagging index keeps to the query's own bound. */
function dueBefore(page: { readonly Items?: readonly Item[] }, before: string | undefined): object {
  if (before === undefined) return page
  return { ...page, Items: page.Items?.filter((item) => String(item['obDue']) <= before) }
}

/** Finds the row's key among a statement's parameters. It comes after the values that are set. */
function keyAmong(parameters: readonly unknown[]): RowKey {
  const position = parameters.findIndex((parameter) => isRow({ pk: parameter }))
  return { partition: String(parameters[position]), sort: String(parameters[position + 1]) }
}
