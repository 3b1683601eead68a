import { Command } from 'commander'
import { aggregateArgument } from '../arguments.js'
import { runQuery } from '../frame.js'
import { consumerUsageError, withConsumerOptions, withOperateOptions } from '../options.js'
import { EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import type { ShowOptions } from './options.js'

/** `outbox show`: shows everything about one event. */
export function showCommand(terminal: Terminal, ended: (code: ExitCode) => void): Command {
  const command = new Command('show')
    .description(
      "Shows an event's payload, its history, what happens next and where its notice is. " +
        "With --consumer, shows that consumer's dead letter and its payload. Changes nothing.",
    )
    .argument('<eventId>', 'UUIDv7')
    .option(
      '--aggregate <Type/id>',
      "the event's aggregate; required to find a published event",
      aggregateArgument,
    )
    .option(
      '--no-notice',
      "do not search the dead-letter queue (searching raises its messages' receive counts)",
    )
  return withOperateOptions(withConsumerOptions(command), 'insteadOfStack').action(
    async (eventId: string, options: ShowOptions) => {
      const message = consumerUsageError(options)
      if (message !== undefined) command.error(`error: ${message}`, { exitCode: EXIT_CODE.usage })
      // Imported lazily, because loading the SDK's clients would slow down every other command.
      const { eventReport, letterReport } = await import('./report.js')
      if (options.consumer !== undefined) {
        const { withLetters } = await import('../shared/consumers/with-letters.js')
        const { readLetter } = await import('./show-letter.js')
        return ended(
          await withLetters(options.consumer, options, terminal, (source) =>
            runQuery({ select: () => readLetter(source, eventId, options) }, letterReport, options, terminal),
          ),
        )
      }
      const { withOutbox } = await import('../shared/with-outbox.js')
      const { withTableTtl } = await import('../shared/aws/table-only.js')
      const { readEvent } = await import('./show.js')
      ended(
        await withOutbox(options, terminal, (clients, outbox, resolved) =>
          runQuery(
            {
              select: async () => readEvent(clients, await withTableTtl(clients, outbox), eventId, resolved),
            },
            eventReport,
            options,
            terminal,
          ),
        ),
      )
    },
  )
}
