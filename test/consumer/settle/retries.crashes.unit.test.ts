import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import {
  ChangeMessageVisibilityBatchCommand,
  DeleteMessageBatchCommand,
  SendMessageCommand,
  SQSClient,
} from '@aws-sdk/client-sqs'
import { BatchGetCommand, DynamoDBDocumentClient, TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { createConsumer, defineConsumer } from '../../../lib/index.js'
import { orderPaid } from '../../support/events.js'
import { FakeClock } from '../../support/fake-clock.js'
import { setUpSqs } from '../../support/mocked-sqs.js'
import { capturedOutput } from '../../support/output.js'
import {
  consumerOf,
  DAY,
  failures,
  mail,
  paid,
  receivedBatch,
  stubHoldVariables,
  stubInboxVariables,
  stubRetryVariables,
} from '../set-up.js'

const output = capturedOutput()
const sqs = setUpSqs(mockClient(SQSClient))
beforeEach(() => stubRetryVariables())

describe('preparing a redelivered message for a crash', () => {
  const context = { getRemainingTimeInMillis: () => 30_000 }

  /** Returns the SQS calls that were completed before each handler started. */
  async function callsBefore(records: object, random?: () => number) {
    const seen: string[][] = []
    const calls: string[] = []
    sqs.on(DeleteMessageBatchCommand).callsFake(async ({ Entries }) => {
      calls.push(...Entries.map((entry: Entry) => `delete ${entry.ReceiptHandle}`))
      return {}
    })
    sqs.on(ChangeMessageVisibilityBatchCommand).callsFake(async ({ Entries }) => {
      calls.push(...Entries.map((entry: Entry) => `hide ${entry.ReceiptHandle} ${entry.VisibilityTimeout}`))
      return {}
    })
    await consumerOf(() => void seen.push(calls.splice(0)), random)(records, context)
    return seen
  }
  type Entry = { ReceiptHandle: string; VisibilityTimeout?: number }

  it("hides each message for a separate backoff plus the function's remaining time", async () => {
    const jitters = [0, 0.999]
    const records = receivedBatch([paid('a', 1), paid('a', 2)], { attempt: 3, age: 60 })
    expect(await callsBefore(records, () => jitters.shift() ?? 0)).toEqual([
      ['hide message-0 50'],
      ['hide message-1 70'],
    ])
  })

  it('adds jitter even after `giveUpAfter`', async () => {
    const records = receivedBatch([paid()], { attempt: 3, age: DAY })
    expect(await callsBefore(records, () => 0.5)).toEqual([['hide message-0 45']])
  })

  it("deletes a FIFO group's finished messages, and hides the later ones too", async () => {
    stubRetryVariables('queue.fifo')
    const bodies = [1, 2, 3].map((version) => paid('a', version))
    expect(
      await callsBefore(receivedBatch(bodies, { attempt: 2, age: 60, queueName: 'queue.fifo' })),
    ).toEqual([
      ['hide message-0 40', 'hide message-1 40', 'hide message-2 40'],
      ['delete message-0', 'hide message-1 40', 'hide message-2 40'],
      ['delete message-1', 'hide message-2 40'],
    ])
  })

  it.each([
    ['in parallel before `giveUpAfter`', DAY - 1, 2],
    ['one at a time after `giveUpAfter`, when a crash can cause a dead letter', DAY, 1],
  ])('runs the aggregates of a batch %s', async (_, age, expected) => {
    let [running, most] = [0, 0]
    const handle = async () => {
      most = Math.max(most, ++running)
      await new Promise(setImmediate)
      running -= 1
    }
    const handler = createConsumer(mail, { OrderPaid: handle }, { clock: new FakeClock(), concurrency: 2 })
    await handler(receivedBatch([paid('a'), paid('b')], { attempt: 3, age }), context)
    expect(most).toBe(expected)
  })

  it("makes no call for another queue's message", async () => {
    expect(await callsBefore(receivedBatch([paid()], { attempt: 2, queueName: 'other' }))).toEqual([[]])
  })

  it('still handles the event if SQS rejects the call', async () => {
    sqs.onAnyCommand().resolves({ Failed: [{ Code: 'InvalidParameterValue' }] } as object)
    expect(await consumerOf(() => undefined)(receivedBatch([paid()], { attempt: 2 }))).toEqual(failures())
    expect(output()).toContain('InvalidParameterValue')
  })

  it('still handles the event, and logs the error, if SQS does not delete a finished message', async () => {
    stubRetryVariables('queue.fifo')
    sqs.on(ChangeMessageVisibilityBatchCommand).resolves({})
    sqs
      .on(DeleteMessageBatchCommand)
      .resolves({ Failed: [{ Id: '0', Code: 'InternalError', SenderFault: false }] })
    const records = receivedBatch([paid('a', 1), paid('a', 2)], { attempt: 2, queueName: 'queue.fifo' })
    expect(await consumerOf(() => undefined)(records)).toEqual(failures())
    expect(output()).toContain('InternalError')
  })

  it('still handles the event if SQS does not respond', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    const called = new Promise((resolve) => sqs.onAnyCommand().callsFake(() => new Promise(resolve)))
    const response = consumerOf(() => undefined)(receivedBatch([paid()], { attempt: 2 }), context)
    await called
    await vi.advanceTimersByTimeAsync(15_000)
    expect(await response).toEqual(failures())
  })
})

