import { DEAD_OWNERS, OWNER, type Owner } from '../../../../lib/store/layout.js'
import { OutboxStore } from '../../../../lib/store/outbox-store.js'
import { OwnerIndex } from '../../../../lib/store/owner-index.js'
import type { EventFilters } from '../../filter-options.js'
import type { AwsClients } from '../aws/clients.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import type { SelectedRow } from './row-summary.js'
import { selectRows } from './select-rows.js'

export type RowStatus = 'pending' | 'retrying' | 'scheduled' | 'dead' | 'published'

/** The result of a search. */
export interface Listing {
  readonly rows: readonly SelectedRow[]
  /** There are more matching rows. */
  readonly more: boolean
  /** A message that explains why the search was incomplete. */
  readonly cut?: string
}

const OWNERS_OF: Readonly<Record<Exclude<RowStatus, 'published'>, readonly Owner[]>> = {
  pending: [OWNER.relay, OWNER.retry],
  retrying: [OWNER.retry],
  scheduled: [OWNER.schedule],
  dead: DEAD_OWNERS,
}

/** The most index entries that a filter reads. Each costs 200 bytes plus its row. */
const MAX_LOOKED_AT = 10_000

/** Lists unpublished events through the index. @throws the SDK's error */
export async function listOpen(
  clients: AwsClients,
  outbox: OutboxResources,
  status: Exclude<RowStatus, 'published'>,
  { type, aggregate, error, limit }: EventFilters & { readonly limit: number },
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
