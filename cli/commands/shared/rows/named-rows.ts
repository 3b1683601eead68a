import type { Owner, Status } from '../../../../lib/store/layout.js'
import { OutboxStore } from '../../../../lib/store/outbox-store.js'
import { keyText, rowKey } from '../../../../lib/store/row.js'
import type { AggregateName } from '../../arguments.js'
import type { AwsClients } from '../aws/clients.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { meantIds, possibleIds } from './event-ids.js'
import { findEntries, readRows } from './read-rows.js'
import { type SelectedRow, selectedRow } from './row-summary.js'

interface Search {
  readonly aggregate?: AggregateName
  /** Whose part of the index to search, if the aggregate is not known. */
  readonly owners: readonly Owner[]
  /** @default - any status */
  readonly status?: Status
}

interface NamedRows {
  readonly rows: readonly SelectedRow[]
  /** The IDs that have no such row. */
  readonly missing: readonly string[]
}

/** The rows of the events that a user named, from consistent reads. @throws CliError, the SDK's error */
export async function namedRows(
  clients: AwsClients,
  outbox: OutboxResources,
  typed: readonly string[],
  { owners, aggregate, status }: Search,
): Promise<NamedRows> {
  const ids = possibleIds(typed)
  const keys =
    aggregate === undefined
      ? [...(await findEntries(clients, outbox, ids, owners)).keys.values()]
      : ids.map((eventId) => rowKey({ ...aggregate, eventId }, outbox.keys))
  const items = await readRows(new OutboxStore(clients.documents, outbox), keys)
  const found = keys.flatMap((key) => {
    const item = items.get(keyText(key))
    return (item && selectedRow(key, item)) ?? []
  })
  const existing = new Set(found.map(({ identity }) => identity.eventId))
  const meant = new Set(meantIds(typed, (id) => existing.has(id)))
  const rows = found.filter((row) => meant.has(row.identity.eventId) && row.status === (status ?? row.status))
  const chosen = new Set(rows.map(({ identity }) => identity.eventId))
  return { rows, missing: [...meant.difference(chosen)] }
}
