import { Command, InvalidArgumentError } from 'commander'
import { regionArgument } from '../arguments.js'
import { runChange } from '../frame.js'
import { isAwsRegion } from '../input-text.js'
import { withOperateOptions } from '../options.js'
import type { ExitCode, Terminal } from '../terminal.js'
import type { TakeoverOptions } from './options.js'

/** `outbox takeover`: reassigns a lost Region's rows to the Region that the command runs against. */
export function takeoverCommand(terminal: Terminal, ended: (code: ExitCode) => void): Command {
  const command = new Command('takeover')
    .description(
      "Reassigns a lost Region's rows in a global table to this Region, which then delivers their events.",
    )
    .requiredOption('--from <region>', 'the lost Region', lostRegionArgument)
    .option('--dry-run', 'count the rows and change nothing')
    .option('--yes', 'do not ask for confirmation')
  return withOperateOptions(command).action(async (options: TakeoverOptions) => {
    // Imported lazily, because loading the SDK's clients would slow down every other command.
    const { withOutbox } = await import('../shared/with-outbox.js')
    const { takeover } = await import('./takeover.js')
    const { TAKEOVER_PRINTER } = await import('./report.js')
    ended(
      await withOutbox(options, terminal, (clients, outbox) =>
        runChange(takeover(clients, outbox, options), TAKEOVER_PRINTER, options, terminal),
      ),
    )
  })
}

function lostRegionArgument(text: string): string {
  const region = regionArgument(text)
  if (!isAwsRegion(region)) throw new InvalidArgumentError('Expected a Region such as eu-west-1.')
  return region
}
