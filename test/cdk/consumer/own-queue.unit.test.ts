import { Annotations, App, CfnParameter, Duration, Stack } from 'aws-cdk-lib'
import { Template } from 'aws-cdk-lib/assertions'
import { EventBus, Rule, RuleTargetInput } from 'aws-cdk-lib/aws-events'
import { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import { Key } from 'aws-cdk-lib/aws-kms'
import { SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
import { CfnPipe } from 'aws-cdk-lib/aws-pipes'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { OutboxConsumer } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { consumerSettings } from '../../../lib/cdk/consumer/consumer-settings.js'
import { type FewProps, handlerFunction, setUpConsumerStack } from '../../support/cdk/consumer-stack.js'
import { messageOf, resource, variables, warningsOf } from '../../support/cdk/outbox-stack.js'

type Changes = Partial<Record<'queue' | 'dead' | 'mapping' | 'rule' | 'target' | 'consumer', FewProps>> & {
  readonly withoutMapping?: true
  readonly withoutConsumer?: true
}

/** An app whose settings all fit, except for the changes. */
function existingApp(changed: Changes | ((stack: Stack) => Changes) = {}) {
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
  const props = {
    eventBus,
    source: 'orders',
    events: ['OrderPaid'],
    handler,
    queue,
    rule,
    retry: true,
    inbox: true,
  }
  const consumer = changes.withoutConsumer
    ? undefined
    : new OutboxConsumer(stack, 'Consumer', { ...props, ...changes.consumer } as never)
  return { stack, dead, consumer, connect, template: () => Template.fromStack(stack) }
}

describe('a consumer with its own queue', () => {
  it('leaves the queues, their policies, the rule and the mapping as they were', () => {
    const before = existingApp({ withoutConsumer: true }).template().toJSON()['Resources']
    const { stack, template } = existingApp()
    const after = template().toJSON()['Resources']
    const ids = Object.keys(before).filter(
      (id) => !/^AWS::(IAM::Policy|Lambda::Function)$/.test(before[id].Type),
    )
    for (const id of ids) expect(after[id], id).toEqual(before[id])
    template().resourceCountIs('AWS::Lambda::EventSourceMapping', 1)
    expect(warningsOf(stack)).toEqual([])
  })

  it("has a disabled rule with the own rule's pattern, by which the commands find it", () => {
    const template = existingApp().template()
    expect(resource(template, 'AWS::Events::Rule', 'ConsumerRule').Properties).toMatchObject({
      State: 'DISABLED',
      Description: 'Events for the consumer Consumer',
      EventPattern: resource(template, 'AWS::Events::Rule', 'MyRule').Properties['EventPattern'],
    })
  })

  it("gives the handler the queue's real limits", () => {
    expect(variables(existingApp().template(), 'Handler')).toMatchObject({
      OUTBOX_CONSUMER_MAX_RECEIVE_COUNT: '250',
      OUTBOX_CONSUMER_RETENTION_SECONDS: String(4 * 86_400),
    })
  })

  it('promises partial responses only for a mapping that it made, because the function is updated first', () => {
    const name = 'OUTBOX_PARTIAL_RESPONSES_QUEUE_ARN'
    expect(variables(existingApp().template(), 'Handler')).not.toHaveProperty(name)
    expect(variables(existingApp({ withoutMapping: true }).template(), 'Handler')).toHaveProperty(name)
  })

  it("lets the keeper and operators decrypt the dead-letter queue's messages", () => {
    const { stack, consumer, template } = existingApp((stack) => ({
      dead: { encryptionMasterKey: new Key(stack, 'DeadKey') },
    }))
    consumer?.grantOperate(handlerFunction(stack, 'Operator'))
    for (const role of ['ConsumerKeeperRole', 'Operator'])
      expect(JSON.stringify(resource(template(), 'AWS::IAM::Policy', role))).toContain('DeadKey')
  })

  it('can be in another stack than the queue and the rule', () => {
    const { stack, dead } = existingApp({ withoutMapping: true, withoutConsumer: true })
    const other = new Stack(stack.node.root, 'Other')
    const [eventBus, queue, rule] = ['Bus', 'Mine', 'MyRule'].map((id) => stack.node.findChild(id))
    const props = { eventBus, queue, rule, source: 'orders', events: ['OrderPaid'], retry: true }
    const consumer = new OutboxConsumer(other, 'Consumer', {
      ...props,
      handler: handlerFunction(other),
    } as never)
    expect(consumer.deadLetterQueue).toBe(dead)
    expect(warningsOf(other)).toEqual([])
  })

  it('is subscribed to a custom event bus', () => {
    const customEventBus = {
      eventBusArn: 'arn:aws:events:eu-west-1:111122223333:event-busv2/shop/abcdefghijklmnopqrstuvwxy',
    }
    const { template } = existingApp({ consumer: { eventBus: undefined, rule: undefined, customEventBus } })
    expect(JSON.stringify(resource(template(), 'AWS::EventsV2::Subscriber', 'Consumer'))).toContain('"Mine')
  })
})

const imported = (stack: Stack) =>
  Queue.fromQueueArn(stack, 'Imported', 'arn:aws:sqs:eu-west-1:111122223333:q')
const tries = (stack: Stack, maxReceiveCount: number) => ({
  queue: {
    deadLetterQueue: {
      queue: new Queue(stack, 'Dead2', { retentionPeriod: Duration.days(14) }),
      maxReceiveCount,
    },
  },
})

it.each<[string, Parameters<typeof existingApp>[0]]>([
  ['`queue` to be defined in this app', (stack) => ({ consumer: { queue: imported(stack) } })],
  [
    'the dead-letter queue of `queue` to be defined in this app',
    (stack) => ({ queue: { deadLetterQueue: { queue: imported(stack), maxReceiveCount: 250 } } }),
  ],
  ['`queue` to have a `deadLetterQueue`', { queue: { deadLetterQueue: undefined } }],
  ['no `retention` with `queue`', { consumer: { retention: Duration.days(14) } }],
  ['no `batchSize` with `queue`', { consumer: { batchSize: 1 } }],
  ['`rule` with `queue`', { consumer: { rule: undefined } }],
  ['`queue` with `rule`', { consumer: { queue: undefined } }],
  ['no `filter` with `rule`', { consumer: { filter: { data: { a: [1] } } } }],
  [
    `to be at least ${consumerSettings('Any', { retry: true }).maxReceiveCount}, got 3`,
    (stack) => tries(stack, 3),
  ],
  [
    'plain numbers',
    (stack) => tries(stack, new CfnParameter(stack, 'Tries', { type: 'Number' }).valueAsNumber),
  ],
  ['Every wait of `hold`', { consumer: { events: undefined, allEventsOf: 'Order', hold: {}, retry: false } }],
  ['at most half of `retention`', { queue: { retentionPeriod: Duration.days(1) } }],
  ['`retentionPeriod: Duration.days(14)`, got 345600', { dead: { retentionPeriod: undefined } }],
  ['`retentionPeriod: Duration.days(3)`', { consumer: { retry: { keepDeadLettersFor: Duration.days(3) } } }],
])('synth expects %s', (text, changes) => {
  expect(messageOf(() => existingApp(changes).template())).toContain(text)
})

it('synth refuses a dead-letter queue that another queue shares', () => {
  const { stack, dead, template } = existingApp()
  new Queue(stack, 'Another', { deadLetterQueue: { queue: dead, maxReceiveCount: 3 } })
  expect(messageOf(template)).toContain("'Shop/Another/Resource' uses it too")
})

it('synth refuses a mapping that is added after the consumer', () => {
  const { connect, template } = existingApp({ withoutMapping: true })
  connect()
  expect(messageOf(template)).toContain('Call `addEventSource` before')
})

it('without `retry`, any number of tries will do', () => {
  const { stack } = existingApp((stack) => ({ ...tries(stack, 3), consumer: { retry: false } }))
  expect(warningsOf(stack)).toEqual([])
})

it.each<[string, Parameters<typeof existingApp>[0]]>([
  ['`visibilityTimeout` to at least 18 s', { queue: { visibilityTimeout: Duration.seconds(5) } }],
  ['ignores partial responses', { mapping: { reportBatchItemFailures: false } }],
  [
    'is imported',
    (stack) => ({
      consumer: { rule: Rule.fromEventRuleArn(stack, 'R', 'arn:aws:events:eu-west-1:111122223333:rule/r') },
    }),
  ],
  ['as a target', { rule: { targets: [] } }],
  ["does not name the outbox's bus", { rule: { eventBus: undefined } }],
  ['does not match the source `shop`', { consumer: { source: 'shop' } }],
  ['does not match the type `OrderPlaced`', { consumer: { events: ['OrderPaid', 'OrderPlaced'] } }],
  ['changes the message', { target: { message: RuleTargetInput.fromEventPath('$.detail.order') } }],
  ['has no dead-letter queue', { target: { deadLetterQueue: undefined } }],
])('synth warns: %s', (text, changes) => {
  expect(warningsOf(existingApp(changes).stack)).toEqual([expect.stringContaining(text)])
})

it('synth warns about a second function that reads the queue', () => {
  const { stack, connect } = existingApp()
  connect(handlerFunction(stack, 'Old'))
  expect(warningsOf(stack)).toEqual([expect.stringContaining('bypass this consumer')])
})

it.each([true, false])(
  'synth warns about a function that drains the dead letters, with `retry: %s`',
  (retry) => {
    const { stack, dead } = existingApp({ consumer: { retry } })
    handlerFunction(stack, 'Drain').addEventSource(new SqsEventSource(dead))
    expect(warningsOf(stack)).toEqual([
      expect.stringMatching(/Shop\/Drain.* reads the dead-letter queue at 'Shop\/Dead'/),
    ])
  },
)

it('the warning about a function that drains the dead letters can be acknowledged', () => {
  const { stack, dead } = existingApp()
  handlerFunction(stack, 'Drain').addEventSource(new SqsEventSource(dead))
  Annotations.of(stack.node.findChild('Consumer')).acknowledgeWarning('serverless-outbox:deadLetterReaders')
  expect(warningsOf(stack)).toEqual([])
})

it('synth accepts a disabled mapping on the dead-letter queue', () => {
  const { stack, dead } = existingApp()
  handlerFunction(stack, 'Drain').addEventSource(new SqsEventSource(dead, { enabled: false }))
  expect(warningsOf(stack)).toEqual([])
})

it.each([
  ['Mine', 'RUNNING', ['bypass this consumer']],
  ['Dead', 'RUNNING', ['reads the dead-letter queue']],
  ['Dead', 'STOPPED', []],
])('a pipe from the queue %s that is %s gives the warnings %j', (id, desiredState, texts) => {
  const { stack } = existingApp()
  const source = (stack.node.findChild(id) as Queue).queueArn
  const target = new Queue(stack, 'Target').queueArn
  new CfnPipe(stack, 'Pipe', { source, target, desiredState, roleArn: 'arn:aws:iam::111122223333:role/pipe' })
  expect(warningsOf(stack)).toEqual(texts.map((text) => expect.stringContaining(text)))
})

describe('an event with a shape', () => {
  const events = [{ type: 'OrderPaid', aggregateType: 'Order', shape: 'flat' }]

  it.each([{ filter: { data: { a: [1] } } }, { fifo: true }])(
    "cannot pass the construct's rule with %o",
    (props) => {
      expect(messageOf(() => setUpConsumerStack({ events, ...props }))).toContain('it has a `shape`')
    },
  )

  it.each([
    [{ allEvents: true }, 0],
    [{ allEvents: true, filter: { data: { a: [1] } } }, 1],
    [{ allEventsOf: 'Order' }, 1],
    [{ allEventsOf: 'Invoice' }, 0],
  ])('with %o on another consumer gives %i warnings', (selection, count) => {
    const { stack, outbox } = setUpConsumerStack({ events })
    outbox.addConsumer('Audit', { ...selection, handler: handlerFunction(stack, 'Audit') } as never)
    expect(warningsOf(stack).filter((text) => text.includes('does not get `OrderPaid`'))).toHaveLength(count)
  })
})
