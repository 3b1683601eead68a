import { App, Duration, Stack } from 'aws-cdk-lib'
import { EventBus, Rule, RuleTargetInput } from 'aws-cdk-lib/aws-events'
import { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import { Queue, QueueEncryption, type QueueProps } from 'aws-cdk-lib/aws-sqs'
import { OutboxConsumer } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { handlerFunction } from '../../support/cdk/consumer-stack.js'
import { shipping } from '../../support/cdk/defined-consumer.js'
import { messageOf, synthErrorsOf, warningsOf } from '../../support/cdk/outbox-stack.js'
import { existingConsumer, setUpExistingApp } from './set-up-existing-app.js'

it.each<[string, Parameters<typeof setUpExistingApp>[0], string]>([
  ['`queue` without `rule`', { consumer: { rule: undefined } }, '`rule` with `queue`'],
  ['`rule` without `queue`', { consumer: { queue: undefined } }, '`queue` with `rule`'],
  ['`filter` with `rule`', { consumer: { filter: { data: { a: [1] } } } }, 'no `filter` with `rule`'],
  [
    'a target without a dead-letter queue',
    { target: { deadLetterQueue: undefined } },
    'has no dead-letter queue',
  ],
])('synth rejects %s', (_, changes, text) => {
  expect(messageOf(() => setUpExistingApp(changes).template())).toContain(text)
})

it.each<[string, Parameters<typeof setUpExistingApp>[0], string]>([
  [
    'an imported rule',
    (stack) => ({
      consumer: { rule: Rule.fromEventRuleArn(stack, 'R', 'arn:aws:events:eu-west-1:111122223333:rule/r') },
    }),
    'is imported',
  ],
  ['a rule that does not target the queue', { rule: { targets: [] } }, 'as a target'],
  ['a rule on another bus', { rule: { eventBus: undefined } }, "does not name the outbox's bus"],
  ['a rule for another source', { consumer: { source: 'shop' } }, 'does not match the source `shop`'],
  ['a rule that misses an event type', { definition: shipping }, 'does not match the type `OrderCancelled`'],
  [
    'a target that changes the message',
    { target: { message: RuleTargetInput.fromEventPath('$.detail.order') } },
    'changes the message',
  ],
])('synth warns about %s', (_, changes, text) => {
  expect(warningsOf(setUpExistingApp(changes).stack)).toEqual([expect.stringContaining(text)])
})

describe("a rule and a queue in the bus's stack, with the function in another", () => {
  function errorsWith(
    undelivered: (consumer: OutboxConsumer, shared: Stack) => Queue | undefined,
    deadProps: QueueProps = {},
  ): string[] {
    const app = new App()
    const [shared, service] = [new Stack(app, 'Events'), new Stack(app, 'Service')]
    const eventBus = new EventBus(shared, 'Bus')
    const dead = new Queue(shared, 'Dead', { retentionPeriod: Duration.days(14), ...deadProps })
    const { fifo } = deadProps
    const queue = new Queue(shared, 'Queue', { fifo, deadLetterQueue: { queue: dead, maxReceiveCount: 250 } })
    const rule = new Rule(shared, 'Rule', { eventBus, eventPattern: { source: ['orders'] } })
    const handler = handlerFunction(service)
    const props = { eventBus, source: 'orders', handler, queue, rule, monitoring: {} }
    const consumer = new OutboxConsumer(service, 'Consumer', existingConsumer, props)
    const messageGroupId = fifo ? 'all' : undefined
    rule.addTarget(new SqsQueue(queue, { messageGroupId, deadLetterQueue: undelivered(consumer, shared) }))
    return synthErrorsOf(service)
  }

  it("gets advice that synthesises: the consumer's dead-letter queue", () => {
    expect(errorsWith(() => undefined)).toEqual([
      expect.stringContaining('deadLetterQueue: consumer.deadLetterQueue'),
    ])
    expect(errorsWith((consumer) => consumer.deadLetterQueue)).toEqual([])
  })

  it.each([{ fifo: true }, { encryption: QueueEncryption.KMS }])(
    'needs a queue of its own if EventBridge cannot send to that one: %j',
    (props) => {
      expect(errorsWith(() => undefined, props)).toEqual([
        expect.stringContaining("a standard queue in the stack 'Events'"),
      ])
      expect(errorsWith((_, shared) => new Queue(shared, 'Undelivered'), props)).toEqual([])
    },
  )
})
