import { TransactionCanceledException } from '@aws-sdk/client-dynamodb'
import { TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { OWNER, ownerOf } from '../../../lib/store/layout.js'
import { transitionUpdate } from '../../../lib/store/transition-writes.js'
import { DROP } from '../../../lib/store/transitions.js'
import { systemClock } from '../../../lib/util/clock.js'
import { errorLine, isDenied } from '../errors.js'
import { interruptible } from '../interrupt.js'
import { chooseDead } from '../redrive/redrive.js'
import { missingLine } from '../redrive/report.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { deleteNotices } from '../shared/aws/notices.js'
import { consumerHints } from '../shared/consumers/consumer-hint.js'
import { putDropRecord } from '../shared/events/drop-records.js'
import { rowLines, type SelectedRow, shownRow } from '../shared/rows/row-summary.js'
import { confirmed, EXIT_CODE, type ExitCode, progress, type Terminal } from '../terminal.js'
import { jsonText, plural, printable } from '../text.js'
import type { DropOptions } from './command.js'

interface DropOutcome {
  readonly row: SelectedRow
  readonly outcome: 'dropped' | 'skipped' | 'failed'
  readonly why?: string
}

/** The number of rows shown before asking for confirmation. */
const SHOWN = 20

/** Discards the outbox's dead letters, and then their notices. @throws CliError, the SDK's error */
export async function dropRows(
  clients: AwsClients,
  outbox: OutboxResources,
  eventIds: readonly string[],
  options: DropOptions,
  terminal: Terminal,
): Promise<ExitCode> {
  const { rows, missing } = await chooseDead(clients, outbox, eventIds, options)
  if (options.json !== true && (rows.length === 0 || missing.length > 0))
    for (const hint of await consumerHints(clients, outbox)) terminal.error(hint)
  const print = (document: object, lines: readonly string[]): void => {
    if (options.json === true) terminal.out(jsonText({ outbox: outbox.name, missing, ...document }))
    else for (const line of [...missing.map(missingLine), ...lines]) terminal.out(printable(line))
  }
  if (options.dryRun === true) {
    const table = rows.length === 0 ? [] : rowLines(rows, systemClock.now())
    const summary = `Dry run: ${rows.length} would be dropped, ${missing.length} missing`
    print({ dryRun: true, events: rows.map(shownRow) }, [...table, summary])
    return missing.length > 0 ? EXIT_CODE.failed : EXIT_CODE.done
  }
  if (rows.length > 0) {
    for (const line of rowLines(rows.slice(0, SHOWN), systemClock.now())) terminal.error(line)
    if (rows.length > SHOWN) terminal.error(`and ${rows.length - SHOWN} more`)
    terminal.error('No consumer will get them. A consumer with `hold` will see a gap in their aggregates.')
    if (
      !(await confirmed(terminal, `Drop ${plural(rows.length, 'event')} of ${outbox.name} for good`, options))
    ) {
      terminal.error('Nothing was done.')
      return EXIT_CODE.failed
    }
  }
  const droppedBy = await clients.caller()
  const showProgress = progress(terminal, systemClock)
  const outcomes: DropOutcome[] = []
  await interruptible(async (isInterrupted) => {
    for (const row of rows) {
      if (isInterrupted() || outcomes.at(-1)?.outcome === 'failed') break
      outcomes.push(await dropRow(clients, outbox, row, droppedBy, options))
      showProgress(() => `${outcomes.length} of ${rows.length}`)
    }
  })
  const withOutcome = (wanted: DropOutcome['outcome']): SelectedRow[] =>
    outcomes.filter(({ outcome }) => outcome === wanted).map(({ row }) => row)
  const dropped = withOutcome('dropped')
  const skipped = withOutcome('skipped').length
  const failed = withOutcome('failed').length
  const left = rows.length - outcomes.length
  const noticesError = await removeNotices(clients, outbox, dropped, options)
  const events = outcomes.map(({ row, outcome, why = null }) => ({ ...row.identity, outcome, why }))
  print({ dropped: dropped.length, skipped, failed, left, noticesError, events }, [
    ...events.flatMap(({ outcome, eventId, why }) => (why === null ? [] : `${outcome}  ${eventId}  ${why}`)),
    `${dropped.length} dropped, ${skipped} skipped, ${failed} failed, ${missing.length} missing${left > 0 ? `, ${left} left: run it again` : ''}`,
  ])
  if (noticesError !== null)
    terminal.error(
      printable(`Their notices may be left. Delete them with \`outbox orphans drop\`. ${noticesError}`),
    )
  return dropped.length === rows.length && missing.length === 0 && noticesError === null
    ? EXIT_CODE.done
    : EXIT_CODE.failed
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
