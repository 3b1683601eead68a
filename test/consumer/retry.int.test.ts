import {
  DeleteMessageCommand,
  PurgeQueueCommand,
  ReceiveMessageCommand,
  SendMessageBatchCommand,
  SendMessageCommand,
} from '@aws-sdk/client-sqs'
import { GetCommand } from '@aws-sdk/lib-dynamodb'
import { Duration, type Stack } from 'aws-cdk-lib'
import { AttributeType, TableV2 } from 'aws-cdk-lib/aws-dynamodb'
import type { ConsumerRetryProps, TransactionalOutbox } from 'serverless-outbox/cdk'
import { AwsError } from 'serverless-outbox/local'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { expect, it } from 'vitest'
import { setUpOutboxCloud } from '../support/cloud/outbox-cloud.js'
import { thingHappened } from '../support/events.js'
import { orderDeskFunction } from './order-desk-function.js'

const KINDS = {
  Standard: { events: [thingHappened] },
  Fifo: { events: [thingHappened], fifo: true },
  Holding: { allEventsOf: 'Thing', hold: {} },
} as const
type Desk = keyof typeof KINDS

function addDesk(stack: Stack, outbox: TransactionalOutbox, id: Desk, retry: ConsumerRetryProps): void {
  const keys = { partitionKey: 'pk' }
  const table = new TableV2(stack, `${id}Table`, {
    partitionKey: { name: keys.partitionKey, type: AttributeType.STRING },
    timeToLiveAttribute: 'expiresAt',
  })
  const handler = orderDeskFunction(stack, `${id}Function`, { HOLDS: String(id === 'Holding') })
  table.grant(handler, 'dynamodb:UpdateItem')
  outbox.addConsumer(id, { scope: stack, handler, inbox: { table, keys }, retry, ...KINDS[id] })
}

async function start(customEventBus: boolean, desks: readonly Desk[], retry: ConsumerRetryProps = {}) {
  const { cloud, outbox, documents, queues } = await setUpOutboxCloud(
    () => ({
      ...(customEventBus && { customEventBus }),
      sweeper: { interval: Duration.hours(1) },
      monitoring: false,
    }),
    {},
    {},
    (stack, construct) => {
      for (const desk of desks) addDesk(stack, construct, desk, retry)
    },
  )
  return {
    cloud,
    queues,
    publish: (aggregateId: string, aggregateVersion: number, text = 'x') =>
      outbox.transact((tx) =>
        tx.publish(thingHappened.create({ aggregateId, aggregateVersion, data: { text } })),
      ),
    async history(desk: Desk, aggregateId: string): Promise<string[]> {
      const TableName = cloud.physicalId(`Shop/${desk}Table`)
      const { Item } = await documents.send(
        new GetCommand({ TableName, Key: { pk: `HISTORY#${aggregateId}` } }),
      )
      return Item?.['history'] ?? []
    },
    async takeDeadLetters(desk: Desk) {
      const QueueUrl = cloud.physicalId(`Shop/${desk}/DeadLetterQueue`)
      const { Messages = [] } = await queues.send(
        new ReceiveMessageCommand({ QueueUrl, MaxNumberOfMessages: 10, MessageAttributeNames: ['All'] }),
      )
      for (const { ReceiptHandle } of Messages)
        await queues.send(new DeleteMessageCommand({ QueueUrl, ReceiptHandle }))
      return Messages
    },
  }
}

const REJECTED = {
  MessageAttributes: { reason: { StringValue: 'AddressRejected' }, attempts: { StringValue: '1' } },
}

