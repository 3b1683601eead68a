import { ChangeMessageVisibilityCommand, SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it } from 'vitest'
import { on } from '../../../lib/consumer/message/subscription.js'
import type { HoldSettings } from '../../../lib/consumer/setup/consumer-options.js'
import type { OutboxEvent } from '../../../lib/event/event-types.js'
import { eventBridgeEvent, sqsEvent } from '../../../lib/testing/index.js'
import { useDynamoDbEngine } from '../../support/dynamodb-engine.js'
import { orderMoved, orderPaid, payment } from '../../support/events.js'
import { setUpSqs } from '../../support/mocked-sqs.js'
import { setUpOrderConsumer } from '../../support/order-consumer.js'
import { capturedOutput } from '../../support/output.js'
import { DAY, eventBatch, failures, stubRetryVariables } from '../set-up.js'

// SQS is mocked here. effects.int.test.ts tests `hold` with the local cloud's queues.
const output = capturedOutput()
const engine = useDynamoDbEngine()
const sqs = setUpSqs(mockClient(SQSClient))

const HOLD = { deadlineSeconds: 60, retrySeconds: 5, queueUrl: 'queue', deadLetterQueueUrl: 'dead' }

async function setUp(hold: Partial<HoldSettings> = {}) {
  const table = await engine.table()
  const { tableName, client } = table
  return setUpOrderConsumer(table, {
    allEventsOf: 'Order',
    inbox: { effects: 'transaction', tableName, client },
    hold: { start: 'here', ...HOLD, ...hold },
  })
}

const late = (event: OutboxEvent) =>
  sqsEvent([eventBridgeEvent(event)], { sentAt: new Date(Date.now() - 60_000) })
const nothingFailed = failures()
const failed = failures(0)

describe('an early event', () => {
  it('waits in the queue, without an effect, until the missing event arrives', async () => {
    const setup = await setUp()
    await setup.handler(eventBatch(payment('o', 1)))
    const early = payment('o', 3)
    const message = eventBatch(early)
    expect(await setup.handler(message)).toEqual(failed)
    expect(sqs.commandCalls(ChangeMessageVisibilityCommand).map(({ args }) => args[0].input)).toEqual([
      { QueueUrl: 'queue', ReceiptHandle: message.Records[0]?.receiptHandle, VisibilityTimeout: 5 },
    ])
    expect(await setup.handler(eventBatch(payment('o', 2)))).toEqual(nothingFailed)
    expect(await setup.handler(message)).toEqual(nothingFailed)
    expect(setup.seenOrder).toEqual(['1 first', '2 next', '3 next'])
  })

  it('becomes a dead letter at its deadline, which names the missing versions', async () => {
    const setup = await setUp()
    await setup.handler(eventBatch(payment('o', 1)))
    const early = payment('o', 5)
    const message = late(early)
    expect(await setup.handler(message)).toEqual(nothingFailed)
    expect(sqs.commandCalls(SendMessageCommand).map(({ args }) => args[0].input)).toEqual([
      {
        QueueUrl: 'dead',
        MessageBody: message.Records[0]?.body,
        MessageAttributes: expect.objectContaining({
          reason: { DataType: 'String', StringValue: 'GapNotFilled' },
          missing: { DataType: 'String', StringValue: 'versions 2 to 4' },
          eventId: { DataType: 'String', StringValue: early.eventId },
          aggregateId: { DataType: 'String', StringValue: 'o' },
        }),
      },
    ])
    expect(output()).toContain('versions 2 to 4')
    expect(await setup.payments('o')).toBe(1)
  })

  it('still waits after an hour in the queue, because the deadline starts at the first receive', async () => {
    const setup = await setUp({ start: 'first' })
    const sentAt = new Date(Date.now() - 3_600_000)
    const shuffled = [3, 1, 2].map((version) => {
      const { Records } = sqsEvent([eventBridgeEvent(payment('o', version))], { sentAt })
      const [record] = Records
      if (record === undefined) throw new TypeError('One')
      const attributes = { ...record.attributes, ApproximateFirstReceiveTimestamp: String(Date.now()) }
      return { Records: [{ ...record, attributes }] }
    })
    for (const message of shuffled) await setup.handler(message)
    for (const message of shuffled) await setup.handler(message)
    expect(setup.seenOrder).toEqual(['1 first', '2 next', '3 next'])
    expect(sqs.commandCalls(SendMessageCommand)).toEqual([])
  })

  it('becomes a dead letter even if its aggregate ID has a character that SQS refuses', async () => {
    const setup = await setUp({ start: 'first' })
    expect(await setup.handler(late(payment('o\u0001', 5)))).toEqual(nothingFailed)
    expect(sqs.commandCalls(SendMessageCommand)[0]?.args[0].input.MessageAttributes).toMatchObject({
      aggregateId: { StringValue: 'o?' },
    })
  })

  it('cannot be held in a FIFO queue, so the consumer refuses that queue', async () => {
    const setup = await setUp()
    const fifo = sqsEvent([eventBridgeEvent(payment('o', 1)).detail], { queueName: 'orders.fifo' })
    await expect(setup.handler(fifo)).rejects.toMatchObject({
      code: 'INVALID_CONFIGURATION',
      details: { path: 'hold' },
    })
  })

  it('stays in the queue when the dead-letter queue is down', async () => {
    const setup = await setUp()
    await setup.handler(eventBatch(payment('o', 1)))
    sqs.on(SendMessageCommand).rejects(new Error('down'))
    expect(await setup.handler(late(payment('o', 5)))).toEqual(failed)
  })

  it("does not block another aggregate's event", async () => {
    const setup = await setUp()
    await setup.handler(eventBatch(payment('o', 1)))
    expect(await setup.handler(eventBatch(payment('o', 3), payment('p', 1)))).toEqual(failed)
    expect(await setup.payments('p')).toBe(1)
  })

  it('causes an error if EventBridge invokes the function without a queue', async () => {
    const setup = await setUp({ start: 'first' })
    await expect(setup.handler(eventBridgeEvent(payment('o', 2)))).rejects.toThrow('put a queue in between')
  })
})

