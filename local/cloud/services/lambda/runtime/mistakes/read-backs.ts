// Finds the items that a call reads, and whether the open transaction has written one of them. If in doubt, it finds none.
// So it misses a read with an index, a filter, a projection, a range or a `Limit`.

import {
  awsOperationOf,
  hasKey,
  isSameTable,
  nameTableCall,
  parseTableInput,
  type TableInput,
} from './effects.js'
import type { HttpCall } from './http-calls.js'
import type { UserAction } from './outbox-runs.js'

type Values = NonNullable<TableInput['Key']>
type Attributes = Readonly<Record<string, unknown>>

interface ReadInput extends TableInput {
  readonly Keys?: readonly Values[]
  readonly RequestItems?: Readonly<Record<string, ReadInput>>
  readonly KeyConditionExpression?: string
  readonly ExpressionAttributeNames?: Readonly<Record<string, string>>
  readonly ExpressionAttributeValues?: Values
}

/** The read of one item by its key. */
export interface ItemRead extends TableInput {
  readonly operation: string
}

const KEY_READS: readonly string[] = ['GetItem', 'BatchGetItem']
const READS: readonly string[] = [...KEY_READS, 'Query']
/** With any of these members, a read may leave out the item, or what the write changes. */
const NARROWING: readonly string[] = [
  'IndexName',
  'FilterExpression',
  'ProjectionExpression',
  'AttributesToGet',
  'Limit',
  'ExclusiveStartKey',
]
/** A term of a key condition, without spaces and brackets. A range does not match. */
const TERM = /^(?:(#?\w+)=|begins_with(#?\w+),)(:\w+)$/

export function findItemReads(call: HttpCall): ItemRead[] {
  const operation = awsOperationOf(call)
  if (!KEY_READS.includes(operation)) return []
  return readsByTable(call).flatMap(([TableName, read]) =>
    keysOf(read).map((Key) => ({ operation, TableName, Key })),
  )
}

/** Returns the call's name, if it reads an item of these writes. */
export function findReadBack(call: HttpCall, writes: readonly UserAction[]): string | undefined {
  const operation = awsOperationOf(call)
  if (writes.length === 0 || !READS.includes(operation)) return undefined
  const reads = readsByTable(call).filter(([, read]) => !NARROWING.some((name) => name in read))
  const written = writes.find(({ TableName, Item, Key }) =>
    reads.some(([table, read]) => isSameTable(table, TableName) && covers(read, Item ?? Key ?? {})),
  )
  return written && nameTableCall(operation, written.TableName)
}

function readsByTable(call: HttpCall): [table: string, read: ReadInput][] {
  const input: ReadInput = parseTableInput(call)
  return Object.entries(input.RequestItems ?? { [input.TableName ?? '']: input })
}

function keysOf({ Keys, Key }: ReadInput): readonly Values[] {
  return Keys ?? (Key ? [Key] : [])
}

function covers(read: ReadInput, item: Attributes): boolean {
  const terms = read.KeyConditionExpression?.split(/(?<![#:])\bAND\b/i)
  if (terms === undefined) return keysOf(read).some((Key) => hasKey(item, Key))
  return terms.every((term) => {
    const [, equal, prefixed, placeholder = ''] = TERM.exec(term.replace(/[\s()]/g, '')) ?? []
    const name = equal ?? prefixed ?? ''
    const actual = String(item[read.ExpressionAttributeNames?.[name] ?? name])
    const { S, N } = read.ExpressionAttributeValues?.[placeholder] ?? {}
    return equal ? actual === (S ?? N) : S !== undefined && actual.startsWith(S)
  })
}
