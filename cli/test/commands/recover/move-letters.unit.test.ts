import {
  ChangeMessageVisibilityBatchCommand,
  DeleteMessageBatchCommand,
  GetQueueAttributesCommand,
  type Message,
  ReceiveMessageCommand,
  SendMessageCommand,
} from '@aws-sdk/client-sqs'
import { BatchGetCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { expect, it, onTestFinished } from 'vitest'
import type { OutboxEvent } from '../../../../lib/event/event-types.js'
import { orderCancelled, payment } from '../../../../test/support/events.js'
import { FakeClock } from '../../../../test/support/fake-clock.js'
import { type LetterMove, moveFromQueue } from '../../../commands/recover/move-letters.js'
import { Tally } from '../../../commands/recover/tally.js'
import { awsClients } from '../../../commands/shared/aws/clients.js'

const FORMER = 'http://127.0.0.1/1/former'
const FIFO = {
  name: 'Books',
  queueUrl: 'new.fifo',
  deadLetterQueueUrl: '',
  isFifo: true,
  mappingState: '',
  bucket: 'kept',
  giveUpSeconds: 86_400,
}

interface Options extends Partial<LetterMove> {
  readonly inboxRecords?: readonly object[]
  /** The number of the send that fails, from 1. */
  readonly failsAt?: number
  /** How many messages SQS moves to the former dead-letter queue instead of showing them. */
  readonly usedUp?: number
}

/** Empties a standard queue that shows the events in the given order, two at a time. */
async function recover(
  events: readonly OutboxEvent[],
  { failsAt, usedUp = 0, inboxRecords, ...move }: Options = {},
) {
  const clients = awsClients({ region: 'us-east-1', credentials: { accessKeyId: 'a', secretAccessKey: 'b' } })
  onTestFinished(clients.close)
  const unread: Message[] = events.map((event, place) => ({
    MessageId: `m${place}`,
    ReceiptHandle: `m${place}`,
    Body: JSON.stringify(eventBridgeEvent(event, { source: 'shop' })),
    Attributes: { SentTimestamp: String(Date.now()) },
    MessageAttributes: { tenant: { DataType: 'String', StringValue: 'acme' } },
  }))
  const sent: SendMessageCommand['input'][] = []
  const [deleted, released]: [string[], string[]] = [[], []]
  const note =
    (list: string[]) =>
    ({ Entries }: { Entries: { ReceiptHandle: string }[] }) => {
      list.push(...Entries.map(({ ReceiptHandle }) => ReceiptHandle))
      return { Successful: Entries }
    }
  const sqs = mockClient(clients.sqs)
  sqs.on(ReceiveMessageCommand).callsFake(() => ({ Messages: unread.splice(0, 2) }))
  sqs.on(DeleteMessageBatchCommand).callsFake(note(deleted))
  sqs.on(ChangeMessageVisibilityBatchCommand).callsFake(note(released))
  sqs.on(SendMessageCommand).callsFake((input) => {
    if (sent.length + 1 === failsAt) throw new Error('No connection')
    sent.push(input)
  })
  sqs.on(GetQueueAttributesCommand).callsFake(({ QueueUrl }) => ({
    Attributes:
      QueueUrl === FORMER
        ? { RedrivePolicy: '{"deadLetterTargetArn":"arn:aws:sqs:us-east-1:1:dead"}' }
        : { ApproximateNumberOfMessages: String(unread.length === 0 ? usedUp : 0) },
  }))
  mockClient(clients.documents)
    .on(BatchGetCommand)
    .resolves({ Responses: { inbox: inboxRecords } })
  const tally = new Tally()
  await moveFromQueue({
    clients,
    leftover: { kind: 'queue', address: FORMER },
    consumer: FIFO,
    findRepeats: async () => new Map(),
    includesOld: false,
    clock: new FakeClock(Date.now()),
    progress: () => undefined,
    tally,
    isInterrupted: () => false,
    ...move,
  })
  const versions = sent.map(
    ({ MessageBody = '' }) => JSON.parse(MessageBody).detail.metadata.aggregateVersion,
  )
  const left = Object.fromEntries(tally.reasons.map(({ why, count }) => [why, count]))
  return { sent, versions, deleted, released, left }
}

const payments = (...versions: number[]): OutboxEvent[] => versions.map((version) => payment('42', version))

it("sorts a standard queue's events across receives, and gives them a group and their attributes", async () => {
  const { sent, versions, left } = await recover(payments(4, 2, 5, 1, 3))
  expect({ versions, left }).toEqual({ versions: [1, 2, 3, 4, 5], left: {} })
  expect(sent[0]).toMatchObject({
    MessageGroupId: '42',
    MessageDeduplicationId: 'redrive-m3',
    MessageAttributes: { tenant: { StringValue: 'acme' } },
  })
})

it('deletes only what it has sent if a send fails, and releases the rest', async () => {
  expect(await recover(payments(1, 2, 3), { failsAt: 2 })).toMatchObject({
    versions: [1],
    deleted: ['m0'],
    released: ['m1', 'm2'],
    left: { 'Error: No connection': 1 },
  })
})

it('stops after the current message when it is interrupted, and releases the rest', async () => {
  const tally = new Tally()
  const moved = await recover(payments(1, 2, 3), { tally, isInterrupted: () => tally.moved > 0 })
  expect(moved).toMatchObject({ versions: [1], deleted: ['m0'], released: ['m1', 'm2'] })
})

it('leaves an event that the consumer does not subscribe to, and in a FIFO queue those behind it', async () => {
  const cancelled = orderCancelled.create({ aggregateId: '42', aggregateVersion: 2, data: { reason: '' } })
  const events = [...payments(1, 3), cancelled]
  const patterns = [{ source: ['renamed'], 'detail-type': ['OrderPaid'] }]
  expect(await recover(events, { patterns })).toMatchObject({
    versions: [1],
    left: { 'Books does not subscribe to it': 1, 'an earlier event of the same aggregate stays': 1 },
  })
  expect((await recover(events, { patterns, consumer: { ...FIFO, isFifo: false } })).versions).toEqual([1, 3])
})

it("leaves the events of the consumer that has taken the queue's place, if the user names another one", async () => {
  const cancelled = orderCancelled.create({ aggregateId: '7', aggregateVersion: 9, data: { reason: '' } })
  const heir = { name: 'Mail', patterns: [{ 'detail-type': ['OrderPaid'] }] }
  expect(await recover([...payments(1), cancelled], { heir })).toMatchObject({
    versions: [9],
    released: ['m0'],
    left: { 'it belongs to Mail, which would never get it. Recover it for Mail': 1 },
  })
})

it('leaves an event that would take effect again', async () => {
  const repeat = payment('42', 2)
  const findRepeats = async () => new Map([[repeat.eventId, 'handled']])
  expect(await recover([...payments(1), repeat], { findRepeats })).toMatchObject({
    versions: [1],
    released: ['m1'],
    left: { handled: 1 },
  })
})

it('sends an event that the inbox may have forgotten only on request', async () => {
  const inbox = { tableName: 'inbox', keys: { partitionKey: 'pk' }, ttlAttribute: 'ttl', ttlSeconds: 60 }
  const late = { consumer: { ...FIFO, inbox }, clock: new FakeClock(Date.now() + 3_600_000) }
  expect(await recover(payments(1), late)).toMatchObject({ versions: [], released: ['m0'] })
  expect((await recover(payments(1), { ...late, includesOld: true })).versions).toEqual([1])
})

it('reports messages that SQS moved to the former dead-letter queue while it read', async () => {
  const { left } = await recover(payments(1), { usedUp: 2 })
  expect(Object.entries(left)).toEqual([[expect.stringContaining('former dead-letter queue'), 2]])
})

it('leaves an outside effect of which only the inbox knows that it was tried over a day ago', async () => {
  const [tried, untried] = [payment('41', 1), payment('42', 2)]
  const inbox = {
    tableName: 'inbox',
    keys: { partitionKey: 'pk' },
    ttlAttribute: 'ttl',
    ttlSeconds: 35 * 86_400,
  }
  const { versions, left } = await recover([tried, untried], {
    consumer: { ...FIFO, effects: 'outside', inbox },
    inboxRecords: [
      { pk: `INBOX#Books#outside#${tried.eventId}`, obInboxStatus: 'INPROGRESS', obFirstTriedAt: Date.now() },
    ],
    clock: new FakeClock(Date.now() + 2 * 86_400_000),
  })
  expect(versions).toEqual([2])
  expect(Object.keys(left)).toEqual([expect.stringContaining('it was first tried over 1 d 0 h ago')])
})
