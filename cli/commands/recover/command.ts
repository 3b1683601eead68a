import { Command } from 'commander'
import { systemClock } from '../../../lib/util/clock.js'
import { stackArgument } from '../arguments.js'
import { ignoreDenials } from '../denied-reads.js'
import { runChange } from '../frame.js'
import { tidy } from '../input-text.js'
import { withOperateOptions } from '../options.js'
import type { Scope } from '../shared/deployment/deployment.js'
import { EXIT_CODE, type ExitCode, type Terminal } from '../terminal.js'
import type { RecoverOptions } from './options.js'

/** `outbox recover`: what a deployment left behind, or what a bus could not put into a consumer's queue. */
export function recoverCommand(terminal: Terminal, ended: (code: ExitCode) => void): Command {
  const command = new Command('recover')
    .description(
      'Brings back what a deployment left behind. Without --from, it sends a consumer the events that EventBridge could not deliver to it.',
    )
    .argument('[consumer]', "the consumer's name; leave it out for a former table or source")
    .option(
      '--from <name>',
      'a former queue, bucket, inbox, table or source, as `outbox doctor` names it',
      tidy,
    )
    .option(
      '--include-old',
      "with --from, also send events that the consumer's inbox may have forgotten, and outside effects first tried longer ago than its giveUpAfter",
    )
    .option('--consumer-stack <name>', 'look for the consumer in this stack', stackArgument)
    .option('--to-queue <url>', "the consumer's queue, if its function reads several", tidy)
    .option('--scan', 'scan the table once, to find aggregates whose group ID is a hash')
    .option('--dry-run', 'count the records and change nothing')
    .option('--yes', 'do not ask for confirmation')
  return withOperateOptions(command).action(async (name: string | undefined, options: RecoverOptions) => {
    const { from } = options
    const problem = usageError(name, options)
    if (problem !== undefined) command.error(`error: ${problem}`, { exitCode: EXIT_CODE.usage })
    // Imported lazily, because loading the SDK's clients would slow down every other command.
    const { withOutbox } = await import('../shared/with-outbox.js')
    const { outboxBuses } = await import('../shared/aws/outbox-buses.js')
    const { recover } = await import('./recover.js')
    const { createConsumerScope, createDeployment } = await import('../shared/deployment/deployment.js')
    const { hasForeignRule, recoverClassic } = await import('./recover-classic.js')
    const { recoverLeftover } = await import('./recover-leftover.js')
    const { LEFTOVER_PRINTER, RECOVER_PRINTER } = await import('./report.js')
    const request = { name: name ?? '', options }
    const fromRule = (scope: Scope): Promise<ExitCode> =>
      runChange(recoverClassic(scope, request), RECOVER_PRINTER, options, terminal)
    ended(
      await withOutbox(
        { ...options, consumer: name },
        terminal,
        async (clients, outbox) => {
          if (from !== undefined) {
            const run = { clients, outbox, name, from, options, clock: systemClock }
            return runChange(recoverLeftover(run), LEFTOVER_PRINTER, options, terminal)
          }
          const deployment = createDeployment(clients, outbox)
          const { custom } = outboxBuses(outbox)
          return custom === undefined || (await ignoreDenials(() => hasForeignRule(deployment, request)))
            ? fromRule(deployment)
            : runChange(
                recover({ clients, outbox, ...request }, deployment, custom),
                RECOVER_PRINTER,
                options,
                terminal,
              )
        },
        from === undefined
          ? { withoutOutbox: (clients, stack) => fromRule(createConsumerScope(clients, stack)) }
          : {},
      ),
    )
  })
}

function usageError(name: string | undefined, { from, includeOld }: RecoverOptions): string | undefined {
  if (from !== undefined) return undefined
  if (name === undefined) return "missing required argument 'consumer'"
  return includeOld === true ? '--include-old only works with --from' : undefined
}
