import { App, Duration, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { AttributeType, BillingMode, StreamViewType, Table } from 'aws-cdk-lib/aws-dynamodb'
import { EventBus, Rule } from 'aws-cdk-lib/aws-events'
import { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import {
  Architecture,
  type Code,
  FilterCriteria,
  Function as LambdaFunction,
  Runtime,
  StartingPosition,
} from 'aws-cdk-lib/aws-lambda'
import { DynamoEventSource, SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
import type { CfnSchedule } from 'aws-cdk-lib/aws-scheduler'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { defineConsumer } from 'serverless-outbox'
import { TransactionalOutbox } from 'serverless-outbox/cdk'
import { orderPlaced } from '../handlers/order-placed.js'
import type { LayoutCounts, TemplateCounts } from './counts.js'

/** Gives the code of a module in `bench/handlers`, by its name. */
export type CodeOf = (handler: string) => Code

export const HANDLERS: readonly string[] = [
  'transact-with-key',
  'consumer',
  'hand-written-writer',
  'bare-relay',
  'hand-written-inbox',
]
export const CONSUMER_NAME = 'Shipping'

/** `default` is the README's stack. The others add `alarms: 'all'` or `compact: false`. */
export type Layout = 'default' | 'allAlarms' | 'ownKeepers'

/** The README's stack: an outbox with a topic, a writer with an idempotency key, and a consumer with an inbox. */
export function outboxStack(
  app: App,
  codeOf: CodeOf,
  layout: Layout = 'default',
  consumers: readonly string[] = [CONSUMER_NAME],
): Stack {
  const stack = new Stack(app, 'Shop')
  const topic = new Topic(stack, 'Alarms')
  const outbox = new TransactionalOutbox(stack, 'Outbox', {
    source: 'shop.orders',
    monitoring: { topic, ...(layout === 'allAlarms' && { alarms: 'all' }) },
    ...(layout === 'ownKeepers' && { compact: false }),
  })
  outbox.grantReadWrite(appFunction(stack, 'Writer', codeOf('transact-with-key')))
  const table = appTable(stack, 'Shipments', 'obExpiresAt')
  for (const name of consumers) {
    const handler = appFunction(stack, `${name}Consumer`, codeOf('consumer'))
    const definition = defineConsumer(name, { events: [orderPlaced], effects: 'transaction' })
    outbox.addConsumer(definition, { handler, inbox: { table } })
    table.grant(handler, 'dynamodb:PutItem')
  }
  // The count starts the check's runs itself, so that it does not depend on the time of day.
  const schedule = outbox.node.findChild('VerifySchedule').node.defaultChild as CfnSchedule
  schedule.state = 'DISABLED'
  return stack
}

/** The least that gives one effect for each request while nothing fails for long. It does not use this package. */
export function handWrittenStack(app: App, codeOf: CodeOf): Stack {
  const stack = new Stack(app, 'Shop')
  const orders = appTable(stack, 'Orders', 'ttl', StreamViewType.NEW_IMAGE)
  const writer = appFunction(stack, 'Writer', codeOf('hand-written-writer'))
  orders.grantWriteData(writer.addEnvironment('OUTBOX_TABLE_NAME', orders.tableName))

  const eventBus = new EventBus(stack, 'Bus')
  const relay = appFunction(stack, 'Relay', codeOf('bare-relay'))
  eventBus.grantPutEventsTo(relay.addEnvironment('OUTBOX_EVENT_BUS_ARN', eventBus.eventBusArn))
  const newEvents = { eventName: ['INSERT'], dynamodb: { Keys: { pk: { S: [{ prefix: 'EVENT#' }] } } } }
  relay.addEventSource(
    new DynamoEventSource(orders, {
      startingPosition: StartingPosition.TRIM_HORIZON,
      filters: [FilterCriteria.filter(newEvents)],
    }),
  )

  const deadLetters = new Queue(stack, 'DeadLetters')
  const queue = new Queue(stack, `${CONSUMER_NAME}Queue`, {
    visibilityTimeout: Duration.minutes(3),
    deadLetterQueue: { queue: deadLetters, maxReceiveCount: 5 },
  })
  const eventPattern = { detailType: ['OrderPlaced'] }
  new Rule(stack, 'Rule', { eventBus, eventPattern, targets: [new SqsQueue(queue)] })
  const shipments = appTable(stack, 'Shipments', 'ttl')
  const consumer = appFunction(stack, `${CONSUMER_NAME}Consumer`, codeOf('hand-written-inbox'))
  shipments.grantWriteData(consumer.addEnvironment('OUTBOX_INBOX_TABLE_NAME', shipments.tableName))
  consumer.addEventSource(new SqsEventSource(queue, { reportBatchItemFailures: true }))

  const alarms = {
    RelayErrors: [relay.metricErrors(), 1],
    RelayBehind: [relay.metric('IteratorAge'), Duration.minutes(5).toMilliseconds()],
    DeadLettersWait: [deadLetters.metricApproximateNumberOfMessagesVisible(), 1],
  } as const
  for (const [id, [metric, threshold]] of Object.entries(alarms))
    metric.createAlarm(stack, id, { threshold, evaluationPeriods: 1 })
  return stack
}

function appFunction(stack: Stack, id: string, code: Code): LambdaFunction {
  return new LambdaFunction(stack, id, {
    code,
    handler: 'index.handler',
    runtime: Runtime.NODEJS_26_X,
    architecture: Architecture.ARM_64,
    memorySize: 256,
    timeout: Duration.seconds(30),
  })
}

function appTable(stack: Stack, id: string, timeToLiveAttribute: string, stream?: StreamViewType): Table {
  return new Table(stack, id, {
    partitionKey: { name: 'pk', type: AttributeType.STRING },
    sortKey: { name: 'sk', type: AttributeType.STRING },
    billingMode: BillingMode.PAY_PER_REQUEST,
    pointInTimeRecoverySpecification: { pointInTimeRecoveryEnabled: true },
    timeToLiveAttribute,
    stream,
  })
}

export function countTemplate(stack: Stack): TemplateCounts {
  const template = Template.fromStack(stack)
  const propertiesOf = (type: string) =>
    Object.values(template.findResources(type)).map((resource) => resource['Properties'])
  const alarms: { readonly Metrics?: readonly object[] }[] = propertiesOf('AWS::CloudWatch::Alarm')
  const metrics = alarms.map(({ Metrics }) => Metrics?.filter((query) => 'MetricStat' in query).length ?? 1)
  // Only a stream's mapping has a starting position.
  const queues = propertiesOf('AWS::Lambda::EventSourceMapping').filter((each) => !each.StartingPosition)
  return {
    alarms: alarms.length,
    alarmMetrics: metrics.reduce((sum, count) => sum + count, 0),
    polledQueues: queues.length,
  }
}

/** Counts a layout's template with one consumer, and what a second consumer adds. */
export function countLayout(codeOf: CodeOf, layout: Layout): LayoutCounts {
  const template = countTemplate(outboxStack(new App(), codeOf, layout))
  const withTwo = countTemplate(outboxStack(new App(), codeOf, layout, [CONSUMER_NAME, 'Billing']))
  const furtherConsumer = {
    alarms: withTwo.alarms - template.alarms,
    alarmMetrics: withTwo.alarmMetrics - template.alarmMetrics,
    polledQueues: withTwo.polledQueues - template.polledQueues,
  }
  return { template, furtherConsumer }
}
