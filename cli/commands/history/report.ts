import type { Report } from '../operation.js'
import { aggregateHints } from '../shared/selection/no-match.js'
import { printable, textTable } from '../text.js'
import { type History, type HistoryEvent, noEventsText, stateText, versionLabel } from './history.js'

const NOTHING_IN_RANGE = 'Nothing was found in this range. To see all events, leave out --since and --until.'

/** @param hasRange whether `--since` or `--until` was given */
export function historyReport(history: History, hasRange: boolean): Report {
  const { events, skips, positions, gaps, hints = [] } = history
  const listed = events.flatMap((event, place) => [
    ...(place > 0 ? [''] : []),
    ...(event.startsAgain ? ['The versions start again here.'] : []),
    ...eventLines(event),
  ])
  const notes = [...skips, ...positions].map(({ note }) => printable(note))
  const typos = events.length === 0 ? aggregateHints(history) : []
  const range = events.length === 0 && hasRange ? [NOTHING_IN_RANGE] : []
  return {
    json: history,
    lines: [
      ...(events.length === 0 ? [printable(noEventsText(history))] : listed),
      ...(notes.length > 0 ? ['', ...notes] : []),
    ],
    hints: [...typos, ...gaps, ...hints, ...range],
  }
}

function eventLines(event: HistoryEvent): string[] {
  const { eventId, type, occurredAt, correlationId, status, note, consumers } = event
  const correlation =
    correlationId === null || correlationId === eventId ? '' : `correlationId ${correlationId}`
  const heading = [occurredAt ?? '-', type ?? '-', versionLabel(event), eventId, correlation]
  const rows = textTable(
    ['the outbox', status, note ?? ''],
    consumers.map((consumer) => [consumer.name, stateText(consumer), consumer.note]),
  )
  return [printable(heading.filter((part) => part !== '').join('  ')), ...rows.map((row) => `  ${row}`)]
}
