import { ChangeMessageVisibilityCommand, SendMessageCommand, SQSClient } from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it } from 'vitest'
import type { OutboxEvent } from '../../../lib/event/event-types.js'
import { type ConsumerOrder, createConsumer, defineConsumer } from '../../../lib/index.js'
import { eventBridgeEvent, sqsEvent } from '../../../lib/testing/index.js'
import { useDynamoDbEngine } from '../../support/dynamodb-engine.js'
import { orderMoved, orderPaid, payment } from '../../support/events.js'
import { setUpSqs } from '../../support/mocked-sqs.js'
import { setUpOrderConsumer } from '../../support/order-consumer.js'
import { capturedOutput, emittedWarnings } from '../../support/output.js'
import { DAY, eventBatch, failures, stubHoldVariables } from '../set-up.js'

// SQS is mocked here. effects.int.test.ts tests an ordered consumer with the local cloud's queues.
const output = capturedOutput()
emittedWarnings()
const engine = useDynamoDbEngine()
const sqs = setUpSqs(mockClient(SQSClient))

async function setUp(order: ConsumerOrder = 'fromHere', deadlineSeconds = 60) {
  stubHoldVariables(deadlineSeconds, 5)
  return setUpOrderConsumer(await engine.table(), { order })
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
      {
        QueueUrl: process.env['OUTBOX_CONSUMER_QUEUE_URL'],
        ReceiptHandle: message.Records[0]?.receiptHandle,
        VisibilityTimeout: 5,
      },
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
        QueueUrl: process.env['OUTBOX_CONSUMER_DEAD_LETTER_QUEUE_URL'],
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
    const setup = await setUp('fromFirst')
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
    const setup = await setUp('fromFirst')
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
      details: { path: 'order' },
    })
  })

  it('is left to a second queue that has delivered it, and is logged once it is stuck', async () => {
    const setup = await setUp('fromFirst')
    const sentAt = new Date(Date.now() - 600_000)
    const message = sqsEvent([eventBridgeEvent(payment('o', 5))], { queueName: 'other', sentAt })

    expect(await setup.handler(message)).toEqual(failed)

    expect(sqs.calls()).toEqual([])
    expect(JSON.stringify(output())).toContain('An aggregate is stuck')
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
    const setup = await setUp('fromFirst')
    await expect(setup.handler(eventBridgeEvent(payment('o', 2)))).rejects.toThrow('put a queue in between')
  })
})

describe('an early event that keeps waiting', () => {
  const deliverEarlyEvent = async (attempt: number, seconds: number) => {
    const setup = await setUp('fromFirst', 2 * DAY)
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
  it("is handled at any version with `order: 'fromHere'`", async () => {
    const setup = await setUp('fromHere')
    expect(await setup.handler(eventBatch(payment('o', 50)))).toEqual(nothingFailed)
  })

  it("waits for version 1 with `order: 'fromFirst'`", async () => {
    const setup = await setUp('fromFirst')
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

it('a handler that is added later gets the skipped events from a replay, once', async () => {
  const table = await engine.table()
  stubHoldVariables(60, 5)
  const later = setUpOrderConsumer(table, { order: 'fromFirst' })
  const before = createConsumer(
    defineConsumer('payments', { events: [orderMoved], effects: 'transaction', order: 'fromFirst' }),
    { OrderMoved: () => undefined },
    { client: table.client },
  )
  const moved = (aggregateVersion: number) =>
    orderMoved.create({ aggregateId: 'o', aggregateVersion, data: { to: 'x' } })
  const unknown = payment('o', 2)
  expect(await before(eventBatch(unknown))).toEqual(failed)
  for (const event of [moved(1), unknown, unknown, moved(3), payment('o')])
    expect(await before(eventBatch(event))).toEqual(nothingFailed)

  const replay = sqsEvent([eventBridgeEvent(unknown, { isReplay: true })])
  for (const message of [replay, replay]) expect(await later.handler(message)).toEqual(nothingFailed)
  expect(later.seenOrder).toEqual(['2 old'])
})

it('an event without a version is handled immediately', async () => {
  const setup = await setUp('fromFirst')
  const event = orderPaid.create({ aggregateId: 'o', data: { cents: 1, currency: 'EUR' } })
  expect(await setup.handler(eventBatch(event))).toEqual(nothingFailed)
})
