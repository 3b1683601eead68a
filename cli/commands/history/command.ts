import { Command } from 'commander'
import { systemClock } from '../../../lib/util/clock.js'
import { type AggregateName, aggregateArgument, countArgument } from '../arguments.js'
import { refuseEmptyRange, withRangeOptions } from '../filter-options.js'
import { runQuery } from '../frame.js'
import { withMaxRead, withOperateOptions } from '../options.js'
import type { AggregateSearch } from '../shared/events/find-events.js'
import type { ExitCode, Terminal } from '../terminal.js'

export const DEFAULT_LIMIT = 100
const MAX_LIMIT = 10_000

/** `outbox history`: says what happened to an aggregate's events, up to each consumer. */
export function historyCommand(terminal: Terminal, ended: (code: ExitCode) => void): Command {
  const command = new Command('history')
    .description(
      "Lists an aggregate's events, and what each consumer did with them. Never shows a payload. Changes nothing. " +
        "Shows only this outbox's events. For events that another service sent in response, run it with that service's --stack.",
    )
    .argument('<Type/id>', 'the aggregate, such as Order/42', aggregateArgument)
    .option(
      '--limit <number>',
      'only this many of the newest events',
      countArgument(MAX_LIMIT),
      DEFAULT_LIMIT,
    )
  return withOperateOptions(withMaxRead(withRangeOptions(command, systemClock)), 'insteadOfStack').action(
    async (aggregate: AggregateName, options: Omit<AggregateSearch, 'aggregate'>) => {
      refuseEmptyRange(command, options)
      // Imported lazily, because loading the SDK's clients would slow down every other command.
      const { withOutbox } = await import('../shared/with-outbox.js')
      const { readHistory } = await import('./read-history.js')
      const { historyReport } = await import('./report.js')
      ended(
        await withOutbox({ ...options, aggregate }, terminal, (clients, outbox, resolved) =>
          runQuery(
            { select: () => readHistory(clients, outbox, resolved, systemClock.now()) },
            (history) => historyReport(history, (options.since ?? options.until) !== undefined),
            options,
            terminal,
          ),
        ),
      )
    },
  )
}
