import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { App, CfnOutput, Duration, Stack } from 'aws-cdk-lib'
import {
  Architecture,
  type CfnEventSourceMapping,
  Code,
  Function as LambdaFunction,
  Runtime,
} from 'aws-cdk-lib/aws-lambda'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { LocalCloud } from 'serverless-outbox/local'
import { simulatedAuthoriser } from '../../local/cloud/iam/simulator/simulated-authoriser.js'
import type { OutboxOutputs } from '../demo/operator.js'
import { handlerBundle } from '../handler-bundle.js'
import type { Bus } from './options.js'

/** Construct paths of the functions. */
export const FUNCTIONS = {
  relay: 'Chaos/Outbox/Relay',
  sweeper: 'Chaos/Outbox/Sweeper',
  redrive: 'Chaos/Outbox/Redrive',
  writer: 'Chaos/Writer',
} as const

/** Shorter than the default, so that the sweeper has to take over during a run. */
export const RELAY_GIVES_UP_MINUTES = 10

const SOURCE = 'chaos'

/** Bundles a function's entry point. */
export type Bundle = (entryPoint: string) => Promise<Code>

export interface ChaosStack {
  readonly bus: Bus
  /** Adds what receives the outbox's events, and returns its outputs. */
  readonly addTargets: (outbox: TransactionalOutbox, bundle: Bundle) => Promise<Record<string, string>>
}

/**
 * Synthesises a stack into the folder. It has an outbox, a function that writes events, and the targets. The outbox's
 * handlers must already be bundled.
 */
async function synthChaosStack(folder: string, { bus, addTargets }: ChaosStack): Promise<string> {
  // The CDK's template validation takes seconds to load its WebAssembly engine. test/deployment runs it instead.
  process.env['CDK_VALIDATION'] = 'false'
  const bundle: Bundle = async (entryPoint) => {
    const { code } = await handlerBundle(fileURLToPath(new URL('../..', import.meta.url)), entryPoint)
    const asset = join(folder, basename(entryPoint, '.ts'))
    await mkdir(asset, { recursive: true })
    await writeFile(join(asset, 'index.mjs'), code)
    return Code.fromAsset(asset)
  }

  const outdir = join(folder, 'cdk.out')
  const app = new App({ outdir, context: { 'aws:cdk:enable-path-metadata': true } })
  const stack = new Stack(app, 'Chaos')
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    source: SOURCE,
    customEventBus: bus === 'custom',
    relay: { maxRecordAge: Duration.minutes(RELAY_GIVES_UP_MINUTES) },
  })
  const writer = chaosFunction(stack, 'Writer', await bundle('scripts/chaos/writer.ts'))
  outbox.grantWrite(writer)
  outbox.table.grant(writer, 'dynamodb:GetItem')
  const outputs: OutboxOutputs = {
    TableName: outbox.table.tableName,
    DeadLetterQueueUrl: outbox.deadLetterQueue.queueUrl,
    RedriveQueueUrl: outbox.redriveQueue.queueUrl,
    ...(await addTargets(outbox, bundle)),
  }
  for (const [name, value] of Object.entries(outputs)) new CfnOutput(stack, name, { value })
  app.synth()
  return outdir
}

export function chaosFunction(stack: Stack, id: string, code: Code): LambdaFunction {
  return new LambdaFunction(stack, id, {
    code,
    handler: 'index.handler',
    runtime: Runtime.NODEJS_24_X,
    architecture: Architecture.ARM_64,
    memorySize: 512,
    timeout: Duration.seconds(15),
  })
}

/** The construct path of the queue whose messages the ledger records. */
export const LEDGER_QUEUE = 'Chaos/Outbox/Ledger/Queue'

/** Sends every event to the ledger's queue, on either bus. The ledger sees each message arrive, so nothing reads them. */
export async function addLedger(
  outbox: TransactionalOutbox,
  bundle: Bundle,
): Promise<Record<string, string>> {
  const handler = chaosFunction(Stack.of(outbox), 'NeverInvoked', await bundle('scripts/chaos/protocol.ts'))
  const { mapping } = outbox.addConsumer('Ledger', { allEvents: true, handler })
  const resource = mapping.node.defaultChild as CfnEventSourceMapping
  resource.enabled = false
  return {}
}

/** The stack, running in a local cloud. */
export interface ChaosCloud {
  readonly cloud: LocalCloud
  readonly outputs: OutboxOutputs
  readonly stop: () => Promise<void>
}

/** @param seed also seeds the local cloud's random decisions */
export async function startChaosCloud(seed: number, stack: ChaosStack): Promise<ChaosCloud> {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-chaos-'))
  const remove = (): Promise<void> => rm(folder, { recursive: true })
  try {
    const assembly = await synthChaosStack(folder, stack)
    const cloud = await LocalCloud.start({ assembly, seed, authoriser: simulatedAuthoriser() })
    return {
      cloud,
      // CloudFormation outputs are untyped strings. The stack defines which names exist.
      outputs: cloud.outputs['Chaos'] as unknown as OutboxOutputs,
      stop: async () => {
        try {
          await cloud.stop()
        } finally {
          await remove()
        }
      },
    }
  } catch (error) {
    await remove()
    throw error
  }
}
