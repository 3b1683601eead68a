import { Command } from 'commander'
import { stackArgument } from '../arguments.js'
import { runQuery } from '../frame.js'
import { type ConsumerOptions, withOperateOptions } from '../options.js'
import type { ExitCode, Terminal } from '../terminal.js'

/** `outbox doctor`: checks an outbox for problems. */
export function doctorCommand(terminal: Terminal, ended: (code: ExitCode) => void): Command {
  return withOperateOptions(
    new Command('doctor')
      .description('Checks an outbox for problems and explains how to fix them. Changes nothing.')
      .option(
        '--consumer-stack <name>',
        'also search this stack for what its deployments left behind',
        stackArgument,
      ),
    'alsoWithStack',
  ).action(async (options: ConsumerOptions) => {
    // Imported lazily, because loading the SDK's clients would slow down every other command.
    const { withOutbox } = await import('../shared/with-outbox.js')
    const { diagnose, diagnoseConsumers } = await import('./doctor.js')
    const { doctorReport } = await import('./report.js')
    ended(
      await withOutbox(
        options,
        terminal,
        (clients, outbox) =>
          runQuery(
            { select: (feedback) => diagnose(clients, outbox, options, feedback) },
            doctorReport,
            options,
            terminal,
          ),
        {
          withoutOutbox: (clients, stack) =>
            runQuery(
              { select: (feedback) => diagnoseConsumers(clients, stack, options, feedback) },
              doctorReport,
              options,
              terminal,
            ),
        },
      ),
    )
  })
}
