import type { AttributeValue } from '@aws-sdk/client-dynamodb'
import { ATTRIBUTE } from '../../lib/store/layout.js'
import { TABLE_NAME } from '../shared/environment.js'
import type { StubResponse } from '../shared/stubs.js'
import { jsonResponse } from '../shared/stubs.js'

type Item = Readonly<Record<string, AttributeValue>>

/** A string that uniquely identifies the key. */
function idOf(key: Item): string {
  return `${key['pk']?.S}\u0000${key['sk']?.S}`
}

interface Request {
  readonly Limit?: number
  readonly Select?: string
  readonly ExclusiveStartKey?: Item
  readonly ExpressionAttributeValues?: Readonly<Record<string, AttributeValue>>
  readonly RequestItems?: Readonly<
    Record<string, readonly { PutRequest: { Item: Item } }[] & { readonly Keys: readonly Item[] }>
  >
  readonly Statements?: readonly {
    readonly Statement: string
    readonly Parameters: readonly AttributeValue[]
  }[]
}

/**
 * An in-memory table with the owners' index. Its response time hardly depends on the number of rows, unlike a real
 * engine's on a small machine. So any cost that grows with the rows is the sweeper's own. It supports the requests that
 * the benchmark and the sweeper send, and rejects all others.
 */
export function memoryTable(): (operation: string, body: Buffer) => StubResponse {
  const rows = new Map<string, Item>()
  const index = new MemoryIndex()

  const replace = (id: string, item: Item | undefined): void => {
    const before = rows.get(id)
    if (before !== undefined) index.remove(before)
    if (item === undefined) rows.delete(id)
    else {
      rows.set(id, item)
      index.add(item)
    }
  }

  const page = (items: readonly Item[], { Limit = items.length, Select }: Request): StubResponse => {
    const Items = items.slice(0, Limit)
    const isMore = items.length > Limit
    return jsonResponse(
      JSON.stringify({
        Count: Items.length,
        ...(Select === 'COUNT' ? {} : { Items: Items.map(index.entryOf) }),
        ...(isMore ? { LastEvaluatedKey: index.entryOf(Items.at(-1) as Item) } : {}),
      }),
    )
  }

  return (operation, body) => {
    const request = JSON.parse(body.toString('utf8')) as Request
    switch (operation) {
      case 'BatchWriteItem':
        for (const { PutRequest } of request.RequestItems?.[TABLE_NAME] ?? [])
          replace(idOf(PutRequest.Item), PutRequest.Item)
        return jsonResponse('{"UnprocessedItems":{}}')
      case 'BatchGetItem': {
        const found: Item[] = []
        for (const key of request.RequestItems?.[TABLE_NAME]?.Keys ?? []) {
          const item = rows.get(idOf(key))
          if (item !== undefined) found.push(item)
        }
        return jsonResponse(JSON.stringify({ Responses: { [TABLE_NAME]: found }, UnprocessedKeys: {} }))
      }
      case 'Query': {
        const values = request.ExpressionAttributeValues ?? {}
        const limit = request.Limit ?? rows.size
        const shard = values[':shard']?.S ?? ''
        return page(index.read(shard, request.ExclusiveStartKey, values[':before']?.S, limit + 1), request)
      }
      case 'Scan':
        return page(index.scan(request.ExclusiveStartKey, (request.Limit ?? rows.size) + 1), request)
      case 'BatchExecuteStatement': {
        const Responses = (request.Statements ?? []).map((statement) => {
          const { key, matches, apply } = parseStatement(statement)
          const item = rows.get(idOf(key))
          if (item === undefined || !matches(item)) return { Error: { Code: 'ConditionalCheckFailed' } }
          replace(idOf(key), apply(item))
          return {}
        })
        return jsonResponse(JSON.stringify({ Responses }))
      }
      default:
        throw new Error(`The in-memory table does not support ${operation}`)
    }
  }
}

interface SentStatement {
  readonly Statement: string
  readonly Parameters: readonly AttributeValue[]
}

interface Change {
  readonly key: Item
  readonly matches: (item: Item) => boolean
  /** Returns the changed row, or undefined if the statement deletes it. */
  readonly apply: (item: Item) => Item | undefined
}

