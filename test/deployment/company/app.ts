import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { App, Duration, Stack, Tags } from 'aws-cdk-lib'
import { ManagedPolicy, PermissionsBoundary, Role } from 'aws-cdk-lib/aws-iam'
import { Code, Function as LambdaFunction, Runtime } from 'aws-cdk-lib/aws-lambda'
import { SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { StringParameter } from 'aws-cdk-lib/aws-ssm'
import type * as Constructs from 'serverless-outbox/cdk'

/** What not every release has. A new feature gets a new member, so that the app stays the same without it. */
export interface Features {
  readonly customBus: boolean
  readonly ownQueue: boolean
}

/** How large the app is. Each release's recording has the most that fitted then. */
export interface Shape extends Features {
  readonly consumers: number
  /** How many of the consumers the on-call role can replay to. */
  readonly operated: number
  /** Resources that the app adds after the outbox's. They fill the stack to its limit. */
  readonly parameters: number
}

export interface Resource {
  Type: string
  Properties?: Record<string, unknown>
  DeletionPolicy?: string
  UpdateReplacePolicy?: string
}

export interface Template {
  readonly Resources: Record<string, Resource>
  readonly Outputs?: Record<string, { readonly Value: unknown; readonly Export?: { readonly Name: string } }>
}

/** The templates by stack name. */
export type Templates = Readonly<Record<string, Template>>

export const ENV = { account: '111122223333', region: 'eu-west-1' } as const

interface CompanyApp {
  readonly app: App
  readonly orders: Stack
  readonly operations: Stack
  readonly outbox: Constructs.TransactionalOutbox
  readonly consumers: readonly Constructs.OutboxConsumer[]
}

/**
 * An app with the habits of a company. It represents what users of each release deployed, so never change, remove or
 * rename anything in it.
 */
export function buildCompanyApp({ TransactionalOutbox }: typeof Constructs, shape: Shape): CompanyApp {
  const app = new App({ analyticsReporting: true, context: { '@aws-cdk/aws-iam:minimizePolicies': true } })
  Tags.of(app).add('team', 'orders')
  Tags.of(app).add('cost-centre', '4711')
  const [orders, operations] = [companyStack(app, 'OrdersProd'), companyStack(app, 'OperationsProd')]
  const outbox = new TransactionalOutbox(orders, 'Outbox', {
    source: 'orders',
    archive: true,
    monitoring: { topic: new Topic(orders, 'Pager'), dashboard: true },
    ...(shape.customBus && { customEventBus: true }),
  })
  outbox.grantWrite(handler(orders, 'Api'))
  const onCall = Role.fromRoleName(operations, 'OnCall', 'OnCall')
  outbox.grantOperate(onCall)
  if (shape.ownQueue) outbox.addConsumer('Billing', { events: ['OrderPaid'], ...ownQueue(orders) })
  const consumers = Array.from({ length: shape.consumers }, (_, n) => {
    const consumer = outbox.addConsumer(`Shipping${n}`, {
      allEventsOf: 'Order',
      handler: handler(orders, `Shipping${n}Handler`),
      ...[{}, { inbox: true as const }, { fifo: true as const }, { inbox: true as const, hold: {} }][n % 4],
    } as Constructs.AddConsumerProps)
    if (n < shape.operated) consumer.grantReplay(onCall)
    return consumer
  })
  for (let n = 0; n < shape.parameters; n += 1)
    new StringParameter(orders, `Setting${n}`, { stringValue: 'on' })
  return { app, orders, operations, outbox, consumers }
}

/** @throws if a stack has too many resources */
export function synthesiseCompanyApp(constructs: typeof Constructs, shape: Shape): Templates {
  const { app, orders, operations } = buildCompanyApp(constructs, shape)
  const { directory } = app.synth()
  return Object.fromEntries(
    [orders, operations].map(({ stackName, templateFile }) => [
      stackName,
      JSON.parse(readFileSync(join(directory, templateFile), 'utf8')),
    ]),
  )
}

function companyStack(app: App, id: string): Stack {
  const stack = new Stack(app, id, { env: ENV })
  PermissionsBoundary.of(stack).apply(ManagedPolicy.fromManagedPolicyName(stack, 'Boundary', 'Workloads'))
  return stack
}

/** A queue and a mapping from before the outbox. The function's entry point is a wrapper around its consumer. */
function ownQueue(stack: Stack): { readonly queue: Queue; readonly handler: LambdaFunction } {
  const queue = new Queue(stack, 'BillingQueue', {
    visibilityTimeout: Duration.minutes(1),
    deadLetterQueue: { queue: new Queue(stack, 'BillingFailures'), maxReceiveCount: 5 },
  })
  const wrapper = handler(stack, 'BillingWrapper')
  wrapper.addEventSource(new SqsEventSource(queue, { reportBatchItemFailures: true }))
  return { queue, handler: wrapper }
}

function handler(stack: Stack, id: string): LambdaFunction {
  return new LambdaFunction(stack, id, {
    runtime: Runtime.NODEJS_24_X,
    handler: 'index.handler',
    code: Code.fromInline('exports.handler = async () => {}'),
  })
}
