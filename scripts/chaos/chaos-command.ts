import { setImmediate as turn } from 'node:timers/promises'
import { EXIT_CODE, type ExitCode, type Terminal } from '../../lib/cli/terminal.js'
import { parseOptions, USAGE } from './options.js'
import { tableLines } from './report.js'
import { type RunOptions, runChaos } from './run-chaos.js'

export interface ChaosCommand extends Pick<RunOptions, 'onStarted' | 'signal'> {
  /** Called after the flags have been validated. */
  readonly prepare?: () => void
}

/**
 * Implements `npm run chaos`. Progress and problems go to stderr, and the result goes to stdout.
 * @throws the signal's reason when it aborts
 */
export async function chaosCommand(
  args: readonly string[],
  terminal: Terminal,
  { prepare, ...run }: ChaosCommand = {},
): Promise<ExitCode> {
  let options: ReturnType<typeof parseOptions>
  try {
    options = parseOptions(args)
  } catch (error) {
    for (const line of [messageOf(error), USAGE]) terminal.error(line)
    return EXIT_CODE.usage
  }
  try {
    prepare?.()
    const { outbox, handlers } = await runChaos({ ...options, ...run, say: terminal.error })
    const result = { ...outbox?.result, seed: options.seed, handlers: handlers?.result }
    const faults = [...(outbox?.faults ?? []), ...(handlers?.faults ?? [])]
    for (const line of options.json
      ? [JSON.stringify(result)]
      : tableLines({ outbox, handlers }, options.seed))
      terminal.out(line)
    for (const fault of faults) terminal.error(fault)
    return faults.length === 0 ? EXIT_CODE.done : EXIT_CODE.failed
  } catch (error) {
    // If Ctrl-C ended a child process, this process only sees the signal in the next turn of the event loop.
    await turn()
    run.signal?.throwIfAborted()
    terminal.error(messageOf(error))
    return EXIT_CODE.failed
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
