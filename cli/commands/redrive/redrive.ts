import { redriveChange } from '../../../lib/dead-letter/redrive-change.js'
import { PublishPace } from '../../../lib/delivery/publish-pace.js'
import { applyChanges } from '../../../lib/store/apply-changes.js'
import { type ChangeResult, OutboxStore, type RowChange } from '../../../lib/store/outbox-store.js'
import { regionIn } from '../../../lib/store/row.js'
import { type Clock, systemClock } from '../../../lib/util/clock.js'
import { chunk } from '../../../lib/util/collections.js'
import { ignoreDenials } from '../denied-reads.js'
import { errorLine } from '../errors.js'
import type { Operation } from '../operation.js'
import type { Browsed } from '../shared/aws/browse-queue.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { queueDepth } from '../shared/aws/queues.js'
import { type ChosenDead, chooseDead } from '../shared/rows/dead-rows.js'
import { deleteNotices } from '../shared/rows/notices.js'
import type { SelectedRow } from '../shared/rows/row-summary.js'
import { explainDead } from '../shared/selection/explain-rows.js'
import type { RedriveOptions } from './options.js'

export interface Redriven {
  readonly outcomes: readonly RedriveOutcome[]
  /** The result of deleting the notices, or why that failed. */
  readonly notices: Browsed | string
  /** Whether a dead letter's row may have been deleted. */
  readonly mayHaveOrphans: boolean
}

/** Hands the outbox's dead letters back to the sweeper, and deletes their notices. */
export function redrive(
  clients: AwsClients,
  outbox: OutboxResources,
  eventIds: readonly string[],
  options: RedriveOptions,
): Operation<ChosenDead, Redriven> {
  return {
    select: () => chooseDead(clients, outbox, eventIds, options),
    explain: (chosen) => explainDead(clients, outbox, options, chosen),
    apply: async ({ rows }, { isInterrupted, progress }) => {
      const outcomes =
        rows.length === 0
          ? []
          : await redriveRows(rows, {
              store: new OutboxStore(clients.documents, outbox),
              clock: systemClock,
              random: Math.random,
              rate: options.rate,
              by: await clients.caller(),
              isInterrupted,
              onBatch: (done) => progress(() => `${done} of ${rows.length}`),
            })
      const notices = await deleteRedrivenNotices(clients, outbox, outcomes).catch((error: unknown) =>
        errorLine(error, options),
      )
      const mayHaveOrphans =
        outcomes.some(({ outcome }) => outcome === 'lost') ||
        (options.all === true && rows.length === 0 && (await hasNotices(clients, outbox)))
      return { outcomes, notices, mayHaveOrphans }
    },
  }
}

/** The result is only used for a hint, so a queue that cannot be read is not an error. */
async function hasNotices(clients: AwsClients, { deadLetterQueueUrl }: OutboxResources): Promise<boolean> {
  const depth = await ignoreDenials(() => queueDepth(clients, Promise.resolve(deadLetterQueueUrl))).catch(
    () => undefined,
  )
  return Boolean(depth)
}

/** Deletes only the notices of redriven rows. Any other notice may be the last copy of its event. */
async function deleteRedrivenNotices(
  clients: AwsClients,
  outbox: OutboxResources,
  outcomes: readonly RedriveOutcome[],
): Promise<Browsed> {
  const redriven = outcomes.filter(({ outcome }) => outcome === 'redriven').map(({ row }) => row)
  if (redriven.length === 0) return { deleted: 0, isComplete: true, isCut: false }
  return deleteNotices(clients, outbox, redriven, { clock: systemClock })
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
