import { App, Duration, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { EventBus, Rule } from 'aws-cdk-lib/aws-events'
import { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import { SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { OutboxConsumer } from 'serverless-outbox/cdk'
import { type ConsumerDefinition, defineConsumer } from '../../../lib/consumer/setup/define-consumer.js'
import { handlerFunction, type UntypedProps } from '../../support/cdk/consumer-stack.js'
import { orderPaid } from '../../support/events.js'

export const existingConsumer = defineConsumer('Consumer', { events: [orderPaid], effects: 'transaction' })

type Changes = Partial<
  Record<'queue' | 'dead' | 'mapping' | 'rule' | 'target' | 'consumer', UntypedProps>
> & {
  readonly definition?: ConsumerDefinition
  readonly withoutMapping?: true
  readonly withoutConsumer?: true
}

export interface ExistingAppSetup {
  readonly stack: Stack
  /** The queue's dead-letter queue. */
  readonly dead: Queue
  readonly consumer?: OutboxConsumer
  /** Adds an event source mapping from the queue to the handler, or to another function. */
  readonly connect: (fn?: ReturnType<typeof handlerFunction>) => void
  readonly template: () => Template
}

/** An app that already has a queue, a rule and a mapping. Its settings suit the consumer, apart from the changes. */
export function setUpExistingApp(changed: Changes | ((stack: Stack) => Changes) = {}): ExistingAppSetup {
  const stack = new Stack(new App(), 'Shop')
  const changes = typeof changed === 'function' ? changed(stack) : changed
  const eventBus = new EventBus(stack, 'Bus')
  const dead = new Queue(stack, 'Dead', { retentionPeriod: Duration.days(14), ...changes.dead })
  const queue = new Queue(stack, 'Mine', {
    deadLetterQueue: { queue: dead, maxReceiveCount: 250 },
    ...changes.queue,
  })
  const rule = new Rule(stack, 'MyRule', {
    eventBus,
    eventPattern: { source: ['orders'], detailType: ['OrderPaid'], detail: { country: ['NL'] } },
    targets: [new SqsQueue(queue, { deadLetterQueue: new Queue(stack, 'Undelivered'), ...changes.target })],
    ...changes.rule,
  })
  const handler = handlerFunction(stack)
  const connect = (fn = handler) =>
    fn.addEventSource(new SqsEventSource(queue, { reportBatchItemFailures: true, ...changes.mapping }))
  if (!changes.withoutMapping) connect()
  const monitoring = { topic: new Topic(stack, 'Pager') }
  const props = { eventBus, source: 'orders', handler, queue, rule, monitoring }
  const { definition = existingConsumer } = changes
  const consumer = changes.withoutConsumer
    ? undefined
    : new OutboxConsumer(stack, 'Consumer', definition, { ...props, ...changes.consumer } as never)
  return { stack, dead, consumer, connect, template: () => Template.fromStack(stack) }
}
