import { Command } from 'commander'
import { runChange, runQuery } from '../frame.js'
import { withOperateOptions } from '../options.js'
import { EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import type { OrphanOptions } from './options.js'

type OrphanAction = 'list' | 'show' | 'send' | 'drop'

/** `outbox orphans`: dead letters whose row was deleted, so that only the notice is left. */
export function orphansCommand(terminal: Terminal, ended: (code: ExitCode) => void): Command {
  const parent = new Command('orphans').description(
    'Sends or drops events that have a notice in the dead-letter queue but no row any more.',
  )
  // Subcommands must inherit the program's exit and output settings. Copy them late, because this command has not been
  // added to the program yet.
  parent.hook('preSubcommand', (_, sub) => void sub.copyInheritedSettings(parent))

  const subcommand = (name: OrphanAction, description: string): Command => {
    const command = withOperateOptions(parent.command(name).description(description))
    return command.action(async () => {
      const options = command.opts<OrphanOptions>()
      const eventIds = command.args
      if (options.detail !== undefined && eventIds.length > 1)
        command.error('error: --detail replaces the detail of one event: give only one ID', {
          exitCode: EXIT_CODE.usage,
        })
      ended(await runOrphans(name, eventIds, options, terminal))
    })
  }

  subcommand('list', 'Lists the events, without their payloads.')
  subcommand('show', "Prints an event's detail.").argument('<eventId>', 'from `outbox orphans list`')
  const send = subcommand('send', 'Publishes events with their original IDs, then deletes their notices.')
  const drop = subcommand('drop', 'Deletes notices without sending their events. This cannot be undone.')
  send.option('--detail <file>', "send this JSON instead of the notice's detail")
  for (const command of [send, drop])
    command
      .argument('<eventId...>', 'from `outbox orphans list`')
      .option('--dry-run', 'show the plan and change nothing')
      .option('--yes', 'do not ask for confirmation')
  return parent
}

/** Imports lazily, because loading the SDK's clients would slow down every other command. */
async function runOrphans(
  action: OrphanAction,
  eventIds: readonly string[],
  options: OrphanOptions,
  terminal: Terminal,
): Promise<ExitCode> {
  const { withOutbox } = await import('../shared/with-outbox.js')
  const { findOrphans } = await import('./find-orphans.js')
  const { dropOrphans, readOrphan, sendOrphans } = await import('./orphans.js')
  const { listReport, orphansPrinter, showReports } = await import('./report.js')
  return withOutbox(options, terminal, (clients, outbox) => {
    const run = { clients, outbox, eventIds, options }
    switch (action) {
      case 'list':
        return runQuery(
          { select: () => findOrphans(clients, outbox) },
          (found) => listReport(outbox.name, found),
          options,
          terminal,
        )
      case 'show':
        return runQuery({ select: () => readOrphan(run) }, showReports, options, terminal)
      case 'send':
        return runChange(sendOrphans(run), orphansPrinter(outbox.name, 'sent'), options, terminal)
      case 'drop':
        return runChange(dropOrphans(run), orphansPrinter(outbox.name, 'dropped'), options, terminal)
    }
  })
}
