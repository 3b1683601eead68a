// `verify` finds events by when they were published. A second run can be for an event that was checked long ago, or whose row
// is in the archive. So `replay --again` logs its events in the outbox's table, and `verify` finds them by that time.
//
// The log's head has the time of the newest entry. That one read is all that a check needs while nobody uses `--again`,
// even in a table without a sort key, where the entries take a scan.

import { randomUUID } from 'node:crypto'
import { PutCommand } from '@aws-sdk/lib-dynamodb'
import { REPLAY_PREFIX } from '../../../../lib/store/layout.js'
import { keyAttributes, type RowKey } from '../../../../lib/store/row.js'
import type { ReplayedEvent } from '../../../replay/replayed-event.js'
import type { AwsClients } from '../aws/clients.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { getItems } from '../aws/get-items.js'
import { readPartition } from '../aws/read-partition.js'
import { parseRetention } from '../rows/retention-periods.js'

type LoggedEvent = Pick<
  ReplayedEvent,
  'eventId' | 'eventType' | 'aggregateType' | 'aggregateId' | 'occurredAt'
>

/** The events of one call. A command may have been killed before it reopened them. */
export interface SecondRunEntry {
  readonly consumer: string
  /** Milliseconds since the epoch. */
  readonly at: number
  readonly events: readonly LoggedEvent[]
}

type Clients = Pick<AwsClients, 'documents' | 'region'>
type Table = Pick<OutboxResources, 'name' | 'tableName' | 'keys' | 'ttlAttribute' | 'environment'>

/** The whole entry is in one attribute, so that it cannot end up in one of the user's indexes. */
const ENTRY = 'obSecondRuns'
const LAST_AT = 'obLastLoggedAt'
const SHORTEST_LIFETIME_MS = 86_400_000

/** @throws the SDK's error */
export async function logSecondRuns(
  clients: Clients,
  outbox: Table,
  {
    consumer,
    events,
    now,
  }: { readonly consumer: string; readonly events: readonly LoggedEvent[]; readonly now: number },
): Promise<void> {
  const partition = await partitionOf(clients, outbox)
  const sort = `${new Date(now).toISOString()}#${randomUUID()}`
  const entry: SecondRunEntry = {
    consumer,
    at: now,
    events: events.map(({ eventId, eventType, aggregateType, aggregateId, occurredAt }) => ({
      eventId,
      eventType,
      aggregateType,
      aggregateId,
      occurredAt,
    })),
  }
  const common = {
    outboxItem: 'secondRuns',
    [outbox.ttlAttribute]: Math.ceil((now + lifetimeOf(outbox)) / 1_000),
  }
  const put = (key: RowKey, attributes: object): Promise<unknown> =>
    clients.documents.send(
      new PutCommand({
        TableName: outbox.tableName,
        Item: { ...keyAttributes(key, outbox.keys), ...common, ...attributes },
      }),
    )
  await put(headOf(partition), { [LAST_AT]: now })
  await put(outbox.keys.sortKey === undefined ? { partition: `${partition}#${sort}` } : { partition, sort }, {
    [ENTRY]: entry,
  })
}

/** The entries from this time on that have not expired. Times are milliseconds since the epoch. @throws the SDK's error */
export async function readSecondRuns(
  clients: Clients,
  outbox: Table,
  since: number,
  now: number,
): Promise<SecondRunEntry[]> {
  const partition = await partitionOf(clients, outbox)
  const from = Math.max(since, now - lifetimeOf(outbox))
  const [head] = await getItems(clients, outbox, [keyAttributes(headOf(partition), outbox.keys)])
  if (head === undefined || Number(head[LAST_AT]) < from) return []
  const items = await readPartition(clients, outbox, partition, new Date(from).toISOString())
  return items
    .flatMap((item) => (item[ENTRY] as SecondRunEntry | undefined) ?? [])
    .filter(({ at }) => at >= from)
}

/** The grants for a replay's record cover this key. Each Region of a global table checks its own consumers. */
async function partitionOf({ region }: Clients, { name }: Table): Promise<string> {
  return `${REPLAY_PREFIX}${name}/again/${await region()}`
}

function headOf(partition: string): RowKey {
  return { partition, sort: 'HEAD' }
}

/** A second run is checked for as long as a first one, whose row stays for the outbox's `retention`. */
function lifetimeOf({ environment }: Table): number {
  return Math.max(SHORTEST_LIFETIME_MS, parseRetention(environment) ?? 0)
}
