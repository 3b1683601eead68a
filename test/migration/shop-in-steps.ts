// The shop of examples/existing-service after each step of docs/moving.md. Step 0 is the dual write.
// It has that page's consumer, which a rule invokes directly, and one with its own queue, as in its special cases.

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { App, CfnOutput, Duration, Stack } from 'aws-cdk-lib'
import { AttributeType, BillingMode, Table } from 'aws-cdk-lib/aws-dynamodb'
import { EventBus, Rule } from 'aws-cdk-lib/aws-events'
import { LambdaFunction as LambdaTarget, SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { build } from 'esbuild'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { ordering } from '../../examples/existing-service/src/consumers.js'
import { receipts } from './after/receipts.js'

/** Each function's folder after the migration. */
const AFTER = {
  checkout: 'examples/existing-service/src',
  'create-order': 'examples/existing-service/src',
  'send-receipt': 'test/migration/after',
}

export interface Steps {
  /** Synthesises each step once, and returns its assembly. */
  readonly assemblyOf: (step: number) => string
  readonly remove: () => Promise<void>
}

/** @param busStack the stack of the bus and the outbox. Everything else is in `Shop`. */
export async function shopInSteps(busStack: 'Shop' | 'Shared' = 'Shop'): Promise<Steps> {
  const folder = await mkdtemp(join(tmpdir(), 'outbox-dual-write-'))
  const entryPoints = Object.entries(AFTER).flatMap(([name, after]) => [
    { in: `test/migration/before/${name}.ts`, out: `before/${name}/index` },
    { in: `${after}/${name}.ts`, out: `after/${name}/index` },
  ])
  await build({
    entryPoints,
    outdir: folder,
    bundle: true,
    platform: 'node',
    mainFields: ['module', 'main'],
    tsconfig: 'tsconfig.json',
  })
  const done = new Set<number>()
  return {
    assemblyOf(step) {
      const outdir = join(folder, `step-${step}`)
      if (done.has(step)) return outdir
      const app = new App({ outdir, context: { 'aws:cdk:enable-path-metadata': true } })
      const shop = new Stack(app, 'Shop')
      defineShop(shop, busStack === 'Shop' ? shop : new Stack(app, busStack), step, folder)
      app.synth()
      done.add(step)
      return outdir
    },
    remove: () => rm(folder, { recursive: true }),
  }
}

function defineShop(stack: Stack, shared: Stack, step: number, code: string): void {
  const table = (id: string, name: string) =>
    new Table(stack, id, {
      partitionKey: { name, type: AttributeType.STRING },
      billingMode: BillingMode.PAY_PER_REQUEST,
    })
  const [baskets, orders] = [table('Baskets', 'userName'), table('Orders', 'orderId')]
  const emails = table('Emails', 'emailId')
  const eventBus = new EventBus(shared, 'Bus')
  const fn = (id: string, name: string, changesAt: number) =>
    new LambdaFunction(stack, id, {
      runtime: Runtime.NODEJS_26_X,
      handler: 'index.handler',
      timeout: Duration.seconds(5),
      code: Code.fromAsset(join(code, step >= changesAt ? 'after' : 'before', name)),
      environment: {
        BASKETS_TABLE: baskets.tableName,
        ORDERS_TABLE: orders.tableName,
        EMAILS_TABLE: emails.tableName,
        BUS: eventBus.eventBusName,
      },
    })
  const checkout = fn('Checkout', 'checkout', 2)
  baskets.grant(checkout, 'dynamodb:GetItem', 'dynamodb:DeleteItem')
  if (step < 5) eventBus.grantPutEventsTo(checkout)
  const createOrder = fn('CreateOrder', 'create-order', 4)
  orders.grant(createOrder, 'dynamodb:PutItem')

  const isConsumer = step >= 3
  const deadLetters = new Queue(
    stack,
    'OrderDeadLetters',
    isConsumer ? { retentionPeriod: Duration.days(14) } : {},
  )
  const queue = new Queue(stack, 'OrderQueue', {
    deadLetterQueue: { queue: deadLetters, maxReceiveCount: isConsumer ? 250 : 3 },
  })
  createOrder.addEventSource(new SqsEventSource(queue, isConsumer ? { reportBatchItemFailures: true } : {}))
  const eventPattern = { source: ['shop.baskets'], detailType: ['BasketCheckedOut'] }
  const rule = new Rule(stack, 'CheckoutRule', { eventBus, eventPattern })

  const sendReceipt = fn('SendReceipt', 'send-receipt', 4)
  emails.grant(sendReceipt, 'dynamodb:PutItem')
  if (step < 5)
    new Rule(stack, 'ReceiptRule', { eventBus, eventPattern, targets: [new LambdaTarget(sendReceipt)] })

  // Another team's rule, which looks into the detail.
  const analytics = new Queue(stack, 'Analytics')
  new Rule(stack, 'AnalyticsRule', {
    eventBus,
    eventPattern: { detail: { total: [{ numeric: ['>', 0] }] } },
    targets: [new SqsQueue(analytics)],
  })
  new CfnOutput(stack, 'AnalyticsQueue', { value: analytics.queueUrl })

  const outbox =
    step >= 1
      ? new TransactionalOutbox(shared, 'Outbox', {
          verify: false,
          source: 'shop.baskets',
          eventBus,
          monitoring: { topic: new Topic(shared, 'Alarms') },
        })
      : undefined
  outbox?.grantWrite(checkout)
  const consumer = isConsumer
    ? outbox?.addConsumer(ordering, { handler: createOrder, queue, rule })
    : undefined
  rule.addTarget(new SqsQueue(queue, { deadLetterQueue: consumer?.undeliveredQueue }))
  if (consumer === undefined) return
  const receiptsConsumer = step >= 4 ? outbox?.addConsumer(receipts, { handler: sendReceipt }) : undefined
  receiptsConsumer?.rule.node.addDependency(sendReceipt)
  // An operator in another stack would keep the exports that the steps remove.
  if (shared !== stack) return
  const operator = fn('Operator', 'checkout', Number.POSITIVE_INFINITY)
  for (const operated of [outbox, consumer, receiptsConsumer]) operated?.grantOperate(operator)
}
