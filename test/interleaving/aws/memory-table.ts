import type { TransactWriteCommandInput } from '@aws-sdk/lib-dynamodb'
import pMap from 'p-map'
import { BATCH_STATEMENT_MAX } from '../../../lib/limits.js'
import { type ChangeResult, OutboxStore, type RowChange } from '../../../lib/store/outbox-store.js'
import { OwnerIndex, type PageRequest } from '../../../lib/store/owner-index.js'
import { keyText, type RowKey } from '../../../lib/store/row.js'
import { isStatement } from '../../../lib/store/transition-writes.js'
import { TRANSITIONS } from '../../../lib/store/transitions.js'
import { chunk } from '../../../lib/util/collections.js'
import { MemoryIndex } from '../../support/delivery/memory-index.js'
import { MemoryStore } from '../../support/delivery/memory-store.js'
import { canceled } from '../../support/mocked-outbox.js'
import type { EventRecord, Item } from '../checks/event-record.js'
import type { Observer } from '../checks/observer.js'
import { seeded } from '../random.js'
import type { Worker } from '../workers/workers.js'
import type { CallGate } from './calls.js'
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

const LAYOUT = {
  tableName: 'shop-table',
  keys: { partitionKey: 'pk', sortKey: 'sk' },
  ttlAttribute: 'expiresAt',
}
const CONCURRENT_CALLS = 4

/** A table in memory that applies the code's real transitions. */
export class MemoryTable implements Table {
  readonly tableName = LAYOUT.tableName
  readonly #observer: Observer
  readonly #committed: (rows: readonly Item[]) => void
  readonly #rows = new MemoryStore()
  /** The rows as the index shows them. */
  readonly #indexed = new MemoryStore()
  readonly #index = new MemoryIndex(this.#indexed)
  readonly #aggregates = new Map<string, Item>()
  readonly #tokens = new Set<string>()
  #notIndexed: RowKey[] = []
  #lagRate = LAG_RATE

  constructor({ observer, committed }: TableOptions) {
    this.#observer = observer
    this.#committed = committed
  }

