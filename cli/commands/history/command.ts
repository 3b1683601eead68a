import { Command } from 'commander'
import { systemClock } from '../../../lib/util/clock.js'
import { type AggregateName, aggregateArgument, countArgument } from '../arguments.js'
import { refuseEmptyRange, withRangeOptions } from '../filter-options.js'
import { type OperateOptions, withOperateOptions } from '../options.js'
import { EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import { DEFAULT_LIMIT } from './history.js'

export interface HistoryOptions extends OperateOptions {
  readonly aggregate: AggregateName
  /** ISO 8601, UTC, milliseconds. */
  readonly since?: string
  readonly until?: string
  readonly limit: number
}

const MAX_LIMIT = 10_000

/** `outbox history`: says what happened to an aggregate's events, up to each consumer. */
export function historyCommand(terminal: Terminal, ended: (code: ExitCode) => void): Command {
  const command = new Command('history')
    .description(
      "Lists an aggregate's events, and what each consumer did with them. Never shows a payload. Changes nothing.",
    )
    .argument('<Type/id>', 'the aggregate, such as Order/42', aggregateArgument)
    .option(
      '--limit <number>',
      'only this many of the newest events',
      countArgument(MAX_LIMIT),
      DEFAULT_LIMIT,
    )
  return withOperateOptions(withRangeOptions(command, systemClock)).action(
    async (aggregate: AggregateName, options: Omit<HistoryOptions, 'aggregate'>) => {
      refuseEmptyRange(command, options)
      // Imported lazily, because loading the SDK's clients would slow down every other command.
      const { withOutbox } = await import('../shared/aws/with-outbox.js')
      const { readHistory } = await import('./read-history.js')
      const { printHistory } = await import('./report.js')
      ended(
        await withOutbox({ ...options, aggregate }, terminal, async (clients, outbox, resolved) => {
          printHistory(await readHistory(clients, outbox, resolved, systemClock.now()), resolved, terminal)
          return EXIT_CODE.done
        }),
      )
    },
  )
}
