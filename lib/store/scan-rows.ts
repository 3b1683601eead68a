// Finds rows that are in no index.

import { type DynamoDBDocumentClient, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { paginate } from '../aws/paginate.js'
import type { KeyNames } from '../environment.js'
import { PARTITION_PREFIX } from './layout.js'
import type { IndexCursor } from './owner-index.js'
import { keyOf, type RowKey } from './row.js'

export interface FoundRows {
  readonly keys: readonly RowKey[]
  /** False if the search stopped at its limit. */
  readonly isComplete: boolean
}

interface RowScan {
  readonly filter?: RowFilter
  /** Keeps the keys of a large table out of memory. */
  readonly isWanted?: (key: RowKey) => boolean
  /** Of 1 MB. */
  readonly maxPages?: number
  /** One part of a parallel scan. @default - the whole table */
  readonly segment?: { readonly index: number; readonly of: number }
}

interface RowFilter {
  readonly expression: string
  readonly names: Readonly<Record<string, string>>
  readonly values: Readonly<Record<string, string>>
}

interface ScannedTable {
  readonly tableName: string
  readonly keys: KeyNames
}

/** @throws the SDK's error */
export async function scanRows(
  documents: DynamoDBDocumentClient,
  table: ScannedTable,
  scan: RowScan,
): Promise<FoundRows> {
  const keys: RowKey[] = []
  for await (const page of scanPages(documents, table, scan)) {
    keys.push(...page.keys)
    if (page.isComplete) return { keys, isComplete: true }
  }
  return { keys, isComplete: false }
}

/**
 * It asks only for keys, which is all that `grantRecover` allows. `scanned` also counts the items that it left out.
 *
 * @throws the SDK's error
 */
export async function* scanPages(
  documents: DynamoDBDocumentClient,
  { tableName, keys: names }: ScannedTable,
  { filter, isWanted = () => true, maxPages, segment }: RowScan,
): AsyncGenerator<FoundRows & { readonly scanned: number }> {
  const projected = { '#partition': names.partitionKey, ...(names.sortKey && { '#sort': names.sortKey }) }
  const pages = paginate(
    'LastEvaluatedKey',
    (after?: IndexCursor) =>
      documents.send(
        new ScanCommand({
          TableName: tableName,
          Select: 'SPECIFIC_ATTRIBUTES',
          ProjectionExpression: Object.keys(projected).join(', '),
          FilterExpression: `begins_with(#partition, :prefix)${filter ? ` AND (${filter.expression})` : ''}`,
          ExpressionAttributeNames: { ...projected, ...filter?.names },
          ExpressionAttributeValues: { ...filter?.values, ':prefix': PARTITION_PREFIX },
          ConsistentRead: true,
          ExclusiveStartKey: after,
          ...(segment && { Segment: segment.index, TotalSegments: segment.of }),
        }),
      ),
    { maxPages },
  )
  for await (const { Items = [], ScannedCount = 0, LastEvaluatedKey } of pages)
    yield {
      keys: Items.map((item) => keyOf(item, names)).filter(isWanted),
      scanned: ScannedCount,
      isComplete: LastEvaluatedKey === undefined,
    }
}

/** An event's ID begins with its time. */
export function inEventOrder(keys: readonly RowKey[]): RowKey[] {
  return [...keys].sort((a, b) => (eventIdOf(a) < eventIdOf(b) ? -1 : 1))
}

export function eventIdOf({ partition, sort = partition }: RowKey): string {
  return sort.slice(sort.lastIndexOf('#') + 1)
}