const STATEMENT =
  /^(?:UPDATE "[^"]+" SET (?<set>.+?)(?: REMOVE "(?<removed>[^"]+)")?|DELETE FROM "[^"]+") WHERE (?<where>.+)$/
const OPERAND = /"([^"]+)"(?:=\?| IN \[([?, ]+)\])/g

/** Parses a PartiQL statement from `lib/store/transition-writes.ts`. */
function parseStatement({ Statement, Parameters }: SentStatement): Change {
  const groups = STATEMENT.exec(Statement)?.groups
  if (groups === undefined) throw new Error(`The in-memory table cannot parse ${Statement}`)
  let next = 0
  const operands = (text: string): [string, readonly AttributeValue[]][] =>
    [...text.matchAll(OPERAND)].map(([, name = '', list]) => {
      const count = list === undefined ? 1 : list.split(',').length
      next += count
      return [name, Parameters.slice(next - count, next)]
    })
  const set = operands(groups['set'] ?? '')
  const where = operands(groups['where'] ?? '')
  const removed = groups['removed']
  return {
    key: Object.fromEntries(where.slice(0, 2).flatMap(([name, [value]]) => (value ? [[name, value]] : []))),
    matches: (item) =>
      where.every(([name, values]) =>
        values.some((value) => JSON.stringify(value) === JSON.stringify(item[name])),
      ),
    apply: (item) => {
      if (groups['set'] === undefined) return undefined
      const changed: Record<string, AttributeValue> = { ...item }
      for (const [name, [value]] of set) if (value !== undefined) changed[name] = value
      if (removed !== undefined) delete changed[removed]
      return changed
    },
  }
}

/** The owners' index. Each shard is sorted by due time, then by key. */
class MemoryIndex {
  readonly #shards = new Map<string, Item[]>()

  add(item: Item): void {
    const shard = item[ATTRIBUTE.shard]?.S
    if (shard === undefined) return
    const items = this.#shards.get(shard) ?? []
    this.#shards.set(shard, items)
    items.splice(position(items, sortKey(item)), 0, item)
  }

  remove(item: Item): void {
    const items = this.#shards.get(item[ATTRIBUTE.shard]?.S ?? '') ?? []
    const at = position(items, sortKey(item))
    if (items[at] !== undefined && sortKey(items[at]) === sortKey(item)) items.splice(at, 1)
  }

  /** Returns up to `limit` rows of a shard in ascending order. They follow `after`, and are due before `before`. */
  read(shard: string, after: Item | undefined, before: string | undefined, limit: number): readonly Item[] {
    const items = this.#shards.get(shard) ?? []
    const from = after === undefined ? 0 : position(items, `${sortKey(after)}\u0001`)
    const to = before === undefined ? items.length : position(items, before)
    return items.slice(from, Math.min(to, from + limit))
  }

  /** Returns up to `limit` rows from all shards, one shard after the other. */
  scan(after: Item | undefined, limit: number): readonly Item[] {
    const found: Item[] = []
    const first = after?.[ATTRIBUTE.shard]?.S
    for (const shard of [...this.#shards.keys()].sort()) {
      if (first !== undefined && shard < first) continue
      found.push(...this.read(shard, shard === first ? after : undefined, undefined, limit - found.length))
      if (found.length >= limit) break
    }
    return found
  }

  /** The row's index entry, which contains only keys. */
  readonly entryOf = (item: Item): Item =>
    Object.fromEntries(
      ['pk', 'sk', ATTRIBUTE.shard, ATTRIBUTE.due].flatMap((name) => {
        const value = item[name]
        return value === undefined ? [] : [[name, value]]
      }),
    )
}

function sortKey(item: Item): string {
  return `${item[ATTRIBUTE.due]?.S}\u0000${idOf(item)}`
}

/** Binary search for the index of the first item that does not sort before `key`. */
function position(items: readonly Item[], key: string): number {
  let low = 0
  let high = items.length
  while (low < high) {
    const middle = (low + high) >> 1
    const item = items[middle]
    if (item !== undefined && sortKey(item) < key) low = middle + 1
    else high = middle
  }
  return low
}
