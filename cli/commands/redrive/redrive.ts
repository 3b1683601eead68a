import { redriveChange } from '../../../lib/dead-letter/redrive-change.js'
import { PublishPace } from '../../../lib/delivery/publish-pace.js'
import { applyChanges } from '../../../lib/store/apply-changes.js'
import { DEAD_OWNERS } from '../../../lib/store/layout.js'
import { type ChangeResult, OutboxStore, type RowChange } from '../../../lib/store/outbox-store.js'
import { OwnerIndex } from '../../../lib/store/owner-index.js'
import { keyText, type RowKey, regionIn, rowKey } from '../../../lib/store/row.js'
import { type Clock, systemClock } from '../../../lib/util/clock.js'
import { chunk } from '../../../lib/util/collections.js'
import { errorLine } from '../errors.js'
import { interruptible } from '../interrupt.js'
import { printNoMatch } from '../list/list.js'
import type { Browsed } from '../shared/aws/browse-queue.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { deleteNotices } from '../shared/aws/notices.js'
import { queueDepth } from '../shared/aws/queues.js'
import { consumerHints } from '../shared/consumers/consumer-hint.js'
import { findEntries, readRows } from '../shared/rows/read-rows.js'
import { rowLines, type SelectedRow, selectedRow, shownRow } from '../shared/rows/row-summary.js'
import { selectRows } from '../shared/rows/select-rows.js'
import { meantIds, possibleIds } from '../shared/selection/event-ids.js'
import { filterHints, isFiltered, unmatchedHints } from '../shared/selection/no-match.js'
import { confirmed, EXIT_CODE, type ExitCode, progress, type Terminal } from '../terminal.js'
import { jsonText, plural, printable } from '../text.js'
import type { DeadSelection, RedriveOptions } from './command.js'
import { missingLine, oldEventsLine, redriveLines, redriveReport } from './report.js'

/** The number of rows shown before asking for confirmation. */
const SHOWN = 20

/**
 * Selects and shows the dead letters, asks for confirmation, redrives them, deletes their notices and reports.
 *
 * @throws CliError, the SDK's error
 */
export async function runRedrive(
  clients: AwsClients,
  outbox: OutboxResources,
  eventIds: readonly string[],
  options: RedriveOptions,
  terminal: Terminal,
): Promise<ExitCode> {
  const clock = systemClock
  const chosen = await chooseDead(clients, outbox, eventIds, options)
  const { rows, missing } = chosen
  if (rows.length === 0 && isFiltered(options) && options.json !== true) {
    // On stderr, like the list of events that it replaces.
    const notes = { ...terminal, out: terminal.error }
    if (eventIds.length === 0) await printNoMatch(clients, outbox, { ...options, status: 'dead' }, notes)
    else for (const hint of filterHints(options)) terminal.error(hint)
  }
  if (options.json !== true) for (const hint of unmatchedHints(options, rows)) terminal.error(hint)
  if (options.json !== true && (rows.length === 0 || missing.length > 0))
    for (const hint of await consumerHints(clients, outbox)) terminal.error(hint)
  const warning = oldEventsLine(rows, clock.now())
  if (options.dryRun === true) {
    printDryRun(outbox, chosen, options, terminal)
    if (warning !== undefined) terminal.error(warning)
    return missing.length > 0 ? EXIT_CODE.failed : EXIT_CODE.done
  }
  let outcomes: readonly RedriveOutcome[] = []
  let notices: Browsed | string | undefined =
    outbox.deadLetterQueueUrl === undefined ? undefined : { deleted: 0, isComplete: true }
  if (rows.length > 0) {
    for (const line of rowLines(rows.slice(0, SHOWN), clock.now())) terminal.error(line)
    if (rows.length > SHOWN) terminal.error(`and ${rows.length - SHOWN} more`)
    if (warning !== undefined) terminal.error(warning)
    const what = `Redrive ${plural(rows.length, 'event')} of ${outbox.name}`
    if (!(await confirmed(terminal, what, options))) {
      terminal.error('Nothing was done.')
      return EXIT_CODE.failed
    }
    const by = await clients.caller()
    const showProgress = progress(terminal, clock)
    outcomes = await interruptible((isInterrupted) =>
      redriveRows(rows, {
        store: new OutboxStore(clients.documents, outbox),
        clock,
        random: Math.random,
        rate: options.rate,
        by,
        isInterrupted,
        onBatch: (done) => showProgress(() => `${done} of ${rows.length}`),
      }),
    )
    notices = await deleteRedrivenNotices(clients, outbox, outcomes, terminal).catch((error: unknown) =>
      errorLine(error, options),
    )
  }
  const report = redriveReport({ outbox: outbox.name, chosen: rows.length, missing, outcomes, notices })
  if (options.json === true) terminal.out(jsonText(report))
  else for (const line of redriveLines(report)) terminal.out(line)
  if (report.noticesError !== null)
    terminal.error(
      printable(
        'The events above were redriven. Their notices could not be deleted from the dead-letter queue, ' +
          `which is harmless: ${report.noticesError}`,
      ),
    )
  if (report.lost > 0 || (options.all === true && rows.length === 0 && (await hasNotices(clients, outbox))))
    terminal.error(
      'A dead letter whose row was deleted cannot be redriven. Look for those with `outbox orphans list`.',
    )
  // An event named by ID must be redriven. With a filter, it is fine if someone else got to some rows first.
  const isLost = eventIds.length > 0 && report.lost > 0
  const isDone =
    report.failed === 0 &&
    missing.length === 0 &&
    report.left === 0 &&
    report.noticesError === null &&
    !isLost
  return isDone ? EXIT_CODE.done : EXIT_CODE.failed
}

