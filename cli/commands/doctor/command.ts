import { Command } from 'commander'
import { type OperateOptions, withOperateOptions } from '../options.js'
import type { ExitCode, Terminal } from '../terminal.js'

/** `outbox doctor`: checks an outbox for problems. */
export function doctorCommand(terminal: Terminal, ended: (code: ExitCode) => void): Command {
  return withOperateOptions(
    new Command('doctor').description(
      'Checks an outbox for problems and explains how to fix them. Changes nothing.',
    ),
  ).action(async (options: OperateOptions) => {
    // Imported lazily, because loading the SDK's clients would slow down every other command.
    const { withOutbox } = await import('../shared/aws/with-outbox.js')
    const { runDoctor } = await import('./doctor.js')
    ended(
      await withOutbox(
        options,
        terminal,
        (clients, outbox) => runDoctor(clients, outbox, options, terminal),
        { usesKeys: false },
      ),
    )
  })
}
