import { Command } from 'commander'
import { tidy } from '../arguments.js'
import { runChange } from '../frame.js'
import { type OperateOptions, withOperateOptions } from '../options.js'
import type { ExitCode, Terminal } from '../terminal.js'

export interface RecoverOptions extends OperateOptions {
  readonly consumerStack?: string
  readonly toQueue?: string
  readonly scan?: true
  readonly dryRun?: true
  readonly yes?: true
}

/** `outbox recover`: events that a custom bus accepted, but could not put into a consumer's queue. */
export function recoverCommand(terminal: Terminal, ended: (code: ExitCode) => void): Command {
  const command = new Command('recover')
    .description('Sends a consumer the events that a custom event bus could not deliver to it.')
    .argument('<consumer>', "the consumer's name")
    .option('--consumer-stack <name>', "the consumer's stack (default: the outbox's)", tidy)
    .option('--to-queue <url>', "the consumer's queue, if its function reads several", tidy)
    .option('--scan', 'scan the table once, to find aggregates whose group ID is a hash')
    .option('--dry-run', 'count the records and change nothing')
    .option('--yes', 'do not ask for confirmation')
  return withOperateOptions(command).action(async (name: string, options: RecoverOptions) => {
    // Imported lazily, because loading the SDK's clients would slow down every other command.
    const { withOutbox } = await import('../shared/aws/with-outbox.js')
    const { recover } = await import('./recover.js')
    const { RECOVER_PRINTER } = await import('./report.js')
    ended(
      await withOutbox(options, terminal, (clients, outbox) =>
        runChange(recover({ clients, outbox, name, options }), RECOVER_PRINTER, options, terminal),
      ),
    )
  })
}