/** The result is only used for a hint, so a queue that cannot be read is not an error. */
async function hasNotices(clients: AwsClients, { deadLetterQueueUrl }: OutboxResources): Promise<boolean> {
  const depth = await queueDepth(clients, Promise.resolve(deadLetterQueueUrl)).catch(() => null)
  return depth !== null && depth > 0
}

function printDryRun(
  outbox: OutboxResources,
  { rows, missing }: ChosenDead,
  { json }: RedriveOptions,
  terminal: Terminal,
): void {
  if (json === true) {
    terminal.out(jsonText({ outbox: outbox.name, dryRun: true, missing, events: rows.map(shownRow) }))
    return
  }
  if (rows.length > 0) for (const line of rowLines(rows, systemClock.now())) terminal.out(line)
  for (const eventId of missing) terminal.out(missingLine(eventId))
  terminal.out(`Dry run: ${rows.length} would be redriven, ${missing.length} missing`)
}

/** Deletes only the notices of redriven rows. Any other notice may be the last copy of its event. */
async function deleteRedrivenNotices(
  clients: AwsClients,
  outbox: OutboxResources,
  outcomes: readonly RedriveOutcome[],
  terminal: Terminal,
): Promise<Browsed | undefined> {
  const { deadLetterQueueUrl } = outbox
  if (deadLetterQueueUrl === undefined) return undefined
  const redriven = outcomes.filter(({ outcome }) => outcome === 'redriven').map(({ row }) => row)
  if (redriven.length === 0) return { deleted: 0, isComplete: true }
  const notices = await deleteNotices(clients, { ...outbox, deadLetterQueueUrl }, redriven, systemClock)
  if (!notices.isComplete && notices.deleted < redriven.length)
    terminal.error(
      'The dead-letter queue was not read completely, so notices of redriven events may stay in it',
    )
  return notices
}

interface ChosenDead {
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
  const store = new OutboxStore(clients.documents, outbox)
  if (eventIds.length > 0) {
    const ids = possibleIds(eventIds)
    const keys =
      aggregate === undefined
        ? [...(await findEntries(clients, outbox, ids, DEAD_OWNERS)).keys.values()]
        : ids.map((eventId) => rowKey({ ...aggregate, eventId }, outbox.keys))
    return named(store, eventIds, keys)
  }
  const rows: SelectedRow[] = []
  const selected = selectRows(
    { owners: DEAD_OWNERS, type, aggregate, error },
    {
      index: new OwnerIndex(clients.documents, outbox),
      store,
      region: await clients.region(),
      maxLookedAt: Number.POSITIVE_INFINITY,
      // Never called here, because there is no limit and only retrying rows can otherwise be cut short.
      onCut: () => undefined,
    },
  )
  for await (const row of selected) rows.push(row)
  return { rows, missing: [] }
}

