import { Command } from 'commander'
import { type AggregateName, aggregateArgument, countArgument } from '../arguments.js'
import {
  type ConsumerOptions,
  consumerUsageError,
  withConsumerOptions,
  withOperateOptions,
} from '../options.js'
import { collectAll, RepeatableOption } from '../repeated-flags.js'
import { EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'

export interface DeadSelection extends ConsumerOptions {
  readonly type?: readonly string[]
  readonly aggregate?: AggregateName
  readonly error?: readonly string[]
  readonly all?: true
}

export interface RedriveOptions extends DeadSelection {
  readonly includeOld?: true
  readonly force?: true
  /** Events per second. */
  readonly rate: number
  readonly dryRun?: true
  readonly yes?: true
}

const DEFAULT_RATE = 50
const MAX_RATE = 10_000

/** `outbox redrive`: gives dead letters back to the sweeper, or to their consumer. */
export function redriveCommand(terminal: Terminal, ended: (code: ExitCode) => void): Command {
  const command = new Command('redrive')
    .description(
      'Hands dead letters back to the sweeper, which sends them on its next run. Deletes their notices. ' +
        "With --consumer, sends that consumer's dead letters back to its queue.",
    )
    .argument('[eventId...]', 'the dead letters to redrive')
  withConsumerOptions(withDeadSelection(command))
    .option(
      '--rate <number>',
      'the maximum number of events per second',
      countArgument(MAX_RATE),
      DEFAULT_RATE,
    )
    .option('--include-old', "also redrive events that the consumer's inbox may have forgotten")
    .option(
      '--force',
      "also redrive a consumer's events from before their aggregate's versions started again",
    )
    .option('--dry-run', 'list the events and change nothing')
    .option('--yes', 'do not ask for confirmation')
  return withOperateOptions(command).action(async (eventIds: readonly string[], options: RedriveOptions) => {
    const consumerFlag = (options.includeOld && '--include-old') ?? (options.force && '--force')
    const message =
      consumerFlag !== undefined && options.consumer === undefined
        ? `${consumerFlag} only works with --consumer`
        : (consumerUsageError(options) ?? selectionError(eventIds, options))
    if (message !== undefined) command.error(`error: ${message}`, { exitCode: EXIT_CODE.usage })
    // Imported lazily, because loading the SDK's clients would slow down every other command.
    if (options.consumer !== undefined) {
      const { withLetters } = await import('../shared/consumers/with-letters.js')
      const { redriveLetters } = await import('./redrive-letters.js')
      return ended(
        await withLetters(options.consumer, options, terminal, (source, outbox) =>
          redriveLetters(source, outbox, eventIds, options, terminal),
        ),
      )
    }
    const { withOutbox } = await import('../shared/aws/with-outbox.js')
    const { runRedrive } = await import('./redrive.js')
    ended(
      await withOutbox(options, terminal, (clients, outbox, resolved) =>
        runRedrive(clients, outbox, eventIds, resolved, terminal),
      ),
    )
  })
}

/** Adds the flags that select dead letters. */
export function withDeadSelection(command: Command): Command {
  return command
    .addOption(new RepeatableOption('--type <type>', 'all dead letters with this detail-type', collectAll))
    .option(
      '--aggregate <Type/id>',
      'all dead letters of this aggregate; with IDs, the aggregate to look in',
      aggregateArgument,
    )
    .addOption(new RepeatableOption('--error <code>', 'all dead letters with this error code', collectAll))
    .option('--all', 'all dead letters')
}

export function selectionError(
  eventIds: readonly string[],
  { type, aggregate, error, all }: DeadSelection,
): string | undefined {
  const isFiltered = type !== undefined || error !== undefined
  if (all === true && (eventIds.length > 0 || isFiltered || aggregate !== undefined))
    return '--all cannot be combined with event IDs, --type, --aggregate or --error'
  if (eventIds.length > 0 && isFiltered) return 'event IDs cannot be combined with --type or --error'
  return all === true || eventIds.length > 0 || isFiltered || aggregate !== undefined
    ? undefined
    : 'no events are selected: pass event IDs, or use --type, --aggregate, --error or --all'
}
