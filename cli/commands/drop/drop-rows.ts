import { OWNER, ownerOf } from '../../../lib/store/layout.js'
import { transitionUpdate } from '../../../lib/store/transition-writes.js'
import { DROP } from '../../../lib/store/transitions.js'
import { systemClock } from '../../../lib/util/clock.js'
import { errorLine } from '../errors.js'
import type { Operation } from '../operation.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { type ChosenDead, chooseDead } from '../shared/rows/dead-rows.js'
import { deleteNotices } from '../shared/rows/notices.js'
import { findEntries } from '../shared/rows/read-rows.js'
import type { SelectedRow } from '../shared/rows/row-summary.js'
import { explainDead } from '../shared/selection/explain-rows.js'
import { type DropOutcome, type Dropped, deleteRow, dropEach } from './delete-row.js'
import { waitingConsumers } from './needed-skips.js'
import type { DropOptions } from './options.js'

/** Discards the outbox's dead letters, and then their notices. It stops at the first failure. */
export function dropRows(
  clients: AwsClients,
  outbox: OutboxResources,
  eventIds: readonly string[],
  options: DropOptions,
): Operation<ChosenDead, Dropped> {
  return {
    select: () => chooseDead(clients, outbox, eventIds, options),
    explain: async (chosen) => {
      const hints = await scheduledHints(clients, outbox, chosen.missing)
      return hints.length > 0 ? { hints } : explainDead(clients, outbox, options, chosen)
    },
    apply: async ({ rows }, feedback) => {
      const drop = (row: SelectedRow, by: string): Promise<DropOutcome> =>
        dropRow(clients, outbox, row, by, options)
      const outcomes = await dropEach(clients, rows, drop, feedback)
      const dropped = outcomes.filter(({ outcome }) => outcome === 'dropped').map(({ row }) => row)
      const noticesError = await removeNotices(clients, outbox, dropped, options)
      return {
        outcomes,
        noticesError,
        waiting: dropped.length === 0 ? [] : await waitingConsumers(clients, outbox),
      }
    },
  }
}

async function scheduledHints(
  clients: AwsClients,
  outbox: OutboxResources,
  missing: readonly string[],
): Promise<string[]> {
  const { keys } = await findEntries(clients, outbox, missing, [OWNER.schedule])
  return [...keys.keys()].map((id) => `${id} is scheduled. To take it back, add --scheduled.`)
}

async function dropRow(
  clients: AwsClients,
  outbox: OutboxResources,
  row: SelectedRow,
  droppedBy: string,
  options: DropOptions,
): Promise<DropOutcome> {
  const { key, shard, diedAt, errorCode } = row
  if (diedAt === undefined)
    return { row, outcome: 'skipped', why: 'its row was edited, and has no `obDiedAt`' }
  if (shard === undefined || ownerOf(shard) !== OWNER.operator)
    return {
      row,
      outcome: 'skipped',
      why: 'its notice has not been sent yet: try again after the next sweep',
    }
  const write = transitionUpdate(DROP, key, { diedAt, seenShard: shard }, outbox)
  return deleteRow(clients, outbox, row, { write, droppedBy, reason: errorCode ?? null }, options)
}

/** A notice without its row is an orphan, and holds the payload. @returns why some may be left */
async function removeNotices(
  clients: AwsClients,
  outbox: OutboxResources,
  rows: readonly SelectedRow[],
  options: DropOptions,
): Promise<string | null> {
  if (rows.length === 0) return null
  try {
    const { deleted, isComplete } = await deleteNotices(clients, outbox, rows, {
      clock: systemClock,
      waits: true,
    })
    return isComplete || deleted >= rows.length ? null : 'The dead-letter queue was not read completely'
  } catch (error) {
    return errorLine(error, options)
  }
}
