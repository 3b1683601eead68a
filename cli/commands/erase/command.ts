import { Command } from 'commander'
import { systemClock } from '../../../lib/util/clock.js'
import { type AggregateName, aggregateArgument } from '../arguments.js'
import { runChange } from '../frame.js'
import { withOperateOptions } from '../options.js'
import { EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import { timeArgument } from '../time-argument.js'
import type { EraseOptions } from './options.js'

/** `outbox erase`: removes aggregates' events from every place that lets us. */
export function eraseCommand(terminal: Terminal, ended: (code: ExitCode) => void): Command {
  const command = new Command('erase')
    .description(
      'Erases the events of one or more aggregates from the table, the dead letters and the archive, and says when the other copies expire. This cannot be undone.',
    )
    .argument(
      '<Type/id...>',
      'the aggregates, such as Customer/42 Order/7; write a slash in the type as %2F',
      (text: string, before: readonly AggregateName[] = []) => [...before, aggregateArgument(text)],
    )
    .option(
      '--undelivered',
      'also erase pending and scheduled events and dead letters, which then never arrive',
    )
    .option(
      '--archive-since <time>',
      'search the archive only from this time on: 2026-11-30T09:00Z, or an age such as 90d',
      timeArgument(systemClock.now),
    )
    .option('--dry-run', 'show what would be erased, and change nothing')
    .option('--yes', 'do not ask for confirmation')
  return withOperateOptions(command, 'insteadOfStack').action(
    async (given: readonly AggregateName[], options: EraseOptions) => {
      // Imported lazily, because loading the SDK's clients would slow down every other command.
      const { findOverlongName } = await import('./similar-names.js')
      const problem = findOverlongName(given) ?? usageError(options)
      if (problem !== undefined) command.error(`error: ${problem}`, { exitCode: EXIT_CODE.usage })
      const { withOutbox } = await import('../shared/with-outbox.js')
      const { erase } = await import('./erase.js')
      const { eraseInTable } = await import('./erase-in-table.js')
      const { createPrinter } = await import('./report.js')
      const { isSameAggregate } = await import('./whose-letters.js')
      const aggregates = given.filter(
        (name, at) => given.findIndex((one) => isSameAggregate(one, name)) === at,
      )
      // `withOutbox` must not resolve a name with several slashes. It picks the split that has rows, so a second run
      // could erase another aggregate.
      ended(
        await withOutbox(options, terminal, (clients, outbox) => {
          const context = { clients, outbox, options, clock: systemClock }
          const printer = createPrinter(context)
          return options.table === undefined
            ? runChange(erase(context, aggregates), printer, options, terminal)
            : runChange(eraseInTable(context, aggregates), printer, options, terminal)
        }),
      )
    },
  )
}

function usageError({ stack, table, local, archiveSince }: EraseOptions): string | undefined {
  if ((stack ?? table ?? local) === undefined)
    return "erase needs --stack, because only the stack knows all of the outbox's places. If the stack is gone, use --table"
  if (table !== undefined && archiveSince !== undefined)
    return '--archive-since needs --stack, because --table reaches no archive'
  return archiveSince !== undefined && Date.parse(archiveSince) > systemClock.now()
    ? '--archive-since is in the future, so nothing would be searched. Give a time before the first event'
    : undefined
}
