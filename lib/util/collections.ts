import pMap from 'p-map'

/**
 * Sorts the items of each group, using only the positions that the group already has in the list. An item without a
 * group stays where it is.
 */
export function sortWithinGroups<Item>(
  items: readonly Item[],
  groupOf: (item: Item) => string | undefined,
  compare: (a: Item, b: Item) => number,
): Item[] {
  const groups = Map.groupBy(items, groupOf)
  groups.delete(undefined)
  for (const group of groups.values()) group.sort(compare).reverse()
  return items.map((item) => groups.get(groupOf(item))?.pop() ?? item)
}

/** Works like `pMap`, but skips its scheduler when all items can run at once. Most batches have a single event. */
export function mapConcurrently<Item, Result>(
  items: readonly Item[],
  map: (item: Item) => Promise<Result>,
  options: { readonly concurrency: number },
): Promise<Result[]> {
  return items.length <= options.concurrency ? Promise.all(items.map(map)) : pMap(items, map, options)
}

/** Runs a call once fewer than the limit's number of its other calls are open. */
export type Limit = <Result>(call: () => Promise<Result>) => Promise<Result>

/** For calls that don't come as one list. Those that must wait start in the order in which they came. */
export function limitConcurrency(concurrency: number): Limit {
  const waiting: (() => void)[] = []
  let open = 0
  return async (call) => {
    if (open < concurrency) open += 1
    else await new Promise<void>((start) => waiting.push(start))
    try {
      return await call()
    } finally {
      const startNext = waiting.shift()
      if (startNext === undefined) open -= 1
      else startNext()
    }
  }
}

/** Cuts a list into parts of at most `size`, in order. */
export function chunk<T>(list: readonly T[], size: number): T[][] {
  const parts: T[][] = []
  for (let start = 0; start < list.length; start += size) parts.push(list.slice(start, start + size))
  return parts
}
