import { systemClock } from '../../../lib/util/clock.js'
import type { Printer, Report } from '../operation.js'
import { inlineCommand } from '../printed-command.js'
import type { DropRecord, Records } from '../shared/events/drop-records.js'
import { type ChosenDead, missingLine, previewLines } from '../shared/rows/dead-rows.js'
import { rowLines, shownRow } from '../shared/rows/row-summary.js'
import { plural, printable, shellWord, textTable } from '../text.js'
import type { DropOutcome, Dropped } from './delete-row.js'
import type { ChosenScheduled } from './drop-scheduled.js'

export const DROP_PRINTER: Printer<ChosenDead, Dropped> = {
  dryRun: ({ outbox, rows, missing }) => ({
    json: { outbox, missing, dryRun: true, events: rows.map(shownRow) },
    lines: [
      ...missing.map(missingLine),
      ...(rows.length === 0 ? [] : rowLines(rows, systemClock.now())),
      `Dry run: ${rows.length} would be dropped, ${missing.length} missing`,
    ],
    isFailed: missing.length > 0,
  }),
  preview: ({ outbox, rows }) =>
    rows.length === 0
      ? undefined
      : {
          lines: [
            ...previewLines(rows, systemClock.now()),
            'No consumer will get them. An ordered consumer will see a gap in their aggregates.',
          ],
          question: `Drop ${plural(rows.length, 'event')} of ${outbox} for good`,
        },
  result: (dropped, chosen) => resultReport(dropped, chosen, missingLine),
}

export const SCHEDULED_PRINTER: Printer<ChosenScheduled, Dropped> = {
  dryRun: ({ outbox, rows, refused, missing }) => ({
    json: { outbox, missing, dryRun: true, events: rows.map(shownRow), refused: refused.map(shownOutcome) },
    lines: [
      ...missing.map(notScheduledLine),
      ...refused.flatMap(outcomeLine),
      ...(rows.length === 0 ? [] : rowLines(rows, systemClock.now())),
      `Dry run: ${rows.length} would be dropped, ${refused.length} skipped, ${missing.length} missing`,
    ],
    isFailed: refused.length + missing.length > 0,
  }),
  preview: ({ outbox, rows }) =>
    rows.length === 0
      ? undefined
      : {
          lines: [...previewLines(rows, systemClock.now()), 'No consumer will get them.'],
          question: `Drop ${plural(rows.length, 'scheduled event')} of ${outbox} for good`,
        },
  result: (dropped, { outbox, rows, refused, missing }) =>
    resultReport(
      { ...dropped, outcomes: [...refused, ...dropped.outcomes] },
      { outbox, missing, rows: [...refused.map(({ row }) => row), ...rows] },
      notScheduledLine,
    ),
}

function notScheduledLine(eventId: string): string {
  return printable(
    `missing  ${eventId}  was not found. It may already be sent or dropped: see ${inlineCommand('history <Type/id>')}. If that shows it as scheduled, name its aggregate with --aggregate`,
  )
}

function resultReport(
  { outcomes, noticesError, waiting = [] }: Dropped,
  { outbox, rows, missing }: Pick<ChosenDead, 'outbox' | 'rows' | 'missing'>,
  lineOfMissing: (eventId: string) => string,
): Report {
  const count = (wanted: string): number => outcomes.filter(({ outcome }) => outcome === wanted).length
  const [dropped, skipped, failed] = [count('dropped'), count('skipped'), count('failed')]
  const left = rows.length - outcomes.length
  return {
    json: {
      outbox,
      missing,
      dropped,
      skipped,
      failed,
      left,
      noticesError,
      events: outcomes.map(shownOutcome),
    },
    lines: [
      ...missing.map(lineOfMissing),
      ...outcomes.flatMap(outcomeLine),
      `${dropped} dropped, ${skipped} skipped, ${failed} failed, ${missing.length} missing${left > 0 ? `, ${left} left: run it again` : ''}`,
    ],
    hints: waiting.map((consumer) => skipLine(consumer, outcomes)),
    warnings:
      noticesError === null
        ? []
        : [
            `Their notices may be left. Delete them with ${inlineCommand('orphans drop <eventId...>')}. ${noticesError}`,
          ],
    isFailed: dropped < rows.length || missing.length > 0 || noticesError !== null,
  }
}

/** A row's summary has no version, so `history` has to show it. */
function skipLine(consumer: string, outcomes: readonly DropOutcome[]): string {
  const dropped = outcomes.filter(({ outcome }) => outcome === 'dropped').map(({ row }) => row.identity)
  const [only, other] = new Set(dropped.map((one) => `${one.aggregateType}/${one.aggregateId}`))
  const aggregate = only === undefined || other !== undefined ? '<Type/id>' : shellWord(only)
  return printable(
    `${consumer} waits for every version of its aggregates. If ${inlineCommand(`history ${aggregate}`)} shows a gap, run ` +
      `${inlineCommand(`skip ${aggregate} --consumer ${shellWord(consumer)} --to <next version>`)}`,
  )
}

function shownOutcome({ row, outcome, why }: DropOutcome): object {
  return { ...row.identity, outcome, why: why ?? null }
}

function outcomeLine({ row, outcome, why }: DropOutcome): string[] {
  return why === undefined ? [] : [printable(`${outcome}  ${row.identity.eventId}  ${why}`)]
}

export function dropHistoryReport(outbox: string, { drops }: Records): Report {
  const rows = drops.map((drop) => {
    const text = (field: keyof DropRecord): string => String(drop[field] ?? '-')
    const id = text(drop.eventId === null ? 'messageId' : 'eventId')
    return [text('droppedAt'), id, text('eventType'), text('consumer'), text('reason'), text('droppedBy')]
  })
  const header = ['DROPPED', 'EVENT', 'TYPE', 'CONSUMER', 'REASON', 'BY']
  return {
    json: { outbox, drops },
    lines: drops.length === 0 ? ['Nothing has been dropped'] : textTable(header, rows),
  }
}
