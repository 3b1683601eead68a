// A model of one DynamoDB table, which holds the inbox and a counter for each tenant. It runs on the test's fake timers.
//
// Its times are assumptions. A read takes 4 ms, and a transaction takes 15 ms plus 0.25 ms for each item. A transaction
// locks its items while it writes, and DynamoDB cancels any other transaction that needs one of them.

import type { AttributeValue, CancellationReason } from '@aws-sdk/client-dynamodb'
import { ORIGIN, type SentAction } from '../../../lib/outbox/reads/read-guard.js'
import { INBOX_PREFIX } from '../../../lib/store/layout.js'
import { canceled } from '../../support/mocked-outbox.js'
import { sleep, time } from './time.js'

type Item = Record<string, unknown>

interface Request {
  readonly RequestItems?: Record<string, { readonly Keys: readonly Item[] }>
  readonly TransactItems?: readonly SentAction[]
  readonly Key?: Item
  readonly Item?: Item
}

export interface TableFaults {
  /** The reason for which DynamoDB cancels a transaction that writes this tenant's counter, if it does. */
  readonly cancels?: (tenant: string, random: () => number) => string | false
  /** The share of keys that `BatchGetItem` leaves unprocessed. @default 0 */
  readonly unprocessedShare?: number
  /** The write units for each second. DynamoDB throttles item by item. @default - unlimited */
  readonly writeUnits?: number
}

const UNITS_FOR_AN_ITEM = 2
/** DynamoDB saves unused capacity for this long. */
const BURST_SECONDS = 300

/** A transaction with `tx.get` is sent in DynamoDB's own format, and any other with plain values. */
const plain = (value: unknown): string => String(Object(value).S ?? Object(value).N ?? value)
const keyOf = ({ Put, Update }: SentAction): string => plain((Put?.Item ?? Update?.Key)?.['pk'])

export class UsageTable {
  /** How many were sent, including those that DynamoDB cancelled. */
  transactions = 0
  /** By tenant. */
  readonly counters = new Map<string, number>()
  /** The time of each inbox record's commit, by event ID. */
  readonly handledAt = new Map<string, number>()
  readonly #items = new Map<string, Item>()
  readonly #locked = new Set<string>()
  readonly #faults: TableFaults
  readonly #random: () => number
  #unitsLeft = 0
  #refilledAt = 0

  constructor(faults: TableFaults, random: () => number) {
    this.#faults = faults
    this.#random = random
  }

  async answer(request: Request): Promise<object> {
    const { RequestItems, TransactItems, Key, Item } = request
    if (TransactItems !== undefined) return this.#transact(TransactItems)
    const [read] = Object.entries(RequestItems ?? {})
    if (read !== undefined) return this.#readMany(read[0], read[1].Keys)
    if (Key !== undefined) {
      await sleep(4)
      return { Item: this.#storedCounter(plain(Key['pk'])) }
    }
    if (Item === undefined) throw new Error(`The model cannot answer ${JSON.stringify(request)}`)
    await sleep(6)
    this.#items.set(plain(Item['pk']), Item)
    return {}
  }

  async #readMany(table: string, keys: readonly Item[]): Promise<object> {
    const { unprocessedShare = 0 } = this.#faults
    await sleep(4)
    const skipped = keys.filter(() => this.#random() < unprocessedShare)
    // DynamoDB throws if it has read no key at all, and the SDK retries that by itself.
    if (skipped.length === keys.length) return sleep(50).then(() => this.#readMany(table, keys))
    const read = keys.filter((key) => !skipped.includes(key))
    return {
      Responses: { [table]: read.flatMap((key) => this.#items.get(plain(key['pk'])) ?? []) },
      UnprocessedKeys: skipped.length > 0 ? { [table]: { Keys: skipped } } : {},
    }
  }

  async #transact(actions: readonly SentAction[]): Promise<object> {
    this.transactions += 1
    await sleep(2)
    // DynamoDB has no order among the actions. Here the inbox's items get the scarce units first, wherever they stand.
    const isInbox = (action: SentAction): number => Number(keyOf(action).startsWith(INBOX_PREFIX))
    const checked = actions.toSorted((one, other) => isInbox(other) - isInbox(one))
    const reasonOf = new Map(checked.map((action) => [action, this.#check(action)]))
    const reasons = actions.map((action) => reasonOf.get(action) as CancellationReason)
    if (reasons.some(({ Code }) => Code !== 'None')) {
      await sleep(6)
      throw canceled(...reasons)
    }
    const keys = actions.map(keyOf)
    for (const key of keys) this.#locked.add(key)
    await sleep(11 + Math.round(0.25 * keys.length))
    for (const key of keys) this.#locked.delete(key)
    for (const action of actions) this.#write(action)
    await sleep(2)
    return {}
  }

  #check(action: SentAction): CancellationReason {
    const key = keyOf(action)
    if (!this.#takeUnits()) return { Code: 'ProvisionedThroughputExceeded' }
    if (this.#locked.has(key)) return { Code: 'TransactionConflict' }
    if (key.startsWith(INBOX_PREFIX))
      return { Code: this.#items.has(key) ? 'ConditionalCheckFailed' : 'None' }
    const read = action[ORIGIN]?.read
    const Item = this.#storedCounter(key)
    if (read && read.stored?.['calls']?.N !== Item?.['calls']?.N)
      return { Code: 'ConditionalCheckFailed', Item }
    return { Code: this.#faults.cancels?.(key, this.#random) || 'None' }
  }

  /** An item uses its units even if its transaction is cancelled. */
  #takeUnits(): boolean {
    const { writeUnits } = this.#faults
    if (writeUnits === undefined) return true
    const gained = (time() - this.#refilledAt) * writeUnits
    this.#unitsLeft = Math.min(BURST_SECONDS * writeUnits, this.#unitsLeft + gained)
    this.#refilledAt = time()
    if (this.#unitsLeft <= 0) return false
    this.#unitsLeft -= UNITS_FOR_AN_ITEM
    return true
  }

  #write(action: SentAction): void {
    const key = keyOf(action)
    if (action.Update !== undefined) {
      const added = Number(plain(action.Update.ExpressionAttributeValues?.[':calls']))
      this.counters.set(key, (this.counters.get(key) ?? 0) + added)
      return
    }
    this.#items.set(key, { pk: key })
    if (key.startsWith(INBOX_PREFIX)) this.handledAt.set(key.slice(key.lastIndexOf('#') + 1), time())
  }

  #storedCounter(tenant: string): Record<string, AttributeValue> | undefined {
    const calls = this.counters.get(tenant)
    return calls === undefined
      ? undefined
      : { pk: { S: tenant }, sk: { S: 'USAGE' }, calls: { N: `${calls}` } }
  }
}
