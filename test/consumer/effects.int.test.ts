import { ReceiveMessageCommand, SendMessageCommand, StartMessageMoveTaskCommand } from '@aws-sdk/client-sqs'
import { Duration } from 'aws-cdk-lib'
import type { OutboxEvent } from 'serverless-outbox'
import { AwsError } from 'serverless-outbox/local'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { describe, expect, it } from 'vitest'
import type { ConsumerKind } from './history-consumers.js'
import { type ConsumerCloudSetup, happened, setUpConsumerCloud } from './set-up-cloud.js'

// These tests run the real template, from the writer's transaction to the consumer's inbox.

/** Puts an event into one of a consumer's queues, as EventBridge would. */
async function deliver({ cloud, queues }: ConsumerCloudSetup, kind: ConsumerKind, event: OutboxEvent) {
  const QueueUrl = cloud.physicalId(`Shop/${kind}/Queue`)
  await queues.send(
    new SendMessageCommand({ QueueUrl, MessageBody: JSON.stringify(eventBridgeEvent(event)) }),
  )
}

async function peekDeadLetters({ cloud, queues }: ConsumerCloudSetup, kind: ConsumerKind) {
  const QueueUrl = cloud.physicalId(`Shop/${kind}/DeadLetterQueue`)
  const { Messages = [] } = await queues.send(
    new ReceiveMessageCommand({
      QueueUrl,
      MaxNumberOfMessages: 10,
      MessageAttributeNames: ['All'],
      VisibilityTimeout: 0,
    }),
  )
  return Messages
}

/** Does what "Start DLQ redrive" in the SQS console does, with the consumer's queue as the custom destination. */
async function moveBack({ cloud, queues }: ConsumerCloudSetup, kind: ConsumerKind) {
  const arn = (queue: string) => cloud.attribute(`Shop/${kind}/${queue}`, 'Arn')
  await queues.send(
    new StartMessageMoveTaskCommand({ SourceArn: arn('DeadLetterQueue'), DestinationArn: arn('Queue') }),
  )
}

it.each(['before', 'after'] as const)(
  'a consumer that is killed right %s its commit has each effect once',
  async (moment) => {
    const kinds = ['Standard', 'Fifo', 'Holding'] as const
    const { cloud, publish, history } = await setUpConsumerCloud(kinds)
    const killed = new Set<ConsumerKind>()
    cloud.intercept(async (call, next) => {
      const kind = kinds.find((id) => call.caller.name === cloud.logicalId(`Shop/${id}Function`))
      if (kind === undefined || call.operation !== 'TransactWriteItems' || killed.has(kind)) return next()
      killed.add(kind)
      if (moment === 'after') await next()
      await cloud.kill(`Shop/${kind}Function`)
      throw new AwsError('InternalServerError', 'The caller is gone', 500)
    })
    await publish(happened('a', 1), happened('b', 1))
    // The messages reappear after the visibility timeout.
    await cloud.clock.advance('10m')
    expect(killed.size).toBe(3)
    for (const kind of kinds)
      for (const id of ['a', 'b']) expect(await history(kind, id)).toEqual(['1 first'])
  },
)

it('100 concurrent deliveries of one event have one effect', async () => {
  const setup = await setUpConsumerCloud(['Standard'])
  const event = happened('a', 1)
  await Promise.all(Array.from({ length: 100 }, () => deliver(setup, 'Standard', event)))
  await setup.cloud.clock.advance('10m')
  expect(await setup.history('Standard', 'a')).toEqual(['1 first'])
  expect(await peekDeadLetters(setup, 'Standard')).toEqual([])
  const skipped = await setup.cloud.metrics({
    name: 'DuplicatesSkipped',
    dimensions: { service: 'Standard' },
  })
  expect(skipped.reduce((sum, { value, count }) => sum + value * count, 0)).toBe(99)
})

it('an event that always fails becomes a dead letter, and the others of its transaction take effect', async () => {
  const kinds = ['Standard', 'Fifo'] as const
  const setup = await setUpConsumerCloud(kinds, { retry: { giveUpAfter: Duration.minutes(2) } })
  await setup.publish(happened('a', 1), happened('b', 1, 'fails'), happened('c', 1))
  await setup.cloud.clock.advance('3m')
  for (const kind of kinds) {
    const histories = await Promise.all(['a', 'b', 'c'].map((id) => setup.history(kind, id)))
    expect(histories, kind).toEqual([['1 first'], [], ['1 first']])
    expect(await peekDeadLetters(setup, kind)).toHaveLength(1)
  }
})

describe('in an ordered consumer, an early event', () => {
  const setUp = () => setUpConsumerCloud(['Holding'], { hold: { deadline: Duration.minutes(4) } })

  it('waits for the missing events, and is then handled in order', async () => {
    const setup = await setUp()
    const { cloud, history } = setup
    await deliver(setup, 'Holding', happened('a', 3))
    await cloud.clock.advance('1m')
    await deliver(setup, 'Holding', happened('a', 2))
    await cloud.clock.advance('1m')
    expect(await history('Holding', 'a')).toEqual([])
    await deliver(setup, 'Holding', happened('a', 1))
    await cloud.clock.advance('1m')
    expect(await history('Holding', 'a')).toEqual(['1 first', '2 next', '3 next'])
  })

  it('becomes a dead letter that names the missing versions, and is handled if it is redriven after they arrive', async () => {
    const setup = await setUp()
    const { cloud, history } = setup
    await deliver(setup, 'Holding', happened('a', 1))
    await deliver(setup, 'Holding', happened('a', 5))
    await cloud.clock.advance('3m')
    expect(await peekDeadLetters(setup, 'Holding')).toEqual([])
    await cloud.clock.advance('2m')
    expect(await peekDeadLetters(setup, 'Holding')).toMatchObject([
      {
        MessageAttributes: {
          reason: { StringValue: 'GapNotFilled' },
          missing: { StringValue: 'versions 2 to 4' },
        },
      },
    ])
    expect(await history('Holding', 'a')).toEqual(['1 first'])

    for (const version of [2, 3, 4]) await deliver(setup, 'Holding', happened('a', version))
    await moveBack(setup, 'Holding')
    await cloud.clock.advance('2m')
    expect((await history('Holding', 'a')).at(-1)).toBe('5 next')
  })
})