async function named(
  store: OutboxStore,
  typed: readonly string[],
  keys: readonly RowKey[],
): Promise<ChosenDead> {
  const items = await readRows(store, keys)
  const found = keys.flatMap((key) => {
    const item = items.get(keyText(key))
    return (item && selectedRow(key, item)) ?? []
  })
  const existing = new Set(found.map(({ identity }) => identity.eventId))
  const meant = new Set(meantIds(typed, (id) => existing.has(id)))
  const rows = found.filter(({ status, identity }) => status === 'DEAD' && meant.has(identity.eventId))
  const dead = new Set(rows.map(({ identity }) => identity.eventId))
  return { rows, missing: [...meant].filter((id) => !dead.has(id)) }
}

/** The number of rows written between checks for an interruption. */
const MAX_BATCH = 25

/** How long a batch's writes are retried. Milliseconds. */
const RETRY_BUDGET = 10_000

/**
 * `lost` means that nothing was written, because the row has changed state or been deleted. The name `lost` stays
 * because it appears in the `--json` output.
 */
export interface RedriveOutcome {
  readonly row: SelectedRow
  readonly outcome: 'redriven' | 'lost' | 'failed'
  readonly errorCode?: string
}

interface RedriveRowsOptions {
  readonly store: OutboxStore
  readonly clock: Clock
  readonly random: () => number
  /** Events per second. */
  readonly rate: number
  /** Recorded as the person who redrove the row. */
  readonly by: string
  readonly isInterrupted: () => boolean
  /** Called after each batch. */
  readonly onBatch: (done: number) => void
}

/**
 * Hands dead rows back to the sweeper at the given rate, due immediately. Each write is conditional on the death that
 * we read, so a row that was redriven or died again since then stays unchanged. If interrupted, it finishes the current
 * batch.
 *
 * @returns the outcome of each row that was tried
 */
export async function redriveRows(
  rows: readonly SelectedRow[],
  options: RedriveRowsOptions,
): Promise<RedriveOutcome[]> {
  const { clock, rate, isInterrupted, onBatch } = options
  const pace = new PublishPace(clock, rate)
  const outcomes: RedriveOutcome[] = []
  for (const batch of chunk(rows, Math.min(MAX_BATCH, rate))) {
    if (isInterrupted()) break
    await pace.turn(batch.length, Number.POSITIVE_INFINITY)
    if (isInterrupted()) break
    outcomes.push(...(await redriveBatch(batch, options)))
    onBatch(outcomes.length)
  }
  return outcomes
}

async function redriveBatch(
  rows: readonly SelectedRow[],
  { store, clock, random, by }: RedriveRowsOptions,
): Promise<RedriveOutcome[]> {
  const now = clock.now()
  const changes = rows.map((row) => changeOf(row, now, by))
  const written = changes.flatMap((change) => change ?? [])
  const until = now + RETRY_BUDGET
  const results = await applyChanges(written, { store, clock, random, until })
  return rows.map((row, place) => {
    const change = changes[place]
    const result = change === undefined ? undefined : results[written.indexOf(change)]
    return outcomeOf(row, result)
  })
}

/** Undefined if the row was edited and no longer identifies a death. */
function changeOf(
  { key, identity, shard = '', diedAt }: SelectedRow,
  now: number,
  by: string,
): RowChange | undefined {
  if (diedAt === undefined || regionIn(shard) === undefined) return undefined
  return redriveChange({ key, identity, shard, diedAt }, now, by)
}

function outcomeOf(row: SelectedRow, result: ChangeResult | undefined): RedriveOutcome {
  if (result === undefined) return { row, outcome: 'failed', errorCode: 'EditedRow' }
  if (result.kind === 'done') return { row, outcome: 'redriven' }
  if (result.kind === 'condition-failed') return { row, outcome: 'lost' }
  return { row, outcome: 'failed', errorCode: result.errorCode }
}
