import { Duration, type Stack } from 'aws-cdk-lib'
import { Match } from 'aws-cdk-lib/assertions'
import { Rule } from 'aws-cdk-lib/aws-events'
import { SqsQueue } from 'aws-cdk-lib/aws-events-targets'
import { SqsEventSource } from 'aws-cdk-lib/aws-lambda-event-sources'
import { Queue } from 'aws-cdk-lib/aws-sqs'
import type { TransactionalOutbox } from 'serverless-outbox/cdk'
import { expect, it } from 'vitest'
import {
  handlerFunction,
  ORDERED,
  setUpConsumerStack,
  TRANSACTIONAL,
} from '../../support/cdk/consumer-stack.js'
import { warningsOf } from '../../support/cdk/outbox-stack.js'

const BATCH = { definition: { effects: 'transaction', batch: { maxEvents: 50 } } } as const
const MAPPING = 'AWS::Lambda::EventSourceMapping'

function ownQueue(stack: Stack) {
  const retentionPeriod = Duration.days(14)
  const queue = new Queue(stack, 'Dead', { retentionPeriod })
  const settings = { retentionPeriod, visibilityTimeout: Duration.minutes(2) }
  const own = new Queue(stack, 'Own', { ...settings, deadLetterQueue: { queue, maxReceiveCount: 250 } })
  const { eventBus } = stack.node.findChild('Outbox') as TransactionalOutbox
  const eventPattern = { source: ['orders'], detailType: ['OrderPaid'] }
  const targets = [
    new SqsQueue(own, { deadLetterQueue: new Queue(stack, 'Undelivered', { retentionPeriod }) }),
  ]
  return { queue: own, rule: new Rule(stack, 'Rule', { eventBus, eventPattern, targets }) }
}

it.each<[string, (stack: Stack) => object, number, unknown, number]>([
  ['by default', () => ({}), 50, 1, 2],
  [
    "with the user's values",
    () => ({ batchSize: 200, maxBatchingWindow: Duration.seconds(5), maxConcurrency: 4 }),
    200,
    5,
    4,
  ],
  [
    'without a window, which allows only ten',
    () => ({ maxBatchingWindow: Duration.seconds(0) }),
    10,
    Match.absent(),
    2,
  ],
  ["for the user's queue", ownQueue, 50, 1, 2],
])('sizes the mapping %s', (_, props, BatchSize, MaximumBatchingWindowInSeconds, MaximumConcurrency) => {
  const { template, stack } = setUpConsumerStack((scope) => ({ ...BATCH, ...props(scope) }))
  template().hasResourceProperties(MAPPING, {
    BatchSize,
    MaximumBatchingWindowInSeconds,
    ScalingConfig: { MaximumConcurrency },
  })
  expect(warningsOf(stack)).toEqual([])
})

it("leaves the user's own mapping as it is", () => {
  const { template } = setUpConsumerStack((stack) => {
    const [{ queue, rule }, handler] = [ownQueue(stack), handlerFunction(stack)]
    handler.addEventSource(new SqsEventSource(queue, { batchSize: 7, reportBatchItemFailures: true }))
    return { ...BATCH, queue, rule, handler }
  })
  const absent = Match.absent()
  template().hasResourceProperties(MAPPING, {
    BatchSize: 7,
    MaximumBatchingWindowInSeconds: absent,
    ScalingConfig: absent,
  })
})

it('changes no right, and no resource but the mapping and the alarm that depends on its batch size', () => {
  const [single, batch] = [TRANSACTIONAL, BATCH].map(
    (props) =>
      setUpConsumerStack({ ...props, visibilityTimeout: Duration.minutes(5) })
        .template()
        .toJSON()['Resources'],
  )
  expect(Object.keys(batch)).toEqual(Object.keys(single))
  const changed = Object.keys(batch).filter((id) => JSON.stringify(batch[id]) !== JSON.stringify(single[id]))
  expect(changed.map((id) => batch[id].Type)).toEqual([MAPPING, 'AWS::CloudWatch::Alarm'])
})

it('refuses a FIFO queue, and `batch` among the props', () => {
  expect(() => setUpConsumerStack({ ...BATCH, fifo: true })).toThrow(
    /no FIFO queue with `batch`.*standard queue/,
  )
  expect(() => setUpConsumerStack({ ...TRANSACTIONAL, batch: { maxEvents: 5 } })).toThrow(
    /`batch`.*`defineConsumer`/,
  )
})

it('says that `batch` set the window, if the visibility timeout is too short for it', () => {
  const short = { visibilityTimeout: Duration.seconds(18) }
  expect(() => setUpConsumerStack({ ...BATCH, ...short })).toThrow(
    /`visibilityTimeout` to be 19 to .*`batch` sets that window to 1 second by default/,
  )
  expect(() => setUpConsumerStack({ ...BATCH, ...short, maxBatchingWindow: Duration.seconds(1) })).toThrow(
    "(at least six times the handler's timeout plus `maxBatchingWindow`)",
  )
  const { stack } = setUpConsumerStack((scope) => ({
    ...BATCH,
    ...ownQueue(scope),
    handler: handlerFunction(scope, 'Slow', { timeout: Duration.seconds(20) }),
  }))
  expect(JSON.stringify(warningsOf(stack))).toMatch(/at least 121 s.*`batch` sets that window to 1 second/)
})

it.each([
  ['with `batch`', BATCH],
  ['without `batch`', TRANSACTIONAL],
])('takes `null` for a prop that is left out, %s', (_, base) => {
  const setUp = (props: object) => setUpConsumerStack({ ...base, ...props })
  const names = ['maxBatchingWindow', 'batchSize', 'maxConcurrency', 'visibilityTimeout', 'retention']
  const others = ['filter', 'queue', 'rule', 'backlogAlarmAfter', 'encryptionKey']
  const nulls = Object.fromEntries([...names, ...others].map((name) => [name, null]))
  expect(setUp(nulls).template().toJSON()).toEqual(setUp({}).template().toJSON())
})

it.each([
  ['inbox', ['table', 'ttl']],
  ['retry', ['giveUpAfter', 'backoffBase', 'backoffCap', 'keepDeadLettersFor']],
  ['hold', ['deadline', 'retryAfter']],
])('takes `null` for a member of `%s` that is left out', (prop, names) => {
  const templateWith = (members: object): unknown =>
    setUpConsumerStack({ ...ORDERED, [prop]: members })
      .template()
      .toJSON()
  expect(templateWith(Object.fromEntries(names.map((name) => [name, null])))).toEqual(templateWith({}))
})