describe('after `giveUpAfter`, in an ordered consumer', () => {
  function setUp() {
    const items = new Map<string, object>()
    const client = DynamoDBDocumentClient.from(new DynamoDBClient({ region: 'us-east-1' }))
    const table = mockClient(client)
    table.on(BatchGetCommand).callsFake(({ RequestItems }) => ({
      Responses: { inbox: RequestItems.inbox.Keys.flatMap(({ pk }: { pk: string }) => items.get(pk) ?? []) },
    }))
    table.on(TransactWriteCommand).callsFake(({ TransactItems }) => {
      for (const { Put } of TransactItems) items.set(Put.Item.pk, Put.Item)
      return {}
    })
    const state = { runs: 0, crashes: true, crash: (): void => undefined }
    stubInboxVariables({ tableName: 'inbox' })
    stubHoldVariables(2 * DAY, 10)
    const OrderPaid = () => {
      state.runs += 1
      if (!state.crashes) return undefined
      // Like a crash, this never returns.
      return new Promise<never>(() => state.crash())
    }
    const ledger = defineConsumer('ledger', {
      events: [orderPaid],
      effects: 'transaction',
      order: 'fromFirst',
    })
    const handler = createConsumer(ledger, { OrderPaid }, { client, clock: new FakeClock() })
    async function deliver(body: unknown, times: number, age = DAY) {
      for (let attempt = 2; attempt < 2 + times; attempt += 1)
        await new Promise<unknown>((resolve, reject) => {
          state.crash = () => resolve(undefined)
          handler(receivedBatch([body], { attempt, age })).then(resolve, reject)
        })
    }
    return { deliver, state }
  }
  const reasons = () =>
    sqs
      .commandCalls(SendMessageCommand)
      .map(({ args }) => args[0].input.MessageAttributes?.['reason']?.StringValue)

  it('an event becomes a dead letter after five more crashes', async () => {
    const { deliver, state } = setUp()
    const event = paid('a', 1)
    await deliver(event, 8, DAY - 1)
    await deliver(event, 6)
    expect({ runs: state.runs, reasons: reasons() }).toEqual({ runs: 13, reasons: ['NoTriesLeft'] })
  })

  it('an event that only waits, or is a duplicate, loses no try', async () => {
    const { deliver, state } = setUp()
    state.crashes = false
    const second = paid('a', 2)
    await deliver(second, 8)
    await deliver(paid('a', 1), 1, 0)
    await deliver(second, 8)
    expect({ runs: state.runs, reasons: reasons() }).toEqual({ runs: 2, reasons: [] })
  })
})
