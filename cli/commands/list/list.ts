import { QueryCommand, ScanCommand } from '@aws-sdk/lib-dynamodb'
import { paginate } from '../../../lib/aws/paginate.js'
import { ATTRIBUTE, DEAD_OWNERS, OWNER, type Owner, PARTITION_PREFIX } from '../../../lib/store/layout.js'
import { OutboxStore } from '../../../lib/store/outbox-store.js'
import { OwnerIndex } from '../../../lib/store/owner-index.js'
import { keyOf, rowKey } from '../../../lib/store/row.js'
import { systemClock } from '../../../lib/util/clock.js'
import type { AggregateName } from '../arguments.js'
import { CliError } from '../errors.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { consumerHints } from '../shared/consumers/consumer-hint.js'
import { rowLines, type SelectedRow, selectedRow, shownRow } from '../shared/rows/row-summary.js'
import { isOfAggregate, isOneOf, selectRows } from '../shared/rows/select-rows.js'
import {
  filterHints,
  isFiltered,
  MAX_OTHERS,
  noMatchLine,
  unmatchedHints,
} from '../shared/selection/no-match.js'
import { EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import { jsonText } from '../text.js'
import type { ListOptions, ListStatus } from './command.js'

/** Prints the events that have one status. @throws CliError, the SDK's error */
export async function runList(
  clients: AwsClients,
  outbox: OutboxResources,
  options: ListOptions,
  terminal: Terminal,
): Promise<ExitCode> {
  const { status } = options
  const listing =
    status === 'published'
      ? await listPublished(clients, outbox, options)
      : await listOpen(clients, outbox, status, options)
  if (options.json === true) {
    terminal.out(jsonText(document(outbox.name, options, listing)))
    return EXIT_CODE.done
  }
  if (listing.rows.length === 0) {
    await printNoMatch(clients, outbox, options, terminal)
    for (const hint of await consumerHints(clients, outbox)) terminal.error(hint)
  }
  print(options, listing, terminal)
  if (!listing.more && listing.cut === undefined)
    for (const hint of unmatchedHints(options, listing.rows)) terminal.error(hint)
  return EXIT_CODE.done
}

/** The result of a search. */
interface Listing {
  readonly rows: readonly SelectedRow[]
  /** There are more matching rows. */
  readonly more: boolean
  /** A message that explains why the search was incomplete. */
  readonly cut?: string
}

function document(outbox: string, { status }: ListOptions, { rows, more, cut }: Listing): unknown {
  return { outbox, status, events: rows.map(shownRow), more, complete: !more && cut === undefined }
}

function print({ limit }: ListOptions, { rows, more, cut }: Listing, terminal: Terminal): void {
  if (rows.length > 0) for (const line of rowLines(rows, systemClock.now())) terminal.out(line)
  if (more)
    terminal.error(`There are more than ${limit}: raise --limit, or filter with --type and --aggregate.`)
  if (cut !== undefined) terminal.error(`The list is incomplete: ${cut}.`)
}

const OWNERS_OF: Readonly<Record<Exclude<ListStatus, 'published'>, readonly Owner[]>> = {
  pending: [OWNER.relay, OWNER.retry],
  retrying: [OWNER.retry],
  scheduled: [OWNER.schedule],
  dead: DEAD_OWNERS,
}

/** The most index entries that a filter reads. Each costs 200 bytes plus its row. */
const MAX_LOOKED_AT = 10_000

/** Lists unpublished events through the index. @throws the SDK's error */
async function listOpen(
  clients: AwsClients,
  outbox: OutboxResources,
  status: Exclude<ListStatus, 'published'>,
  { type, aggregate, error, limit }: Pick<ListOptions, 'type' | 'aggregate' | 'error' | 'limit'>,
): Promise<Listing> {
  let isCut = false
  const rows: SelectedRow[] = []
  const selected = selectRows(
    { owners: OWNERS_OF[status], type, aggregate, error },
    {
      index: new OwnerIndex(clients.documents, outbox),
      store: new OutboxStore(clients.documents, outbox),
      region: await clients.region(),
      maxLookedAt: Math.max(MAX_LOOKED_AT, limit + 1),
      onCut: () => {
        isCut = true
      },
    },
  )
  for await (const row of selected) {
    if (rows.length === limit) return { rows, more: true }
    rows.push(row)
  }
  return {
    rows,
    more: false,
    ...(isCut ? { cut: 'there are too many rows to read. Filter with --aggregate' } : {}),
  }
}

type Wanted = Pick<ListOptions, 'status' | 'type' | 'aggregate' | 'error'>

/**
 * Says that nothing was found, and what the filters left out, so that a typo does not look like an empty outbox.
 *
 * @throws CliError, the SDK's error
 */
export async function printNoMatch(
  clients: AwsClients,
  outbox: OutboxResources,
  options: Wanted,
  terminal: Terminal,
): Promise<void> {
  const { status } = options
  const others =
    status === 'published' || !isFiltered(options)
      ? undefined
      : (await listOpen(clients, outbox, status, { limit: MAX_OTHERS + 1 })).rows
  terminal.out(noMatchLine(status, options, others))
  const hints = [...filterHints(options, others), ...(await otherStatusHints(clients, outbox, options))]
  for (const hint of hints) terminal.error(hint)
}

/** Points to dead and scheduled events, because "No pending events" could suggest that everything was delivered. */
async function otherStatusHints(
  clients: AwsClients,
  outbox: OutboxResources,
  options: Wanted,
): Promise<string[]> {
  if (options.status !== 'pending' && options.status !== 'retrying') return []
  const hints: string[] = []
  for (const status of ['dead', 'scheduled'] as const) {
    const { rows } = await listOpen(clients, outbox, status, { ...options, limit: 1 })
    if (rows.length > 0) hints.push(`There are ${status} events. List them with --status ${status}.`)
  }
  return hints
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
