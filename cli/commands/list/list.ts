import { QueryCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { paginate } from '../../../lib/aws/paginate.js'
import { ATTRIBUTE, PARTITION_PREFIX } from '../../../lib/store/layout.js'
import { keyOf, rowKey } from '../../../lib/store/row.js'
import type { AggregateName } from '../arguments.js'
import { CliError } from '../errors.js'
import type { Query } from '../operation.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { type Listing, listOpen } from '../shared/rows/list-rows.js'
import { type SelectedRow, selectedRow } from '../shared/rows/row-summary.js'
import { isOfAggregate, isOneOf } from '../shared/rows/select-rows.js'
import { explainRows } from '../shared/selection/explain-rows.js'
import type { ListOptions } from './options.js'

/** Lists the events that have one status. */
export function listRows(clients: AwsClients, outbox: OutboxResources, options: ListOptions): Query<Listing> {
  const { status } = options
  return {
    select: () =>
      status === 'published'
        ? listPublished(clients, outbox, options)
        : listOpen(clients, outbox, status, options),
    explain: (listing) => explainRows(clients, outbox, options, listing),
  }
}

/** Items per call. Small pages keep a scan from going far over its budget. */
const PAGE = 100

type Items = readonly Readonly<Record<string, unknown>>[]
type Cursor = Record<string, unknown> | undefined

interface Page {
  readonly items: Items
  readonly next: Cursor
  /** The read units that the page used. */
  readonly consumed: number
}

/**
 * Lists published rows, which cannot all be found through the index. It queries one aggregate, or scans the table until
 * it has used `maxRcu` read units.
 *
 * @throws CliError for a query on a table without a sort key, because an aggregate's rows share no partition there
 * @throws the SDK's error
 */
export async function listPublished(
  clients: AwsClients,
  outbox: OutboxResources,
  { type, aggregate, limit, maxRcu = Number.POSITIVE_INFINITY, scan }: ListOptions,
): Promise<Listing> {
  if (scan !== true && outbox.keys.sortKey === undefined)
    throw new CliError(
      `Table ${outbox.tableName} has no sort key, so published events cannot be queried by aggregate. ` +
        'Use --scan --max-rcu <number>',
    )
  const read =
    scan !== true && aggregate !== undefined
      ? (after: Cursor) => queryPage(clients, outbox, aggregate, after)
      : (after: Cursor) => scanPage(clients, outbox, after)
  const rows: SelectedRow[] = []
  let consumed = 0
  for await (const page of paginate('next', read)) {
    consumed += page.consumed
    for (const row of rowsOf(page.items, outbox)) {
      if (row.status !== 'PUBLISHED' || !isOneOf(row.type, type)) continue
      if (!isOfAggregate(row, aggregate)) continue
      if (rows.length === limit) return { rows, more: true }
      rows.push(row)
    }
    if (page.next !== undefined && consumed >= maxRcu)
      return {
        rows,
        more: false,
        cut: `the scan stopped after ${Math.ceil(consumed)} read units. Raise --max-rcu`,
      }
  }
  return { rows, more: false }
}

async function queryPage(
  { documents }: AwsClients,
  outbox: OutboxResources,
  aggregate: AggregateName,
  after: Cursor,
): Promise<Page> {
  const { partition } = rowKey({ ...aggregate, eventId: '' }, outbox.keys)
  const { Items = [], LastEvaluatedKey } = await documents.send(
    new QueryCommand({
      TableName: outbox.tableName,
      KeyConditionExpression: '#partition = :partition',
      ExpressionAttributeValues: { ':partition': partition },
      ...projection(outbox, { '#partition': outbox.keys.partitionKey }),
      Limit: PAGE,
      ExclusiveStartKey: after,
    }),
  )
  return { items: Items, next: LastEvaluatedKey, consumed: 0 }
}

async function scanPage({ documents }: AwsClients, outbox: OutboxResources, after: Cursor): Promise<Page> {
  const {
    Items = [],
    LastEvaluatedKey,
    ConsumedCapacity,
  } = await documents.send(
    new ScanCommand({
      TableName: outbox.tableName,
      FilterExpression: 'begins_with(#partition, :prefix)',
      ExpressionAttributeValues: { ':prefix': PARTITION_PREFIX },
      ...projection(outbox, { '#partition': outbox.keys.partitionKey }),
      Limit: PAGE,
      ExclusiveStartKey: after,
      ReturnConsumedCapacity: 'TOTAL',
    }),
  )
  return { items: Items, next: LastEvaluatedKey, consumed: ConsumedCapacity?.CapacityUnits ?? 0 }
}

/** Leaves out the detail. That saves no read units, because DynamoDB bills whole items. */
function projection(
  { keys }: OutboxResources,
  names: Readonly<Record<string, string>>,
): { readonly ProjectionExpression: string; readonly ExpressionAttributeNames: Record<string, string> } {
  const { detail: _, ...shown } = ATTRIBUTE
  const attributes = [...Object.values(shown), ...(keys.sortKey === undefined ? [] : [keys.sortKey])]
  const all = { ...names, ...Object.fromEntries(attributes.map((name, place) => [`#a${place}`, name])) }
  return { ProjectionExpression: Object.keys(all).join(', '), ExpressionAttributeNames: all }
}

function rowsOf(items: Items, { keys }: OutboxResources): readonly SelectedRow[] {
  return items.flatMap((item) => selectedRow(keyOf(item, keys), item) ?? [])
}
