import type { Printer, Report } from '../operation.js'
import { inlineCommand } from '../printed-command.js'
import { jsonText, plural, printable, printableLines, textTable } from '../text.js'
import type { FoundOrphans, Orphan } from './find-orphans.js'
import { type ChosenOrphans, type OrphanResult, whyPartlyRead } from './orphans.js'

export function listReport(outbox: string, found: FoundOrphans): Report {
  const { orphans, isComplete } = found
  const gap = whyPartlyRead(found)
  return {
    json: { outbox, events: orphans.map(summary), complete: isComplete },
    lines: orphans.length === 0 ? ['No orphaned notices.'] : table(orphans),
    warnings: gap === undefined ? [] : [gap],
  }
}

/** Only the detail goes to stdout, so that it can be saved, corrected and passed to `send --detail`. */
export function showReports(orphans: readonly Orphan[]): Report[] {
  return orphans.map((orphan) => {
    const detail = orphan.event?.detail ?? null
    return {
      json: { ...summary(orphan), detail },
      lines: [typeof detail === 'string' ? printableLines(detail) : jsonText(detail)],
      hints: table([orphan]),
    }
  })
}

export function orphansPrinter(
  outbox: string,
  verb: 'sent' | 'dropped',
): Printer<ChosenOrphans, OrphanResult> {
  return {
    intro: ({ orphans }) => table(orphans),
    dryRun: ({ orphans }) => ({
      json: { outbox, dryRun: true, events: orphans.map(summary) },
      lines: ['Dry run: nothing was changed'],
    }),
    preview: ({ orphans }) => ({
      question:
        verb === 'sent'
          ? `Send ${plural(orphans.length, 'event')} that may have been delivered before`
          : `Permanently delete what may be the last copy of ${plural(orphans.length, 'event')}`,
    }),
    result: ({ done, failed, noticesError }) => {
      const warnings =
        noticesError === null
          ? []
          : [
              `Not all notices were deleted. Remove the rest with ${inlineCommand('orphans drop <eventId>')}: ${noticesError}`,
            ]
      return {
        json: { outbox, [verb]: done.map(({ identity }) => identity.eventId), failed, noticesError },
        lines: [
          ...failed.map(({ eventId, errorCode }) => printable(`failed  ${eventId}  ${errorCode}`)),
          `${done.length} ${verb}, ${failed.length} failed`,
        ],
        warnings,
        isFailed: failed.length > 0 || noticesError !== null,
      }
    },
  }
}

function summary({ identity, diedAt, event }: Orphan): Record<string, string | null> {
  return {
    ...identity,
    source: event?.source ?? null,
    type: event?.type ?? null,
    diedAt: timeOf(diedAt),
    errorCode: event?.errorCode ?? null,
  }
}

function table(orphans: readonly Orphan[]): string[] {
  return textTable(
    ['EVENT', 'SOURCE', 'TYPE', 'AGGREGATE', 'DIED', 'ERROR'],
    orphans.map(({ identity: { eventId, aggregateType, aggregateId }, diedAt, event }) => [
      eventId,
      event?.source ?? '-',
      event?.type ?? '-',
      `${aggregateType}/${aggregateId}`,
      timeOf(diedAt),
      event?.errorCode ?? '-',
    ]),
  )
}

function timeOf(diedAt: string): string {
  return diedAt.slice(0, diedAt.indexOf('#'))
}
