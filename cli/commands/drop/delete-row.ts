import { TransactionCanceledException } from '@aws-sdk/client-dynamodb'
import { TransactWriteCommand, type UpdateCommandInput } from '@aws-sdk/lib-dynamodb'
import { systemClock } from '../../../lib/util/clock.js'
import { denialAdvice, errorLine, isDenied } from '../errors.js'
import type { Feedback } from '../operation.js'
import type { OperateOptions } from '../options.js'
import { inlineCommand } from '../printed-command.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { putDropRecord } from '../shared/events/drop-records.js'
import type { SelectedRow } from '../shared/rows/row-summary.js'

export interface DropOutcome {
  readonly row: SelectedRow
  readonly outcome: 'dropped' | 'skipped' | 'failed'
  readonly why?: string
}

export interface Dropped {
  /** The ordered consumers, which may now wait for a dropped event. */
  readonly waiting?: readonly string[]
  readonly outcomes: readonly DropOutcome[]
  /** Why some notices may be left. */
  readonly noticesError: string | null
}

/** Drops one row after the other, and stops at the first failure. @throws the SDK's error if the caller is unknown */
export async function dropEach(
  clients: AwsClients,
  rows: readonly SelectedRow[],
  drop: (row: SelectedRow, droppedBy: string) => Promise<DropOutcome>,
  { isInterrupted, progress }: Feedback,
): Promise<DropOutcome[]> {
  const droppedBy = await clients.caller()
  const outcomes: DropOutcome[] = []
  for (const row of rows) {
    if (isInterrupted() || outcomes.at(-1)?.outcome === 'failed') break
    outcomes.push(await drop(row, droppedBy))
    progress(() => `${outcomes.length} of ${rows.length}`)
  }
  return outcomes
}

interface Deletion {
  /** The transition's key and condition. */
  readonly write: UpdateCommandInput
  readonly droppedBy: string
  readonly reason: string | null
}

/** Writes the record and deletes the row in one transaction, so there is never one without the other. */
export async function deleteRow(
  { documents }: AwsClients,
  outbox: OutboxResources,
  row: SelectedRow,
  { write, droppedBy, reason }: Deletion,
  options: OperateOptions,
): Promise<DropOutcome> {
  const { UpdateExpression: _, ...conditional } = write
  const record = putDropRecord(outbox, {
    droppedAt: new Date(systemClock.now()).toISOString(),
    droppedBy,
    consumer: null,
    messageId: null,
    ...row.identity,
    eventType: row.type ?? null,
    reason,
  })
  try {
    await documents.send(
      new TransactWriteCommand({ TransactItems: [{ Put: record }, { Delete: conditional }] }),
    )
    return { row, outcome: 'dropped' }
  } catch (error) {
    const reasons = error instanceof TransactionCanceledException ? error.CancellationReasons : undefined
    if (reasons?.some(({ Code }) => Code === 'ConditionalCheckFailed'))
      return { row, outcome: 'skipped', why: `its row has changed: see ${inlineCommand('show <eventId>')}` }
    const grant = isDenied(error) && !denialAdvice(String(error)) ? ', with `outbox.grantDrop(role)`' : ''
    return { row, outcome: 'failed', why: `${errorLine(error, options)}${grant}` }
  }
}
