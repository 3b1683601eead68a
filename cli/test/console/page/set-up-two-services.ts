import { mkdtemp, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { App, Duration, Stack } from 'aws-cdk-lib'
import { Code, FunctionUrlAuthType, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { TransactionalOutbox, type TransactionalOutboxProps } from 'serverless-outbox/cdk'
import { handlerBundle } from '../../../../scripts/handler-bundle.js'
import { credit, history, mail, names, progress, reminders } from './two-services.js'

const folder = await mkdtemp(join(tmpdir(), 'outbox-two-services-'))
const { code } = await handlerBundle(
  fileURLToPath(new URL('../../../..', import.meta.url)),
  fileURLToPath(new URL('two-services.ts', import.meta.url)),
)
await writeFile(join(folder, 'index.mjs'), code)

/** Synthesises the app of two-services.ts, with one bus for both outboxes. Returns the assembly's folder. */
export function setUpTwoServices(
  bus: 'classic' | 'custom',
  { sweeper, archive }: Pick<TransactionalOutboxProps, 'sweeper' | 'archive'> = {},
): string {
  const app = new App({ context: { 'aws:cdk:enable-path-metadata': true } })
  const stack = new Stack(app, 'Shop')
  const addFunction = (name: string): LambdaFunction =>
    new LambdaFunction(stack, `${name}Function`, {
      code: Code.fromAsset(folder),
      handler: 'index.handler',
      environment: { TWO_SERVICES_FUNCTION: name },
      runtime: Runtime.NODEJS_26_X,
      timeout: Duration.minutes(1),
    })
  const orders = new TransactionalOutbox(stack, 'Orders', {
    source: 'orders',
    sweeper,
    archive,
    monitoring: {},
    ...(bus === 'custom' && { customEventBus: true }),
  })
  const customers = new TransactionalOutbox(stack, 'Customers', {
    source: 'customers',
    sweeper,
    monitoring: false,
    ...(bus === 'custom' ? { customEventBus: orders.customEventBus } : { eventBus: orders.eventBus }),
  })
  for (const [definition, from, own] of [
    [credit, orders, customers],
    [progress, customers, orders],
    [history, orders, orders],
  ] as const) {
    const handler = addFunction(definition.name)
    from.addConsumer(definition, { handler, inbox: { table: own.table } })
    own.grantReadWrite(handler)
  }
  for (const definition of [mail, names, reminders]) {
    const handler = addFunction(definition.name)
    orders.addConsumer(definition, { handler })
    if (definition === mail) orders.grantReadWrite(handler)
  }
  addFunction('Api').addFunctionUrl({ authType: FunctionUrlAuthType.NONE })
  return app.synth().directory
}
