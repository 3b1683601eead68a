import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type App, Duration, Stack } from 'aws-cdk-lib'
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import { Code, type IFunction, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { buildSync } from 'esbuild'
import type { ConsumerDefinition } from 'serverless-outbox'
import { TransactionalOutbox, type TransactionalOutboxProps } from 'serverless-outbox/cdk'

/** A stack whose outbox has the ID `Outbox`. */
export interface Service {
  readonly stack: string
  readonly source: string
  /** The construct path of the handlers' table. */
  readonly table: string
}

export const GUIDE_SERVICE: Service = { stack: 'Shop', source: 'shop.orders', table: 'Shop/Table' }

export interface GuideStack {
  readonly stack: Stack
  readonly outbox: TransactionalOutbox
  /** For the handlers' items and their inbox. It is not the outbox's table. */
  readonly table: TableV2
}

/** The stack that a reader of the guide has. It grants nothing, so that each pattern must bring its grants. */
export function addGuideStack(app: App, props: TransactionalOutboxProps = {}): GuideStack {
  const stack = new Stack(app, GUIDE_SERVICE.stack)
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    verify: false,
    source: GUIDE_SERVICE.source,
    monitoring: { topic: new Topic(stack, 'Alarms') },
    ...props,
  })
  const table = new TableV2(stack, 'Table', {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    timeToLiveAttribute: 'obExpiresAt',
  })
  return { stack, outbox, table }
}

/** Changes the props that a recipe's own stack code will give to `addConsumer`. The keys are consumers' names. */
export function overrideConsumers(outbox: TransactionalOutbox, changes: Record<string, object>): void {
  const addConsumer = outbox.addConsumer.bind(outbox)
  Object.assign(outbox, {
    addConsumer: (definition: ConsumerDefinition, props: { handler: IFunction }) =>
      addConsumer(definition, { ...props, ...changes[definition.name] }),
  })
}

/** Lets a consumer give up sooner than its page says, because a day of retries costs hundreds of invocations. */
export const giveUpAfterMinutes = (minutes: number) => ({ retry: { giveUpAfter: Duration.minutes(minutes) } })

/**
 * A function that runs a page's block. `test/docs/stack-samples.ts` has `sampleWith`, which finds a block, and
 * `runSample`, which runs the page's grants.
 *
 * @param code the block, after whatever it takes for granted. Its imports are relative to this folder.
 * @param exported the name of the block's handler
 */
export function pageFunction(stack: Stack, id: string, code: string, exported = 'handler'): LambdaFunction {
  const folder = mkdtempSync(join(tmpdir(), 'page-function-'))
  buildSync({
    stdin: { contents: code, loader: 'ts', resolveDir: import.meta.dirname },
    outfile: join(folder, 'index.js'),
    tsconfig: 'tsconfig.json',
    bundle: true,
    platform: 'node',
    mainFields: ['module', 'main'],
    logLevel: 'silent',
  })
  return new LambdaFunction(stack, id, {
    code: Code.fromAsset(folder),
    handler: `index.${exported}`,
    runtime: Runtime.NODEJS_26_X,
    memorySize: 256,
    timeout: Duration.seconds(30),
  })
}
