// A model of a few items, and a search for an order in which some operations could have run one at a time.

import { isDeepStrictEqual } from 'node:util'

export interface Account {
  readonly n: number
  readonly paid?: boolean
  readonly cancelled?: boolean
  /** Only a writer without `tx.get` adds this. A transaction need not notice that, but must keep it. */
  readonly likes?: number
}

/** The items by their names. An absent item is null. */
export type Items = Readonly<Record<string, Account | null>>

/** Takes the items that an operation names, and returns new values for the first few. Null deletes an item. */
export type Decide = (...items: (Account | null)[]) => (Account | null)[]

export interface Committed {
  readonly names: readonly string[]
  readonly decide: Decide
  /** The `viewOf` what it read. A plain write reads nothing. */
  readonly saw?: string
}

/** The part of some items that the guarantee covers. */
export function viewOf(items: readonly (Account | null)[]): string {
  return JSON.stringify(items, ['n', 'paid', 'cancelled'])
}

/** Whether some order gives each operation the items that it saw, and leads from `start` to `end`. */
export function hasSerialOrder(start: Items, operations: readonly Committed[], end: Items): boolean {
  if (operations.length === 0) return isDeepStrictEqual(start, end)
  return operations.some(({ names, decide, saw }, index) => {
    const items = names.map((name) => start[name] ?? null)
    if (saw !== undefined && saw !== viewOf(items)) return false
    const written = Object.fromEntries(decide(...items).map((item, place) => [names[place], item]))
    return hasSerialOrder({ ...start, ...written }, operations.toSpliced(index, 1), end)
  })
}
