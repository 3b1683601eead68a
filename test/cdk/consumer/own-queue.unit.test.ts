import { Annotations, CfnParameter, Duration, Stack } from 'aws-cdk-lib'
import { Key } from 'aws-cdk-lib/aws-kms'
import { SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
import { CfnPipe } from 'aws-cdk-lib/aws-pipes'
import { Topic } from 'aws-cdk-lib/aws-sns'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import { OutboxConsumer } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { consumerSettings } from '../../../lib/cdk/consumer/consumer-settings.js'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { ledger } from '../../support/cdk/defined-consumer.js'
import { messageOf, resource, variables, warningsOf } from '../../support/cdk/outbox-stack.js'
import { existingConsumer, setUpExistingApp } from './set-up-existing-app.js'

describe('a consumer with an existing queue', () => {
  it('leaves the queues, their policies, the rule and the mapping as they were', () => {
    const before = setUpExistingApp({ withoutConsumer: true }).template().toJSON()['Resources']
    const { stack, template } = setUpExistingApp()
    const after = template().toJSON()['Resources']
    const ids = Object.keys(before).filter(
      (id) => !/^AWS::(IAM::Policy|Lambda::Function)$/.test(before[id].Type),
    )
    for (const id of ids) expect(after[id], id).toEqual(before[id])
    template().resourceCountIs('AWS::Lambda::EventSourceMapping', 1)
    expect(warningsOf(stack)).toEqual([])
  })

  it('adds a disabled rule with the same pattern, so that the commands can find the consumer', () => {
    const template = setUpExistingApp().template()
    expect(resource(template, 'AWS::Events::Rule', 'ConsumerRule').Properties).toMatchObject({
      State: 'DISABLED',
      Description: 'Events for the consumer Consumer',
      EventPattern: resource(template, 'AWS::Events::Rule', 'MyRule').Properties['EventPattern'],
    })
  })

  it("gives the handler the queue's real limits", () => {
    expect(variables(setUpExistingApp().template(), 'Handler')).toMatchObject({
      OUTBOX_CONSUMER_MAX_RECEIVE_COUNT: '250',
      OUTBOX_CONSUMER_RETENTION_SECONDS: String(4 * 86_400),
    })
  })

  it('retries for less than a day if the queue keeps messages for only a day', () => {
    const { stack, template } = setUpExistingApp({ queue: { retentionPeriod: Duration.days(1) } })
    expect(variables(template(), 'Handler')['OUTBOX_RETRY_GIVE_UP_SECONDS']).toBe(String(86_400 / 2))
    expect(warningsOf(stack)).toEqual([])
  })

  it('enables partial responses only for a mapping that it creates, because the function is updated first', () => {
    const name = 'OUTBOX_PARTIAL_RESPONSES_QUEUE_ARN'
    expect(variables(setUpExistingApp().template(), 'Handler')).not.toHaveProperty(name)
    expect(variables(setUpExistingApp({ withoutMapping: true }).template(), 'Handler')).toHaveProperty(name)
  })

  it("lets the keeper and operators decrypt the dead-letter queue's messages", () => {
    const { stack, consumer, template } = setUpExistingApp((stack) => ({
      dead: { encryptionMasterKey: new Key(stack, 'DeadKey') },
    }))
    consumer?.grantOperate(handlerFunction(stack, 'Operator'))
    for (const role of ['DeadLetterKeeperKeeperRole', 'Operator'])
      expect(JSON.stringify(resource(template(), 'AWS::IAM::Policy', role))).toContain('DeadKey')
  })

  it('can be in another stack than the queue and the rule', () => {
    const { stack, dead } = setUpExistingApp({ withoutMapping: true, withoutConsumer: true })
    const other = new Stack(stack.node.root, 'Other')
    const [eventBus, queue, rule] = ['Bus', 'Mine', 'MyRule'].map((id) => stack.node.findChild(id))
    const props = {
      eventBus,
      queue,
      rule,
      source: 'orders',
      monitoring: { topic: new Topic(other, 'Pager') },
    }
    const consumer = new OutboxConsumer(other, 'Consumer', existingConsumer, {
      ...props,
      handler: handlerFunction(other),
    } as never)
    expect(consumer.deadLetterQueue).toBe(dead)
    expect(warningsOf(other)).toEqual([])
  })

  it('is subscribed to a v2 bus', () => {
    const customEventBus = {
      eventBusArn: 'arn:aws:events:eu-west-1:111122223333:event-busv2/shop/abcdefghijklmnopqrstuvwxy',
    }
    const { template } = setUpExistingApp({
      consumer: { eventBus: undefined, rule: undefined, customEventBus },
    })
    expect(JSON.stringify(resource(template(), 'AWS::EventsV2::Subscriber', 'Consumer'))).toContain('"Mine')
  })
})

const importedQueue = (stack: Stack) =>
  Queue.fromQueueArn(stack, 'Imported', 'arn:aws:sqs:eu-west-1:111122223333:q')

const withReceiveCount = (stack: Stack, maxReceiveCount: number) => ({
  queue: {
    deadLetterQueue: {
      queue: new Queue(stack, 'Dead2', { retentionPeriod: Duration.days(14) }),
      maxReceiveCount,
    },
  },
})

it.each<[string, Parameters<typeof setUpExistingApp>[0], string]>([
  [
    'an imported queue',
    (stack) => ({ consumer: { queue: importedQueue(stack) } }),
    '`queue` to be defined in this app',
  ],
  [
    'an imported dead-letter queue',
    (stack) => ({ queue: { deadLetterQueue: { queue: importedQueue(stack), maxReceiveCount: 250 } } }),
    'the dead-letter queue of `queue` to be defined in this app',
  ],
  [
    'a queue without a dead-letter queue',
    { queue: { deadLetterQueue: undefined } },
    '`queue` to have a `deadLetterQueue`',
  ],
  ['`retention` with `queue`', { consumer: { retention: Duration.days(14) } }, 'no `retention` with `queue`'],
  ['`batchSize` with an existing mapping', { consumer: { batchSize: 1 } }, 'no `batchSize` with `queue`'],
  [
    'too low a `maxReceiveCount` for `retry`',
    (stack) => withReceiveCount(stack, 3),
    `to be at least ${consumerSettings(existingConsumer, {}).maxReceiveCount}, got 3`,
  ],
  [
    'a `maxReceiveCount` that is only known at deployment',
    (stack) => withReceiveCount(stack, new CfnParameter(stack, 'Tries', { type: 'Number' }).valueAsNumber),
    'plain numbers',
  ],
  [
    'too low a `maxReceiveCount` for an ordered consumer',
    { definition: ledger },
    `to be at least ${consumerSettings(ledger, {}).maxReceiveCount}, got 250`,
  ],
  [
    'too short a retention for `retry.giveUpAfter`',
    { queue: { retentionPeriod: Duration.days(1) }, consumer: { retry: { giveUpAfter: Duration.days(1) } } },
    'at most half of `retention`',
  ],
  [
    'a dead-letter queue that keeps messages for less than 14 days',
    { dead: { retentionPeriod: undefined } },
    '`retentionPeriod: Duration.days(14)`, got 345600',
  ],
  [
    'a dead-letter queue that keeps messages longer than `keepDeadLettersFor`',
    { consumer: { retry: { keepDeadLettersFor: Duration.days(3) } } },
    '`retentionPeriod: Duration.days(3)`',
  ],
])('synth rejects %s', (_, changes, text) => {
  expect(messageOf(() => setUpExistingApp(changes).template())).toContain(text)
})

it('synth warns about too short a visibility timeout', () => {
  const { stack } = setUpExistingApp({ queue: { visibilityTimeout: Duration.seconds(5) } })
  expect(warningsOf(stack)).toEqual([expect.stringContaining('`visibilityTimeout` to at least 18 s')])
})

it('synth refuses a dead-letter queue that another queue shares', () => {
  const { stack, dead, template } = setUpExistingApp()
  new Queue(stack, 'Another', { deadLetterQueue: { queue: dead, maxReceiveCount: 3 } })
  expect(messageOf(template)).toContain("'Shop/Another/Resource' uses it too")
})

it('synth refuses a dead-letter queue that a queue of another stack shares', () => {
  const { stack, dead, template } = setUpExistingApp()
  const other = new Stack(stack.node.root, 'Other')
  new Queue(other, 'Another', { deadLetterQueue: { queue: dead, maxReceiveCount: 3 } })
  expect(messageOf(template)).toContain("'Other/Another/Resource' uses it too")
})

it('synth accepts a copy of the stack, whose queues have the same logical IDs', () => {
  const { stack } = setUpExistingApp()
  const copy = new Stack(stack.node.root, 'Staging')
  new Queue(copy, 'Mine', { deadLetterQueue: { queue: new Queue(copy, 'Dead'), maxReceiveCount: 250 } })
  expect(warningsOf(stack)).toEqual([])
})

it('synth refuses a mapping that is added after the consumer', () => {
  const { connect, template } = setUpExistingApp({ withoutMapping: true })
  connect()
  expect(messageOf(template)).toContain('Call `addEventSource` before')
})

it('synth warns about a second function that reads the queue', () => {
  const { stack, connect } = setUpExistingApp()
  connect(handlerFunction(stack, 'Old'))
  expect(warningsOf(stack)).toEqual([expect.stringContaining('bypass this consumer')])
})

it('synth warns about a function that drains the dead letters', () => {
  const { stack, dead } = setUpExistingApp()
  handlerFunction(stack, 'Drain').addEventSource(new SqsEventSource(dead))
  expect(warningsOf(stack)).toEqual([
    expect.stringMatching(/Shop\/Drain.* reads the dead-letter queue at 'Shop\/Dead'.*--resend.*isLastTry/),
  ])
})

it('the warning about a function that drains the dead letters can be acknowledged', () => {
  const { stack, dead } = setUpExistingApp()
  handlerFunction(stack, 'Drain').addEventSource(new SqsEventSource(dead))
  Annotations.of(stack.node.findChild('Consumer')).acknowledgeWarning('serverless-outbox:deadLetterReaders')
  expect(warningsOf(stack)).toEqual([])
})

it('synth accepts a disabled mapping on the dead-letter queue', () => {
  const { stack, dead } = setUpExistingApp()
  handlerFunction(stack, 'Drain').addEventSource(new SqsEventSource(dead, { enabled: false }))
  expect(warningsOf(stack)).toEqual([])
})

it.each([
  ['Mine', 'RUNNING', ['bypass this consumer']],
  ['Dead', 'RUNNING', ['reads the dead-letter queue']],
  ['Dead', 'STOPPED', []],
])('a pipe from the queue %s that is %s gives the warnings %j', (id, desiredState, texts) => {
  const { stack } = setUpExistingApp()
  const source = (stack.node.findChild(id) as Queue).queueArn
  const target = new Queue(stack, 'Target').queueArn
  new CfnPipe(stack, 'Pipe', { source, target, desiredState, roleArn: 'arn:aws:iam::111122223333:role/pipe' })
  expect(warningsOf(stack)).toEqual(texts.map((text) => expect.stringContaining(text)))
})
