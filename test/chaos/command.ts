import { setImmediate as nextTurn } from 'node:timers/promises'
import type { LocalCloud } from 'serverless-outbox/local'
import { EXIT_CODE, type ExitCode, type Terminal } from '../../cli/commands/terminal.js'
import { addShapedConsumers, FIRST_SHAPES, OUTBOX_PROPS } from './changes/consumers.js'
import { ChangesRun } from './changes/run.js'
import { addConsumers } from './handlers/consumers.js'
import { HandlerRun } from './handlers/run.js'
import { lossesStack } from './losses/consumers.js'
import { LossesRun } from './losses/run.js'
import type { ChaosOptions, Selection } from './options.js'
import { parseOptions, USAGE } from './options.js'
import { makePlan } from './outbox/plan.js'
import { OutboxRun } from './outbox/run.js'
import { type Reports, tableLines } from './report.js'
import { addLedger, type ChaosCloud, type ChaosStack, startChaosCloud } from './stack.js'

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
    const reports = await runChaos({ ...options, ...run, log: terminal.error })
    const { outbox, handlers, changes, losses } = reports
    const { seed } = options
    const result = {
      ...outbox?.result,
      seed,
      handlers: handlers?.result,
      changes: changes?.result,
      losses: losses?.result,
    }
    const problems = [outbox, handlers, changes, losses].flatMap((report) => report?.problems ?? [])
    for (const line of options.json ? [JSON.stringify(result)] : tableLines(reports, seed)) terminal.out(line)
    for (const problem of problems) terminal.error(problem)
    return problems.length === 0 ? EXIT_CODE.done : EXIT_CODE.failed
  } catch (error) {
    // If Ctrl-C ended a child process, this process only sees the signal in the next turn of the event loop.
    await nextTurn()
    run.signal?.throwIfAborted()
    terminal.error(messageOf(error))
    return EXIT_CODE.failed
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

interface RunOptions extends ChaosOptions, Selection {
  /** Receives progress messages. @default - they are dropped */
  readonly log?: (line: string) => void
  /** Ends the run early. */
  readonly signal?: AbortSignal
  /** Called before each part's first event is written. Tests use it to break the outbox on purpose. */
  readonly onStarted?: (cloud: LocalCloud) => void
}

/**
 * Runs an outbox under load while injecting faults, and checks the outcome. The first part follows events from the
 * commit to the bus, and the second to their effects. The third deploys changes and switches things off, and the fourth
 * loses events on purpose. Each part has its own local cloud, in which overlapping transactions conflict.
 * @throws the signal's reason when it aborts; Error when the run itself fails
 */
async function runChaos(options: RunOptions): Promise<Reports> {
  const { log = () => undefined, seed, events, kills, bus = 'classic', only } = options
  log(`Seed ${seed}: ${events} events, ${kills} kills, ${bus} bus`)
  const part = <Report>(
    name: Selection['only'],
    stack: Omit<ChaosStack, 'bus'>,
    run: (chaos: ChaosCloud) => Promise<Report>,
  ): Promise<Report> | undefined =>
    only === undefined || only === name ? runPart(options, { ...stack, bus }, run) : undefined
  return {
    outbox: await part('outbox', { addTargets: addLedger }, (chaos) =>
      new OutboxRun(chaos, makePlan(options), options, log).run(),
    ),
    handlers: await part(
      'handlers',
      { addTargets: (outbox, bundle) => addConsumers(outbox, bundle, seed) },
      (chaos) => new HandlerRun(chaos, options, log).run(),
    ),
    changes: await part(
      'changes',
      { addTargets: addShapedConsumers(FIRST_SHAPES, seed), props: OUTBOX_PROPS },
      (chaos) => new ChangesRun(chaos, options, log).run(),
    ),
    losses: await part('losses', lossesStack(seed), (chaos) => new LossesRun(chaos, options, log).run()),
  }
}

async function runPart<Report>(
  { seed, signal, onStarted }: RunOptions,
  stack: ChaosStack,
  run: (chaos: ChaosCloud) => Promise<Report>,
): Promise<Report> {
  const chaos = await startChaosCloud(seed, stack)
  try {
    signal?.throwIfAborted()
    chaos.cloud.faults.inject({ service: 'dynamodb', kind: 'conflict' })
    onStarted?.(chaos.cloud)
    return await unlessAborted(run(chaos), signal)
  } finally {
    await chaos.stop()
  }
}

async function unlessAborted<T>(awaited: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return awaited
  // After an abort, the cloud stops and work in progress fails. That error is expected.
  awaited.catch(() => undefined)
  const aborted = new Promise<never>((_resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason), { once: true })
  })
  return Promise.race([awaited, aborted])
}
