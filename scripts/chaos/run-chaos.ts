import type { LocalCloud } from 'serverless-outbox/local'
import { type ChaosCloud, startChaosCloud } from './chaos-cloud.js'
import { ChaosRun } from './chaos-run.js'
import { addLedger, type ChaosStack } from './chaos-stack.js'
import { addConsumers } from './handlers/consumers.js'
import { HandlerRun } from './handlers/handler-run.js'
import type { HandlersVerdict } from './handlers/handler-verdict.js'
import type { ChaosOptions, Selection } from './options.js'
import { makePlan } from './plan.js'
import type { Verdict } from './verdict.js'

export interface RunOptions extends ChaosOptions, Selection {
  /** Receives progress messages. @default - they are dropped */
  readonly say?: (line: string) => void
  /** Ends the run early. */
  readonly signal?: AbortSignal
  /** Called before each part's first event is written. Tests use it to break the outbox on purpose. */
  readonly onStarted?: (cloud: LocalCloud) => void
}

/** A part that did not run has no verdict. */
export interface Verdicts {
  readonly outbox?: Verdict
  readonly handlers?: HandlersVerdict
}

/**
 * Runs an outbox under load while injecting faults, and checks the outcome. The first part follows events from the
 * commit to the bus, and the second to their effects. Each part has its own local cloud.
 * @throws the signal's reason when it aborts; Error when the run itself fails
 */
export async function runChaos(options: RunOptions): Promise<Verdicts> {
  const { say = () => undefined, seed, events, kills, bus = 'classic', only } = options
  say(`Seed ${seed}: ${events} events, ${kills} kills, ${bus} bus`)
  const outbox =
    only === 'handlers'
      ? undefined
      : await runPart(options, addLedger, (chaos) =>
          new ChaosRun(chaos, makePlan(options), options, say).run(),
        )
  const handlers =
    only === 'outbox'
      ? undefined
      : await runPart(options, addConsumers, (chaos) => new HandlerRun(chaos, options, say).run())
  return { outbox, handlers }
}

async function runPart<Result>(
  { seed, bus = 'classic', signal, onStarted }: RunOptions,
  addTargets: ChaosStack['addTargets'],
  run: (chaos: ChaosCloud) => Promise<Result>,
): Promise<Result> {
  const chaos = await startChaosCloud(seed, { bus, addTargets })
  try {
    signal?.throwIfAborted()
    onStarted?.(chaos.cloud)
    return await orAborted(run(chaos), signal)
  } finally {
    await chaos.stop()
  }
}

async function orAborted<T>(awaited: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return awaited
  // After an abort, the cloud stops and work in progress fails. That error is expected.
  awaited.catch(() => undefined)
  const aborted = new Promise<never>((_resolve, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason), { once: true })
  })
  return Promise.race([awaited, aborted])
}
