import { Command } from 'commander'
import { systemClock } from '../../../lib/util/clock.js'
import { stackArgument } from '../arguments.js'
import { runChange } from '../frame.js'
import { tidy } from '../input-text.js'
import { consumerUsageError, withOperateOptions } from '../options.js'
import type { Scope } from '../shared/deployment/deployment.js'
import { EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import type { PauseOptions } from './options.js'

/** `outbox pause`: stops delivery, or one consumer, without costing any event a try. */
export function pauseCommand(terminal: Terminal, ended: (code: ExitCode) => void): Command {
  const command = new Command('pause').description(
    'Stops delivery or one consumer. Events wait until you resume.',
  )
  return withAction(command, 'paused', terminal, ended)
}

/** `outbox resume`: ends a pause. */
export function resumeCommand(terminal: Terminal, ended: (code: ExitCode) => void): Command {
  const command = new Command('resume').description('Starts delivery or one consumer again after a pause.')
  return withAction(command, 'running', terminal, ended)
}

function withAction(
  command: Command,
  goal: 'paused' | 'running',
  terminal: Terminal,
  ended: (code: ExitCode) => void,
): Command {
  command
    .option('--consumer <name>', `${command.name()} this consumer, instead of the outbox's delivery`, tidy)
    .option(
      '--consumer-stack <name>',
      'look for the consumer in this stack, instead of on the bus',
      stackArgument,
    )
    .option('--to-queue <url>', "the consumer's queue, if its function in that stack reads several", tidy)
    .option('--dry-run', 'show the plan and change nothing')
    .option('--yes', 'do not ask for confirmation')
  return withOperateOptions(command).action(async (options: PauseOptions) => {
    const message = consumerUsageError(options)
    if (message !== undefined) command.error(`error: ${message}`, { exitCode: EXIT_CODE.usage })
    // Imported lazily, because loading the SDK's clients would slow down every other command.
    const { withOutbox } = await import('../shared/with-outbox.js')
    const { pauseOrResume } = await import('./pause.js')
    const { PAUSE_PRINTER } = await import('./report.js')
    const { createConsumerScope, createDeployment } = await import('../shared/deployment/deployment.js')
    const run = (scope: Scope): Promise<ExitCode> =>
      runChange(pauseOrResume(goal, scope, options, systemClock), PAUSE_PRINTER, options, terminal)
    ended(
      await withOutbox(options, terminal, (clients, outbox) => run(createDeployment(clients, outbox)), {
        withoutOutbox: (clients, stack) => run(createConsumerScope(clients, stack)),
      }),
    )
  })
}
