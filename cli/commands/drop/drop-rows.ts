import { TransactionCanceledException } from '@aws-sdk/client-dynamodb'
import { TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { OWNER, ownerOf } from '../../../lib/store/layout.js'
import { transitionUpdate } from '../../../lib/store/transition-writes.js'
import { DROP } from '../../../lib/store/transitions.js'
import { systemClock } from '../../../lib/util/clock.js'
import { errorLine, isDenied } from '../errors.js'
import type { Operation } from '../operation.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { deleteNotices } from '../shared/aws/notices.js'
import { putDropRecord } from '../shared/events/drop-records.js'
import { type ChosenDead, chooseDead } from '../shared/rows/dead-rows.js'
import type { SelectedRow } from '../shared/rows/row-summary.js'
import { explainDead } from '../shared/selection/explain-rows.js'
import type { DropOptions } from './command.js'

interface DropOutcome {
  readonly row: SelectedRow
  readonly outcome: 'dropped' | 'skipped' | 'failed'
  readonly why?: string
}

export interface Dropped {
  readonly outcomes: readonly DropOutcome[]
  /** Why some notices may be left. */
  readonly noticesError: string | null
}

/** Discards the outbox's dead letters, and then their notices. It stops at the first failure. */
export function dropRows(
  clients: AwsClients,
  outbox: OutboxResources,
  eventIds: readonly string[],
  options: DropOptions,
): Operation<ChosenDead, Dropped> {
  return {
    select: () => chooseDead(clients, outbox, eventIds, options),
    explain: (chosen) => explainDead(clients, outbox, options, chosen),
    apply: async ({ rows }, { isInterrupted, progress }) => {
      const droppedBy = await clients.caller()
      const outcomes: DropOutcome[] = []
      for (const row of rows) {
        if (isInterrupted() || outcomes.at(-1)?.outcome === 'failed') break
        outcomes.push(await dropRow(clients, outbox, row, droppedBy, options))
        progress(() => `${outcomes.length} of ${rows.length}`)
      }
      const dropped = outcomes.filter(({ outcome }) => outcome === 'dropped').map(({ row }) => row)
      return { outcomes, noticesError: await removeNotices(clients, outbox, dropped, options) }
    },
  }
}

/** Writes the record and deletes the row in one transaction, so there is never one without the other. */
async function dropRow(
  { documents }: AwsClients,
  outbox: OutboxResources,
  row: SelectedRow,
  droppedBy: string,
  options: DropOptions,
): Promise<DropOutcome> {
  const { key, identity, shard, diedAt, type, errorCode } = row
  if (diedAt === undefined)
    return { row, outcome: 'skipped', why: 'its row was edited, and has no `obDiedAt`' }
  if (shard === undefined || ownerOf(shard) !== OWNER.operator)
    return {
      row,
      outcome: 'skipped',
      why: 'its notice has not been sent yet: try again after the next sweep',
    }
  const { UpdateExpression: _, ...conditional } = transitionUpdate(
    DROP,
    key,
    { diedAt, seenShard: shard },
    outbox,
  )
  const record = putDropRecord(outbox, {
    droppedAt: new Date(systemClock.now()).toISOString(),
    droppedBy,
    consumer: null,
    messageId: null,
    ...identity,
    eventType: type ?? null,
    reason: errorCode ?? null,
  })
  try {
    await documents.send(
      new TransactWriteCommand({ TransactItems: [{ Put: record }, { Delete: conditional }] }),
    )
    return { row, outcome: 'dropped' }
  } catch (error) {
    const reasons = error instanceof TransactionCanceledException ? error.CancellationReasons : undefined
    if (reasons?.some(({ Code }) => Code === 'ConditionalCheckFailed'))
      return { row, outcome: 'skipped', why: 'its row has changed: see `outbox show`' }
    const grant = isDenied(error) ? ', with `outbox.grantDrop(role)`' : ''
    return { row, outcome: 'failed', why: `${errorLine(error, options)}${grant}` }
  }
}

/** A notice without its row is an orphan, and holds the payload. @returns why some may be left */
async function removeNotices(
  clients: AwsClients,
  outbox: OutboxResources,
  rows: readonly SelectedRow[],
  options: DropOptions,
): Promise<string | null> {
  const { deadLetterQueueUrl } = outbox
  if (rows.length === 0) return null
  if (deadLetterQueueUrl === undefined) return 'The dead-letter queue is not known'
  try {
    const { deleted, isComplete } = await deleteNotices(
      clients,
      { ...outbox, deadLetterQueueUrl },
      rows,
      systemClock,
    )
    return isComplete || deleted >= rows.length ? null : 'The dead-letter queue was not read completely'
  } catch (error) {
    return errorLine(error, options)
  }
}
