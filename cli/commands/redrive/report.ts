import { DEFAULT_INBOX_TTL_SECONDS } from '../../../lib/environment.js'
import { systemClock } from '../../../lib/util/clock.js'
import type { Printer } from '../operation.js'
import { inlineCommand } from '../printed-command.js'
import { type ChosenDead, missingLine, previewLines } from '../shared/rows/dead-rows.js'
import { rowLines, type SelectedRow, shownRow } from '../shared/rows/row-summary.js'
import { plural, printable } from '../text.js'
import type { Redriven, RedriveOutcome } from './redrive.js'

/** The `--json` output. */
interface RedriveReport {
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
  /** Null if `noticesError` is set. */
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

export const REDRIVE_PRINTER: Printer<ChosenDead, Redriven> = {
  dryRun: ({ outbox, rows, missing }) => ({
    json: { outbox, dryRun: true, missing, events: rows.map(shownRow) },
    lines: [
      ...(rows.length === 0 ? [] : rowLines(rows, systemClock.now())),
      ...missing.map(missingLine),
      `Dry run: ${rows.length} would be redriven, ${missing.length} missing`,
    ],
    warnings: oldEventsWarnings(rows),
    isFailed: missing.length > 0,
  }),
  preview: ({ outbox, rows }) =>
    rows.length === 0
      ? undefined
      : {
          lines: [...previewLines(rows, systemClock.now()), ...oldEventsWarnings(rows)],
          question: `Redrive ${plural(rows.length, 'event')} of ${outbox}`,
        },
  result: (result, chosen) => {
    const report = redriveReport(result, chosen)
    const { failed, missing, left, lost, noticesError } = report
    // An event named by ID must be redriven. With a filter, it is fine if someone else got to some rows first.
    const isLost = chosen.isNamed && lost > 0
    return {
      json: report,
      lines: redriveLines(report),
      warnings: noticeWarnings(result, report),
      isFailed: failed + missing.length + left > 0 || noticesError !== null || isLost,
    }
  },
}

function noticeWarnings({ notices, mayHaveOrphans }: Redriven, { redriven }: RedriveReport): string[] {
  const warnings: string[] = []
  if (typeof notices === 'string')
    warnings.push(
      'The events above were redriven. Their notices could not be deleted from the dead-letter queue, ' +
        `which is harmless: ${notices}`,
    )
  else if (!notices.isComplete && notices.deleted < redriven)
    warnings.push(
      'The dead-letter queue was not read completely, so notices of redriven events may stay in it',
    )
  if (mayHaveOrphans)
    warnings.push(
      `A dead letter whose row was deleted cannot be redriven. Look for those with ${inlineCommand('orphans list')}.`,
    )
  return warnings
}

function oldEventsWarnings(rows: readonly SelectedRow[]): string[] {
  const line = oldEventsLine(rows, systemClock.now())
  return line === undefined ? [] : [line]
}

function redriveReport(
  { outcomes, notices }: Redriven,
  { outbox, rows, missing }: ChosenDead,
): RedriveReport {
  const count = (wanted: RedriveOutcome['outcome']): number =>
    outcomes.filter(({ outcome }) => outcome === wanted).length
  return {
    outbox,
    redriven: count('redriven'),
    lost: count('lost'),
    failed: count('failed'),
    missing,
    left: rows.length - outcomes.length,
    noticesDeleted: typeof notices === 'object' ? notices.deleted : null,
    noticesError: typeof notices === 'string' ? notices : null,
    events: outcomes.map(({ row, outcome, errorCode }) => ({ ...row.identity, outcome, errorCode })),
  }
}

/** The text output. The reason for leftover notices is printed separately. */
function redriveLines({
  redriven,
  lost,
  failed,
  missing,
  left,
  noticesDeleted,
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
    ...(noticesDeleted === null
      ? []
      : [`${plural(noticesDeleted, 'notice')} deleted from the dead-letter queue`]),
  ]
}

const DAY_SECONDS = 24 * 60 * 60

/** A warning about events that are older than an inbox's default TTL. Undefined if there are none. */
export function oldEventsLine(rows: readonly SelectedRow[], now: number): string | undefined {
  const oldest = now - DEFAULT_INBOX_TTL_SECONDS * 1_000
  const old = rows.filter(({ writtenAt }) => writtenAt !== undefined && writtenAt < oldest).length
  return old === 0
    ? undefined
    : 'Warning: ' +
        `${old} of them ${old === 1 ? 'is' : 'are'} older than ${DEFAULT_INBOX_TTL_SECONDS / DAY_SECONDS} days, ` +
        "an inbox's default TTL. A consumer that has already handled one may apply it again."
}
