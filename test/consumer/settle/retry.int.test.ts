import {
  DeleteMessageCommand,
  PurgeQueueCommand,
  ReceiveMessageCommand,
  SendMessageBatchCommand,
  SendMessageCommand,
} from '@aws-sdk/client-sqs'
import { Duration } from 'aws-cdk-lib'
import { AwsError } from 'serverless-outbox/local'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { expect, it } from 'vitest'
import type { ConsumerKind } from '../history-consumers.js'
import { type ConsumerCloudSetup, happened, setUpConsumerCloud } from '../set-up-cloud.js'

async function takeDeadLetters({ cloud, queues }: ConsumerCloudSetup, kind: ConsumerKind) {
  const QueueUrl = cloud.physicalId(`Shop/${kind}/DeadLetterQueue`)
  const { Messages = [] } = await queues.send(
    new ReceiveMessageCommand({ QueueUrl, MaxNumberOfMessages: 10, MessageAttributeNames: ['All'] }),
  )
  for (const { ReceiptHandle } of Messages)
    await queues.send(new DeleteMessageCommand({ QueueUrl, ReceiptHandle }))
  return Messages
}

/** Every check of a held event costs an invocation, and these tests hold one for up to 20 minutes. */
const hold = { retryAfter: Duration.minutes(2) }

const REJECTED = {
  MessageAttributes: { reason: { StringValue: 'AddressRejected' }, attempts: { StringValue: '1' } },
}

it.each([
  ['a classic bus', false, ['Standard', 'Fifo']],
  ['a v2 bus', true, ['Standard', 'Fifo', 'Holding']],
] as const)(
  'on %s, a table that is down for an hour causes no dead letter, but a PermanentError does',
  async (_, customEventBus, kinds) => {
    const setup = await setUpConsumerCloud(kinds, { customEventBus, hold })
    const { cloud, queues, publish, history } = setup
    const functions = kinds.map((kind) => cloud.logicalId(`Shop/${kind}Function`))
    let isDown = true
    cloud.intercept(async (call, next) => {
      if (isDown && call.operation === 'TransactWriteItems' && functions.includes(call.caller.name))
        throw new AwsError('ResourceNotFoundException', 'The table is down', 400)
      return next()
    })

    const ids = ['a', 'b', 'c']
    for (const id of ids) {
      await publish(happened(id, 1))
      await cloud.clock.advance('20m')
    }
    // In a FIFO queue, and in an ordered consumer, this one waits behind the first.
    await publish(happened('a', 2))
    await cloud.clock.advance('1m')
    for (const kind of kinds) {
      expect(await history(kind, 'a')).toEqual([])
      const service = cloud.attribute(`Shop/${kind}/Queue`, 'QueueName')
      const ages = await cloud.metrics({ name: 'ConsumerRetryAge', dimensions: { service } })
      expect(Math.max(...ages.map(({ value }) => value))).toBeGreaterThanOrEqual(45 * 60)
    }

    isDown = false
    await cloud.clock.advance('16m')
    for (const kind of kinds) {
      for (const id of ids.slice(1)) expect(await history(kind, id)).toEqual(['1 first'])
      if (kind === 'Standard') expect(await history(kind, 'a')).toHaveLength(2)
      else expect(await history(kind, 'a')).toEqual(['1 first', '2 next'])
      expect(await takeDeadLetters(setup, kind)).toEqual([])
    }

    await publish(happened('z', 1, 'rejected'))
    await publish(happened('z', 2))
    await cloud.clock.advance('5s')
    expect(await history('Fifo', 'z')).toEqual(['2 first'])
    const letters = await Promise.all(kinds.map((kind) => takeDeadLetters(setup, kind)))
    expect(letters).toMatchObject(kinds.map(() => [REJECTED]))

    // A redrive that fails again within SQS's five minutes of deduplication must still become a dead letter.
    const MessageBody = letters[kinds.indexOf('Fifo')]?.[0]?.Body
    const QueueUrl = cloud.physicalId('Shop/Fifo/Queue')
    await queues.send(
      new SendMessageCommand({
        QueueUrl,
        MessageBody,
        MessageGroupId: 'z',
        MessageDeduplicationId: 'redrive',
      }),
    )
    await cloud.clock.advance('5s')
    expect(await takeDeadLetters(setup, 'Fifo')).toMatchObject([{ ...REJECTED, Body: MessageBody }])
  },
)

it('an event that always crashes the function becomes the only dead letter, and the rest of its batch takes effect', async () => {
  const kinds = ['Standard', 'Fifo', 'Holding'] as const
  const retry = { giveUpAfter: Duration.minutes(20), backoffBase: Duration.minutes(2) }
  const setup = await setUpConsumerCloud(kinds, { retry, hold })
  const { cloud, queues, history } = setup
  const crasher = happened('a', 2, 'crashes')
  const events = [
    happened('a', 1),
    crasher,
    happened('a', 3),
    ...[1, 2, 3, 4].map((version) => happened('b', version)),
  ]
  for (const kind of kinds)
    await queues.send(
      new SendMessageBatchCommand({
        QueueUrl: cloud.physicalId(`Shop/${kind}/Queue`),
        Entries: events.map((each, index) => ({
          Id: String(index),
          MessageBody: JSON.stringify(eventBridgeEvent(each)),
          ...(kind === 'Fifo' && { MessageGroupId: each.aggregateId }),
        })),
      }),
    )

  await cloud.clock.advance('21m')
  for (const kind of kinds) {
    expect(await history(kind, 'b'), kind).toHaveLength(4)
    expect(await history(kind, 'a'), kind).toHaveLength(kind === 'Standard' ? 2 : 1)
    const tries = cloud
      .logLines(`Shop/${kind}Function`)
      .filter((line) => line.includes('Trying an event again'))
    expect(
      tries.filter((line) => line.includes(crasher.eventId)),
      kind,
    ).not.toEqual([])
  }

  // Each crash costs a cold start, and only a FIFO group has events that depend on how the loop ends.
  for (const kind of ['Standard', 'Holding'])
    await queues.send(new PurgeQueueCommand({ QueueUrl: cloud.physicalId(`Shop/${kind}/Queue`) }))
  await cloud.clock.advance('3h')
  expect(await history('Fifo', 'a')).toEqual(['1 first', '3 gap'])
  expect(await takeDeadLetters(setup, 'Fifo')).toMatchObject([
    {
      MessageAttributes: {
        eventId: { StringValue: crasher.eventId },
        reason: { StringValue: 'NoTriesLeft' },
      },
    },
  ])
})
