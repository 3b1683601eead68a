import { DEAD_OWNERS } from '../../../../lib/store/layout.js'
import { OutboxStore } from '../../../../lib/store/outbox-store.js'
import { OwnerIndex } from '../../../../lib/store/owner-index.js'
import type { DeadSelection } from '../../filter-options.js'
import { eventIdWords, inlineCommand } from '../../printed-command.js'
import { printable } from '../../text.js'
import type { AwsClients } from '../aws/clients.js'
import type { OutboxResources } from '../aws/find-outbox.js'
import { namedRows } from './named-rows.js'
import { rowLines, type SelectedRow } from './row-summary.js'
import { selectRows } from './select-rows.js'

export interface ChosenDead {
  readonly outbox: string
  /** Whether they were selected by their IDs. */
  readonly isNamed: boolean
  readonly rows: readonly SelectedRow[]
  /** The requested IDs whose row is not dead or does not exist. */
  readonly missing: readonly string[]
}

/** The selected dead rows, oldest death first. @throws CliError, the SDK's error */
export async function chooseDead(
  clients: AwsClients,
  outbox: OutboxResources,
  eventIds: readonly string[],
  { type, aggregate, error }: DeadSelection,
): Promise<ChosenDead> {
  if (eventIds.length > 0) {
    const named = await namedRows(clients, outbox, eventIds, {
      owners: DEAD_OWNERS,
      aggregate,
      status: 'DEAD',
    })
    return { outbox: outbox.name, isNamed: true, ...named }
  }
  const rows: SelectedRow[] = []
  const selected = selectRows(
    { owners: DEAD_OWNERS, type, aggregate, error },
    {
      index: new OwnerIndex(clients.documents, outbox),
      store: new OutboxStore(clients.documents, outbox),
      region: await clients.region(),
      maxLookedAt: Number.POSITIVE_INFINITY,
      // Never called here, because there is no limit and only retrying rows can otherwise be cut short.
      onCut: () => undefined,
    },
  )
  for await (const row of selected) rows.push(row)
  return { outbox: outbox.name, isNamed: false, rows, missing: [] }
}

/** The output line for a requested ID that has no dead row. */
export function missingLine(eventId: string): string {
  return printable(
    `missing  ${eventId}  has no dead row: see ${inlineCommand(`show ${eventIdWords(eventId)}`)}, or ${inlineCommand('orphans list')} if the row was deleted`,
  )
}

/** The number of rows shown before asking for confirmation. */
const SHOWN = 20

export function previewLines(rows: readonly SelectedRow[], now: number): string[] {
  const more = rows.length > SHOWN ? [`and ${rows.length - SHOWN} more`] : []
  return [...rowLines(rows.slice(0, SHOWN), now), ...more]
}