  readonly store = (gate: CallGate): OutboxStore =>
    new SuspendedStore(gate, this.#rows, this.#observer, (worker, keys) => this.#written(worker, keys))

  readonly index = (gate: CallGate): OwnerIndex => new SuspendedIndex(gate, this.#index)

  readonly transact = (gate: CallGate, input: TransactWriteCommandInput): Promise<object> =>
    gate.suspend({
      name: 'TransactWriteItems',
      effect: () => this.#transact(input),
      failure: transactionFailure,
    })

  readonly remove = async ({ key }: EventRecord): Promise<void> => {
    this.#rows.items.delete(keyText(key))
    this.#updateIndex(key)
  }

  readonly catchUp = (number: number): void => {
    const [key] = this.#notIndexed.splice(number % Math.max(1, this.#notIndexed.length), 1)
    if (key !== undefined) this.#updateIndex(key)
  }

  readonly stopLagging = (): void => {
    this.#lagRate = 0
    for (const key of this.#notIndexed.splice(0)) this.#updateIndex(key)
  }

  readonly versionOf = async (aggregate: string): Promise<number> =>
    Number(this.#aggregates.get(aggregatePartition(aggregate))?.['version'] ?? 0)

  #written(worker: Worker, keys: readonly RowKey[]): void {
    // The fakes record their calls. This test does not read those lists, and they would grow large.
    this.#rows.applied.length = 0
    this.#rows.lookedUp.length = 0
    this.#index.asked.length = 0
    for (const key of keys) {
      const item = this.#rows.get(key)
      this.#observer.wrote(worker, key, item === undefined ? undefined : { ...item })
      if (seeded.next() < this.#lagRate) this.#notIndexed.push(key)
      else this.#updateIndex(key)
    }
  }

  #updateIndex(key: RowKey): void {
    const item = this.#rows.get(key)
    if (item === undefined) this.#indexed.items.delete(keyText(key))
    else this.#indexed.put(key, item)
  }

  /** Commits all items or none, and ignores a token that it has seen before. */
  #transact({ TransactItems = [], ClientRequestToken = '' }: TransactWriteCommandInput): object {
    if (this.#tokens.has(ClientRequestToken)) return {}
    const puts = TransactItems.flatMap(({ Put }) => Put ?? [])
    const reasons = puts.map(({ Item = {}, ExpressionAttributeValues }) => {
      const seen = ExpressionAttributeValues?.[':seen'] as number | undefined
      return this.#find(Item)?.['version'] === seen ? 'None' : 'ConditionalCheckFailed'
    })
    if (reasons.some((reason) => reason !== 'None')) throw canceled(...reasons)
    this.#tokens.add(ClientRequestToken)
    const items = puts.flatMap(({ Item }) => Item ?? [])
    const rows = items.filter(isRow)
    for (const item of items.filter((candidate) => !isRow(candidate)))
      this.#aggregates.set(String(item['pk']), item)
    this.#committed(rows)
    for (const row of rows) {
      const key = { partition: String(row['pk']), sort: String(row['sk']) }
      this.#rows.put(key, row)
      if (seeded.next() < this.#lagRate) this.#notIndexed.push(key)
      else this.#updateIndex(key)
    }
    return {}
  }

  /**
   * Returns the stored item. An existing outbox row gets a version that matches nothing, so that putting it again
   * fails.
   */
  #find(item: Item): Item | undefined {
    if (!isRow(item)) return this.#aggregates.get(String(item['pk']))
    const found = this.#rows.get({ partition: String(item['pk']), sort: String(item['sk']) })
    return found === undefined ? undefined : { version: -1 }
  }
}

/** Splits its work into the same calls as the real store, and suspends each one. */
class SuspendedStore extends OutboxStore {
  readonly #gate: CallGate
  readonly #rows: MemoryStore
  readonly #observer: Observer
  readonly #written: (worker: Worker, keys: readonly RowKey[]) => void

  constructor(
    gate: CallGate,
    rows: MemoryStore,
    observer: Observer,
    written: (worker: Worker, keys: readonly RowKey[]) => void,
  ) {
    super(DOCUMENTS, LAYOUT)
    this.#gate = gate
    this.#rows = rows
    this.#observer = observer
    this.#written = written
  }

  override lookUp(keys: readonly RowKey[]): ReturnType<OutboxStore['lookUp']> {
    return this.#suspendRead(keys, () => this.#rows.lookUp(keys))
  }

  override read(keys: readonly RowKey[]): ReturnType<OutboxStore['read']> {
    return this.#suspendRead(keys, () => this.#rows.read(keys))
  }

  override async apply(changes: readonly RowChange[]): Promise<ChangeResult[]> {
    const results = new Map<RowChange, ChangeResult>()
    const inBatches = changes.filter(({ transition }) => isStatement(TRANSITIONS[transition]))
    const others = changes.filter(({ transition }) => !isStatement(TRANSITIONS[transition]))
    const parts = [...chunk(inBatches, BATCH_STATEMENT_MAX), ...others.map((change) => [change])]
    await pMap(
      parts,
      async (part) => {
        const made = await this.#write(part)
        for (const [index, change] of part.entries())
          results.set(change, made[index] ?? { kind: 'failed', errorCode: 'NoAnswer' })
      },
      { concurrency: CONCURRENT_CALLS },
    )
    return changes.map((change) => results.get(change) ?? { kind: 'failed', errorCode: 'NoAnswer' })
  }

  async #write(part: readonly RowChange[]): Promise<ChangeResult[]> {
    try {
      return await this.#gate.suspend({
        name: [...new Set(part.map(({ transition }) => transition))].join(' '),
        about: namesOf(
          this.#observer,
          part.map(({ key }) => key),
        ),
        effect: async ({ failureBits, worker }) => {
          this.#rows.fail((change) => failsAt(failureBits, part.indexOf(change)))
          const results = await this.#rows.apply(part)
          for (const [index, { kind }] of results.entries())
            this.#observer.count(`${part[index]?.transition}: ${kind}`)
          this.#written(
            worker,
            part.map(({ key }) => key),
          )
          return results
        },
        failure: tableFailure,
      })
    } catch (error) {
      const errorCode = error instanceof Error ? error.name : 'UnknownError'
      return part.map(() => ({ kind: 'failed', errorCode }))
    }
  }

  #suspendRead<T extends { readonly unread: ReadonlySet<string> }>(
    keys: readonly RowKey[],
    read: () => Promise<T>,
  ): Promise<T> {
    return this.#gate.suspend({
      name: 'BatchGetItem',
      about: namesOf(this.#observer, keys),
      effect: async ({ failureBits, worker }) => {
        this.#rows.onLookUp = (asked) => asked.filter((_, index) => failsAt(failureBits, index))
        const response = await read()
        this.#observer.lookedUp(
          worker,
          keys.filter((key) => !response.unread.has(keyText(key))),
        )
        return response
      },
      failure: tableFailure,
    })
  }
}

class SuspendedIndex extends OwnerIndex {
  readonly #gate: CallGate
  readonly #index: MemoryIndex

  constructor(gate: CallGate, index: MemoryIndex) {
    super(DOCUMENTS, LAYOUT)
    this.#gate = gate
    this.#index = index
  }

  override page(request: PageRequest): ReturnType<OwnerIndex['page']> {
    return this.#suspendQuery('Query', () => this.#index.page(request))
  }

  override all(...request: Parameters<OwnerIndex['all']>): ReturnType<OwnerIndex['all']> {
    return this.#suspendQuery('Scan', () => this.#index.all(...request))
  }

  override part(...request: Parameters<OwnerIndex['part']>): ReturnType<OwnerIndex['part']> {
    return this.#suspendQuery('Scan', () => this.#index.part(...request))
  }

  override count(shard: string, maxPages: number): ReturnType<OwnerIndex['count']> {
    return this.#suspendQuery('Query', () => this.#index.count(shard, maxPages))
  }

  #suspendQuery<T>(name: string, runQuery: () => Promise<T>): Promise<T> {
    return this.#gate.suspend({ name, effect: runQuery, failure: tableFailure })
  }
}
