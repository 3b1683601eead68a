import { OWNER, type Owner, ownerOf } from '../../../lib/store/layout.js'
import { regionIn } from '../../../lib/store/row.js'
import { transitionUpdate } from '../../../lib/store/transition-writes.js'
import { DROP_SCHEDULED } from '../../../lib/store/transitions.js'
import { errorLine } from '../errors.js'
import type { Operation } from '../operation.js'
import { inlineCommand } from '../printed-command.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { WHILE_SCHEDULED } from '../shared/events/drop-records.js'
import { namedRows } from '../shared/rows/named-rows.js'
import { readItem } from '../shared/rows/read-rows.js'
import { type SelectedRow, selectedRow } from '../shared/rows/row-summary.js'
import { filterHints } from '../shared/selection/no-match.js'
import { type DropOutcome, type Dropped, deleteRow, dropEach } from './delete-row.js'
import type { DropOptions } from './options.js'

export interface ChosenScheduled {
  readonly outbox: string
  /** The named events that nobody has claimed. */
  readonly rows: readonly SelectedRow[]
  /** The other named events. */
  readonly refused: readonly DropOutcome[]
  /** The IDs for which no row was found. */
  readonly missing: readonly string[]
}

/** Where a scheduled row can be before it is sent. The later owners are searched only to say what became of it. */
const SEARCHED: readonly Owner[] = [OWNER.schedule, OWNER.retry, OWNER.notice, OWNER.operator]

/** Takes back scheduled events that no sweeper has claimed. It stops at the first failure. */
export function dropScheduled(
  clients: AwsClients,
  outbox: OutboxResources,
  eventIds: readonly string[],
  options: DropOptions,
): Operation<ChosenScheduled, Dropped> {
  const dropRow = async (row: SelectedRow, droppedBy: string): Promise<DropOutcome> => {
    const write = transitionUpdate(DROP_SCHEDULED, row.key, { seenShard: row.shard ?? '' }, outbox)
    const outcome = await deleteRow(
      clients,
      outbox,
      row,
      { write, droppedBy, reason: WHILE_SCHEDULED },
      options,
    )
    if (outcome.outcome !== 'skipped') return outcome
    const why = await whyLost(clients, outbox, row).catch(
      (error: unknown) => `its row has changed, and cannot be read: ${errorLine(error, options)}`,
    )
    return { ...outcome, why: why ?? outcome.why }
  }
  return {
    select: async () => {
      const { rows, missing } = await namedRows(clients, outbox, eventIds, {
        owners: SEARCHED,
        aggregate: options.aggregate,
      })
      const region = await clients.region()
      const judged = rows.map((row) => ({ row, outcome: 'skipped', why: refusal(row, region) }) as const)
      return {
        outbox: outbox.name,
        rows: judged.filter(({ why }) => why === undefined).map(({ row }) => row),
        refused: judged.filter(({ why }) => why !== undefined),
        missing,
      }
    },
    explain: ({ missing }) => ({ hints: missing.length === 0 ? [] : filterHints(options) }),
    apply: async ({ rows }, feedback) => ({
      outcomes: await dropEach(clients, rows, dropRow, feedback),
      noticesError: null,
    }),
  }
}

/** Why the event cannot be taken back. Undefined if it can. */
function refusal({ status, shard = '', publishedAt }: SelectedRow, region: string): string | undefined {
  if (status === 'PUBLISHED')
    return `it was already sent${publishedAt === undefined ? '' : `, at ${publishedAt}`}`
  if (status === 'DEAD') return 'it is a dead letter: drop it without --scheduled'
  const owner = status === 'PENDING' ? ownerOf(shard) : undefined
  if (owner === OWNER.retry)
    return 'a sweeper has already claimed it or will retry it, so it may have been sent'
  if (owner !== OWNER.schedule) return `it is not scheduled: see ${inlineCommand('show <eventId>')}`
  // A condition only sees this Region's replica, so it could not lose against a claim in another Region.
  const home = regionIn(shard)
  return home === undefined || home === region
    ? undefined
    : `another Region will send it: use --region ${home}`
}

/** What happened between the selection and the write. @throws the SDK's error */
async function whyLost(
  clients: AwsClients,
  outbox: OutboxResources,
  { key }: SelectedRow,
): Promise<string | undefined> {
  const item = await readItem(clients, outbox, key)
  const row = item && selectedRow(key, item)
  return row === undefined
    ? `its row is gone: see ${inlineCommand('history <Type/id>')}`
    : refusal(row, await clients.region())
}