it.each([
  ['a classic bus', false, ['Standard', 'Fifo']],
  ['a custom bus', true, ['Standard', 'Fifo', 'Holding']],
] as const)(
  'on %s, nothing dies while a table is down for an hour, but a permanent error does',
  async (_, isCustom, desks) => {
    const { cloud, queues, publish, history, takeDeadLetters } = await start(isCustom, desks)
    const functions = desks.map((desk) => cloud.logicalId(`Shop/${desk}Function`))
    let isDown = true
    cloud.intercept(async (call, next) => {
      if (isDown && call.operation === 'TransactWriteItems' && functions.includes(call.caller.name))
        throw new AwsError('ResourceNotFoundException', 'The table is down', 400)
      return next()
    })

    const ids = ['a', 'b', 'c', 'd', 'e', 'f']
    for (const id of ids) {
      await publish(id, 1)
      await cloud.clock.advance('10m')
    }
    // In a FIFO queue, and with `hold`, this one waits behind the first.
    await publish('a', 2)
    await cloud.clock.advance('1m')
    for (const desk of desks) {
      expect(await history(desk, 'a')).toEqual([])
      const service = cloud.attribute(`Shop/${desk}/Queue`, 'QueueName')
      const ages = await cloud.metrics({ name: 'ConsumerRetryAge', dimensions: { service } })
      expect(Math.max(...ages.map(({ value }) => value))).toBeGreaterThanOrEqual(45 * 60)
    }

    isDown = false
    await cloud.clock.advance('16m')
    for (const desk of desks) {
      for (const id of ids.slice(1)) expect(await history(desk, id)).toEqual(['1 first'])
      if (desk === 'Standard') expect(await history(desk, 'a')).toHaveLength(2)
      else expect(await history(desk, 'a')).toEqual(['1 first', '2 next'])
      expect(await takeDeadLetters(desk)).toEqual([])
    }

    await publish('z', 1, 'rejected')
    await publish('z', 2)
    await cloud.clock.advance('5s')
    expect(await history('Fifo', 'z')).toEqual(['2 first'])
    const letters = await Promise.all(desks.map(takeDeadLetters))
    expect(letters).toMatchObject(desks.map(() => [REJECTED]))

    // A redrive that fails again within SQS's five minutes of deduplication must not be swallowed.
    const MessageBody = letters[desks.indexOf('Fifo')]?.[0]?.Body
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
    expect(await takeDeadLetters('Fifo')).toMatchObject([{ ...REJECTED, Body: MessageBody }])
  },
)

it('an event that always crashes the function dies alone, and the rest of its batch takes effect', async () => {
  const desks = ['Standard', 'Fifo', 'Holding'] as const
  const { cloud, queues, history, takeDeadLetters } = await start(false, desks, {
    giveUpAfter: Duration.minutes(20),
    backoffBase: Duration.minutes(2),
  })
  const event = (aggregateId: string, aggregateVersion: number, text = 'x') =>
    thingHappened.create({ aggregateId, aggregateVersion, data: { text } })
  const crasher = event('a', 2, 'crashes')
  const events = [
    event('a', 1),
    crasher,
    event('a', 3),
    ...[1, 2, 3, 4].map((version) => event('b', version)),
  ]
  for (const desk of desks)
    await queues.send(
      new SendMessageBatchCommand({
        QueueUrl: cloud.physicalId(`Shop/${desk}/Queue`),
        Entries: events.map((each, index) => ({
          Id: String(index),
          MessageBody: JSON.stringify(eventBridgeEvent(each)),
          ...(desk === 'Fifo' && { MessageGroupId: each.aggregateId }),
        })),
      }),
    )

  await cloud.clock.advance('21m')
  for (const desk of desks) {
    expect(await history(desk, 'b'), desk).toHaveLength(4)
    expect(await history(desk, 'a'), desk).toHaveLength(desk === 'Standard' ? 2 : 1)
    const tries = cloud
      .logLines(`Shop/${desk}Function`)
      .filter((line) => line.includes('Trying an event again'))
    expect(
      tries.filter((line) => line.includes(crasher.eventId)),
      desk,
    ).not.toEqual([])
  }

  // Each crash costs a cold start, and only a FIFO group has events that depend on how the loop ends.
  for (const desk of ['Standard', 'Holding'])
    await queues.send(new PurgeQueueCommand({ QueueUrl: cloud.physicalId(`Shop/${desk}/Queue`) }))
  await cloud.clock.advance('3h')
  expect(await history('Fifo', 'a')).toEqual(['1 first', '3 gap'])
  expect(await takeDeadLetters('Fifo')).toMatchObject([
    {
      MessageAttributes: {
        eventId: { StringValue: crasher.eventId },
        reason: { StringValue: 'NoTriesLeft' },
      },
    },
  ])
})
