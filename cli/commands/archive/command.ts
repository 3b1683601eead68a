import { Command } from 'commander'
import { type Clock, systemClock } from '../../../lib/util/clock.js'
import { bucketArgument } from '../arguments.js'
import {
  type FilterOptions,
  refuseEmptyRange,
  withFilterOptions,
  withRangeOptions,
} from '../filter-options.js'
import { runQuery } from '../frame.js'
import { withOperateOptions } from '../options.js'
import type { AwsClients } from '../shared/aws/clients.js'
import type { OutboxResources } from '../shared/aws/find-outbox.js'
import { EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import { jsonText } from '../text.js'
import type { ArchiveOptions, CatOptions } from './options.js'

type LsOptions = ArchiveOptions & Pick<FilterOptions, 'since' | 'until'>

/** `outbox archive ls` and `cat`: show what is in the archive. */
export function archiveCommand(
  terminal: Terminal,
  ended: (code: ExitCode) => void,
  clock: Clock = systemClock,
): Command {
  const command = new Command('archive').description('Reads the archive in S3. Changes nothing.')
  // Subcommands must inherit the program's exit and output settings. Copy them late, because this command has not been
  // added to the program yet.
  command.hook('preSubcommand', (parent, sub) => void sub.copyInheritedSettings(parent))
  command.addCommand(lsCommand(terminal, ended, clock))
  command.addCommand(catCommand(terminal, ended, clock))
  return command
}

function lsCommand(terminal: Terminal, ended: (code: ExitCode) => void, clock: Clock): Command {
  const command = new Command('ls').description(
    'Lists the objects, by the hour in which their events occurred.',
  )
  withRangeOptions(command.optionsGroup('Which objects:'), clock)
  return withArchiveOptions(command).action(async (options: LsOptions) => {
    refuseEmptyRange(command, options)
    ended(await listArchive(options, terminal))
  })
}

function catCommand(terminal: Terminal, ended: (code: ExitCode) => void, clock: Clock): Command {
  const command = new Command('cat').description(
    'Prints each event once, including its payload. The output is always one JSON document per line.',
  )
  withFilterOptions(command, clock).option(
    '--skip-malformed',
    'skip invalid lines instead of stopping at the first one',
  )
  return withArchiveOptions(command).action(async (options: CatOptions) => {
    refuseEmptyRange(command, options)
    ended(await printArchive(options, terminal))
  })
}

function withArchiveOptions(command: Command): Command {
  command.option(
    '--bucket <name>',
    "the bucket of an archive that was switched off (default: the sweeper's bucket)",
    bucketArgument,
  )
  return withOperateOptions(command, 'insteadOfStack').hook('preAction', () => {
    const { table, bucket, outbox } = command.opts<ArchiveOptions>()
    // With a guessed name, the archive would look empty.
    if (table !== undefined && (bucket === undefined || outbox === undefined))
      command.error(
        "error: --table needs --bucket and --outbox, because a table does not know its archive. The outbox's full name is its folder in the bucket",
        { exitCode: EXIT_CODE.usage },
      )
  })
}

/** Imports lazily, because loading the SDK's clients would slow down every other command. */
export async function listArchive(options: LsOptions, terminal: Terminal): Promise<ExitCode> {
  const { withOutbox } = await import('../shared/with-outbox.js')
  const { listObjects } = await import('./archive.js')
  const { listingReport } = await import('./report.js')
  return withOutbox(options, terminal, async (clients, outbox) => {
    const code = await runQuery(listObjects(clients, outbox, options), listingReport, options, terminal)
    return (await reportDeletedEvents(clients, outbox, options, terminal)) ?? code
  })
}

/** Prints each event as it is read, so no report follows. */
export async function printArchive(options: CatOptions, terminal: Terminal): Promise<ExitCode> {
  const { withOutbox } = await import('../shared/with-outbox.js')
  const { readEvents } = await import('./archive.js')
  const print = (event: object): void => terminal.out(jsonText(event))
  return withOutbox(options, terminal, async (clients, outbox, resolved) => {
    const code = await runQuery(readEvents(clients, outbox, resolved, print), () => [], options, terminal)
    return (await reportDeletedEvents(clients, outbox, options, terminal)) ?? code
  })
}

/** Both commands show what is left of their range, and then fail if a part of it is gone. */
async function reportDeletedEvents(
  clients: AwsClients,
  outbox: OutboxResources,
  range: FilterOptions,
  terminal: Terminal,
): Promise<ExitCode | undefined> {
  const { createDeployment } = await import('../shared/deployment/deployment.js')
  const { describeDeletedEvents } = await import('../shared/rows/deleted-events.js')
  const message = await describeDeletedEvents(createDeployment(clients, outbox), range, systemClock.now())
  if (message === undefined) return undefined
  terminal.error(message)
  return EXIT_CODE.failed
}