describe('an early event with `retry`', () => {
  const deliverEarlyEvent = async (attempt: number, seconds: number) => {
    stubRetryVariables()
    const setup = await setUp({ start: 'first', deadlineSeconds: 2 * DAY })
    const sentAt = new Date(Date.now() - seconds * 1000)
    return setup.handler(sqsEvent([eventBridgeEvent(payment('o', 2))], { attempt, sentAt }))
  }

  it('is checked less often as it gets older, and keeps waiting after `giveUpAfter`', async () => {
    expect(await deliverEarlyEvent(3, 30)).toEqual(failed)
    expect(await deliverEarlyEvent(200, DAY + 1)).toEqual(failed)
    const calls = sqs.commandCalls(ChangeMessageVisibilityCommand)
    expect(calls.map(({ args }) => args[0].input.VisibilityTimeout)).toEqual([5, 900])
  })

  it('becomes a dead letter with a reason at its last receive, before SQS moves it', async () => {
    expect(await deliverEarlyEvent(210, 60)).toEqual(nothingFailed)
    expect(sqs.commandCalls(SendMessageCommand)[0]?.args[0].input.MessageAttributes).toMatchObject({
      reason: { StringValue: 'GapNotFilled' },
      attempts: { StringValue: '210' },
    })
  })
})

describe('the first event that the consumer sees of an aggregate', () => {
  it("is handled at any version with `start: 'here'`", async () => {
    const setup = await setUp({ start: 'here' })
    expect(await setup.handler(eventBatch(payment('o', 50)))).toEqual(nothingFailed)
  })

  it("waits for version 1 with `start: 'first'`", async () => {
    const setup = await setUp({ start: 'first' })
    const second = eventBatch(payment('o', 2))
    expect(await setup.handler(second)).toEqual(failed)
    expect(await setup.handler(eventBatch(payment('o', 1)))).toEqual(nothingFailed)
    expect(await setup.handler(second)).toEqual(nothingFailed)
    expect(setup.seenOrder).toEqual(['1 first', '2 next'])
  })
})

it('an event without a handler has no effect, and leaves no gap', async () => {
  const setup = await setUp()
  const moved = orderMoved.create({ aggregateId: 'o', aggregateVersion: 2, data: { to: 'x' } })
  await setup.handler(eventBatch(payment('o', 1)))
  expect(await setup.handler(eventBatch(moved))).toEqual(nothingFailed)
  expect(await setup.handler(eventBatch(payment('o', 3)))).toEqual(nothingFailed)
  expect(setup.seenOrder).toEqual(['1 first', '3 next'])
})

it.each([
  ['leaveForReplay', ['2 old']],
  ['ignore', []],
] as const)(
  "with `onUnknown: '%s'`, a handler that is added later gets %j from replays",
  async (onUnknown, expected) => {
    const table = await engine.table()
    const common = { allEventsOf: 'Order', hold: { start: 'first', ...HOLD }, onUnknown } as const
    const before = setUpOrderConsumer(table, { ...common, events: [on(orderMoved, () => undefined)] })
    const moved = (aggregateVersion: number) =>
      orderMoved.create({ aggregateId: 'o', aggregateVersion, data: { to: 'x' } })
    const unknown = payment('o', 2)
    expect(await before.handler(eventBatch(unknown))).toEqual(failed)
    for (const event of [moved(1), unknown, unknown, moved(3), payment('o')])
      expect(await before.handler(eventBatch(event))).toEqual(nothingFailed)

    const later = setUpOrderConsumer(table, common)
    const replay = sqsEvent([eventBridgeEvent(unknown, { isReplay: true })])
    for (const message of [replay, replay]) expect(await later.handler(message)).toEqual(nothingFailed)
    expect(later.seenOrder).toEqual(expected)
  },
)

it('an event without a version is handled immediately', async () => {
  const setup = await setUp({ start: 'first' })
  const event = orderPaid.create({ aggregateId: 'o', data: { cents: 1, currency: 'EUR' } })
  expect(await setup.handler(eventBatch(event))).toEqual(nothingFailed)
})
