import { DEFAULT_INBOX_TTL_SECONDS } from '../../../lib/environment.js'
import type { Browsed } from '../shared/aws/browse-queue.js'
import type { SelectedRow } from '../shared/rows/row-summary.js'
import { plural, printable } from '../text.js'
import type { RedriveOutcome } from './redrive.js'

/** The `--json` output. */
export interface RedriveReport {
  readonly outbox: string
  readonly redriven: number
  /**
   * Rows that had already changed: someone else redrove them, or they were delivered after all, died again, or were
   * deleted. The text output says "skipped". The name `lost` stays because it appears in the `--json` output.
   */
  readonly lost: number
  readonly failed: number
  /** The requested IDs that are not dead letters. */
  readonly missing: readonly string[]
  /** Selected but not tried, because the run was interrupted. */
  readonly left: number
  /** Null if the dead-letter queue is unknown or `noticesError` is set. */
  readonly noticesDeleted: number | null
  /** Why some notices may not have been deleted. This is harmless, because their events were still redriven. */
  readonly noticesError: string | null
  readonly events: readonly {
    readonly eventId: string
    readonly aggregateType: string
    readonly aggregateId: string
    readonly outcome: RedriveOutcome['outcome']
    readonly errorCode?: string
  }[]
}

interface RedriveDone {
  readonly outbox: string
  readonly chosen: number
  readonly missing: readonly string[]
  readonly outcomes: readonly RedriveOutcome[]
  /**
   * The result of deleting the notices, or the error message if that failed. Undefined if the dead-letter queue is
   * unknown.
   */
  readonly notices: Browsed | string | undefined
}

export function redriveReport({ outbox, chosen, missing, outcomes, notices }: RedriveDone): RedriveReport {
  const count = (wanted: RedriveOutcome['outcome']): number =>
    outcomes.filter(({ outcome }) => outcome === wanted).length
  return {
    outbox,
    redriven: count('redriven'),
    lost: count('lost'),
    failed: count('failed'),
    missing,
    left: chosen - outcomes.length,
    noticesDeleted: typeof notices === 'object' ? notices.deleted : null,
    noticesError: typeof notices === 'string' ? notices : null,
    events: outcomes.map(({ row, outcome, errorCode }) => ({ ...row.identity, outcome, errorCode })),
  }
}

/** The text output. The reason for leftover notices is printed separately. */
export function redriveLines({
  redriven,
  lost,
  failed,
  missing,
  left,
  noticesDeleted,
  noticesError,
  events,
}: RedriveReport): string[] {
  const bad = events.filter(({ outcome }) => outcome !== 'redriven')
  return [
    ...bad.map(({ eventId, aggregateType, aggregateId, outcome, errorCode }) =>
      printable(
        `${outcome === 'lost' ? 'skipped' : outcome}  ${eventId}  ${aggregateType}/${aggregateId}  ${errorCode ?? ''}`.trimEnd(),
      ),
    ),
    ...missing.map(missingLine),
    `${redriven} redriven, ${lost} skipped, ${failed} failed, ${missing.length} missing${left > 0 ? `, ${left} left: run it again` : ''}`,
    ...(noticesError === null ? [noticesLine(noticesDeleted)] : []),
  ]
}

/** The output line for a requested ID that has no dead row. */
export function missingLine(eventId: string): string {
  return printable(
    `missing  ${eventId}  has no dead row: see \`outbox show\`, or \`outbox orphans list\` if the row was deleted`,
  )
}

function noticesLine(deleted: number | null): string {
  return deleted === null
    ? 'The dead-letter queue is not known: its notices stay, and are harmless'
    : `${plural(deleted, 'notice')} deleted from the dead-letter queue`
}

const DAY = 24 * 60 * 60

/** A warning about events that are older than an inbox's default TTL. Undefined if there are none. */
export function oldEventsLine(rows: readonly SelectedRow[], now: number): string | undefined {
  const oldest = now - DEFAULT_INBOX_TTL_SECONDS * 1_000
  const old = rows.filter(({ writtenAt }) => writtenAt !== undefined && writtenAt < oldest).length
  return old === 0
    ? undefined
    : 'Warning: ' +
        `${old} of them ${old === 1 ? 'is' : 'are'} older than ${DEFAULT_INBOX_TTL_SECONDS / DAY} days, ` +
        "an inbox's default TTL. A consumer that has already handled one may apply it again."
}
