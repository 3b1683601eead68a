import type { Printer, Report } from '../operation.js'
import { versionText } from '../shared/events/places.js'
import { printable } from '../text.js'
import { fact } from './plan.js'
import type { Move } from './skip.js'

export const SKIP_PRINTER: Printer<Move, void> = {
  intro: ({ passed }) =>
    passed.map((event) => {
      const outlook = event.state === 'dropped' ? '' : '. If it reaches the handler later, it is `old`'
      return `Version ${fact(event)}${outlook}: ${event.eventId}`
    }),
  dryRun: (move) => {
    const would = move.isBack ? 'Would move back' : `Would skip ${move.skipped.join(', ')}`
    return report(move, true, `${would}, and continue with ${target(move)}.`)
  },
  preview: (move) => ({
    question: move.isBack ? `Move back to ${target(move)}` : `Skip ${move.skipped.join(', ')}`,
  }),
  result: (_, move) =>
    report(
      move,
      false,
      move.isBack
        ? `Moved back. ${move.consumer.name} continues with ${target(move)}. Redrive any new events that are dead letters.`
        : `Skipped ${move.skipped.join(', ')}. Held events continue at their next check. Redrive any that are dead letters.`,
    ),
}

function target({ to }: Move): string {
  return `version ${versionText(to)}`
}

function report(move: Move, dryRun: boolean, summary: string): Report {
  const { consumer, aggregate, from = null, to, isBack, skipped } = move
  const passed = move.passed.map(({ eventId, position: { version, index }, note }) => ({
    eventId,
    version,
    index,
    note,
  }))
  return {
    json: { consumer: consumer.name, ...aggregate, from, to, isBack, skipped, passed, dryRun },
    lines: [printable(summary)],
  }
}
