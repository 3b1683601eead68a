import { filterHints } from '../shared/selection/no-match.js'
import type { Terminal } from '../terminal.js'
import { jsonText, printable, textTable } from '../text.js'
import type { HistoryOptions } from './command.js'
import { type History, type HistoryEvent, noEventsText, STATE_TEXT, versionLabel } from './history.js'

export function printHistory(
  history: History,
  { json, aggregate }: HistoryOptions,
  terminal: Terminal,
): void {
  if (json === true) {
    terminal.out(jsonText(history))
    return
  }
  for (const [place, event] of history.events.entries()) {
    if (place > 0) terminal.out('')
    if (event.startsAgain) terminal.out('The versions start again here.')
    for (const line of eventLines(event)) terminal.out(line)
  }
  if (history.events.length === 0) {
    terminal.out(printable(noEventsText(history)))
    for (const hint of filterHints({ aggregate })) terminal.error(hint.replace('--aggregate ', ''))
  }
  const notes = [...history.skips, ...history.positions].map(({ note }) => printable(note))
  if (notes.length > 0) for (const line of ['', ...notes]) terminal.out(line)
  for (const gap of history.gaps) terminal.error(printable(gap))
}

function eventLines(event: HistoryEvent): string[] {
  const { eventId, type, occurredAt, correlationId, status, note, consumers } = event
  const correlation =
    correlationId === null || correlationId === eventId ? '' : `correlationId ${correlationId}`
  const heading = [occurredAt ?? '-', type ?? '-', versionLabel(event), eventId, correlation]
  const rows = textTable(
    ['the outbox', status, note ?? ''],
    consumers.map((consumer) => [consumer.name, STATE_TEXT[consumer.state], consumer.note]),
  )
  return [printable(heading.filter((part) => part !== '').join('  ')), ...rows.map((row) => `  ${row}`)]
}
