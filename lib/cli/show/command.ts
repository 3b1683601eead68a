import { Command } from 'commander'
import { type AggregateName, aggregateArgument } from '../arguments.js'
import { type OperateOptions, withOperateOptions } from '../options.js'
import type { ExitCode, Terminal } from '../terminal.js'

export interface ShowOptions extends OperateOptions {
  readonly aggregate?: AggregateName
  /** False with `--no-notice`, which skips the search of the dead-letter queue. */
  readonly notice: boolean
}

/** `outbox show`: shows everything about one event. */
export function showCommand(terminal: Terminal, ended: (code: ExitCode) => void): Command {
  const command = new Command('show')
    .description(
      "Shows an event's payload, its history, what happens next and where its notice is. Changes nothing.",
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
  return withOperateOptions(command).action(async (eventId: string, options: ShowOptions) => {
    // Imported lazily, because loading the SDK's clients would slow down every other command.
    const { withOutbox } = await import('../aws/with-outbox.js')
    const { runShow } = await import('./show.js')
    ended(
      await withOutbox(options, terminal, (clients, outbox, resolved) =>
        runShow(clients, outbox, eventId, resolved, terminal),
      ),
    )
  })
}
