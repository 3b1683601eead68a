import {
  CreateQueueCommand,
  DeleteMessageCommand,
  ReceiveMessageCommand,
  type ReceiveMessageCommandOutput,
  SendMessageCommand,
} from '@aws-sdk/client-sqs'
import { describe, expect, it, vi } from 'vitest'
import { setUpSqsAndS3 } from '../sqs/set-up.js'

describe("a queue's statistics", () => {
  it('count visible, in-flight and delayed messages', async () => {
    const { fauxqs, sqs, clock } = await setUpSqsAndS3()
    const { QueueUrl } = await sqs.send(new CreateQueueCommand({ QueueName: 'orders' }))
    const send = (MessageBody: string, DelaySeconds = 0) =>
      sqs.send(new SendMessageCommand({ QueueUrl, MessageBody, DelaySeconds }))
    const receive = (VisibilityTimeout: number) =>
      sqs.send(new ReceiveMessageCommand({ QueueUrl, VisibilityTimeout }))
    expect((await receive(0)).Messages).toBeUndefined()
    await send('done')
    const { Messages: [done] = [] } = await receive(60)
    await sqs.send(new DeleteMessageCommand({ QueueUrl, ReceiptHandle: done?.ReceiptHandle }))
    await send('a')
    await clock.advance('2h')
    await send('b')
    await receive(3600)
    await send('c', 60)
    expect(await fauxqs.statistics()).toEqual([
      {
        queueName: 'orders',
        approximateNumberOfMessagesVisible: 1,
        approximateNumberOfMessagesNotVisible: 1,
        approximateNumberOfMessagesDelayed: 1,
        oldestMessageAt: expect.any(Number),
      },
    ])
  })

  it('age the oldest message with the clock, and ignore one that was received too often', async () => {
    const { fauxqs, sqs, clock } = await setUpSqsAndS3()
    const { QueueUrl } = await sqs.send(new CreateQueueCommand({ QueueName: 'orders' }))
    const oldest = async (): Promise<number | undefined> => (await fauxqs.statistics())[0]?.oldestMessageAt
    await sqs.send(new SendMessageCommand({ QueueUrl, MessageBody: 'poison' }))
    await clock.advance('1d')
    expect(clock.now() - ((await oldest()) ?? Number.NaN)).toBeGreaterThanOrEqual(86_400_000)
    for (let receives = 0; receives < 3; receives += 1) {
      await sqs.send(new ReceiveMessageCommand({ QueueUrl, VisibilityTimeout: 0 }))
    }
    expect(await oldest()).toBeUndefined()
  })
})

describe('takeBack', () => {
  it.each([
    ['a standard queue', 'orders', {}],
    ['a FIFO queue', 'orders.fifo', { FifoQueue: 'true' }],
  ])(
    'restores the order and receive count of undelivered messages in %s',
    async (_name, name, Attributes) => {
      const { sqs, fauxqs } = await setUpSqsAndS3()
      const { QueueUrl = '' } = await sqs.send(new CreateQueueCommand({ QueueName: name, Attributes }))
      for (const MessageBody of ['1', '2', '3']) {
        await sqs.send(
          new SendMessageCommand({
            QueueUrl,
            MessageBody,
            ...(name.endsWith('.fifo') ? { MessageGroupId: 'g', MessageDeduplicationId: MessageBody } : {}),
          }),
        )
      }
      const receive = (count: number): Promise<ReceiveMessageCommandOutput> =>
        sqs.send(
          new ReceiveMessageCommand({
            QueueUrl,
            MaxNumberOfMessages: count,
            MessageSystemAttributeNames: ['All'],
          }),
        )
      const { Messages: lost = [] } = await receive(2)
      await fauxqs.takeBack(
        QueueUrl,
        lost.map(({ ReceiptHandle = '' }) => ReceiptHandle),
      )
      const { Messages: received = [] } = await receive(10)
      expect(
        received.map(({ Body, Attributes: attributes }) => [Body, attributes?.['ApproximateReceiveCount']]),
      ).toEqual([
        ['1', '1'],
        ['2', '1'],
        ['3', '1'],
      ])
    },
  )

  it.each([
    ['a standard queue', 'orders', {}],
    ['a FIFO queue', 'orders.fifo', { FifoQueue: 'true', ContentBasedDeduplication: 'true' }],
  ])('wakes a waiting long poll on %s', async (_name, QueueName, Attributes) => {
    const { sqs, fauxqs } = await setUpSqsAndS3()
    const { QueueUrl = '' } = await sqs.send(new CreateQueueCommand({ QueueName, Attributes }))
    await sqs.send(new SendMessageCommand({ QueueUrl, MessageBody: '1', MessageGroupId: 'g' }))
    const { Messages: lost = [] } = await sqs.send(new ReceiveMessageCommand({ QueueUrl }))
    const engineCalls = vi.spyOn(fauxqs, 'sqs')
    const poll = sqs.send(new ReceiveMessageCommand({ QueueUrl, WaitTimeSeconds: 10 }))
    // The poll must find the queue empty first.
    await vi.waitFor(() => expect(engineCalls).toHaveResolved(), { timeout: 5_000 })

    await fauxqs.takeBack(
      QueueUrl,
      lost.map(({ ReceiptHandle = '' }) => ReceiptHandle),
    )

    expect((await poll).Messages).toMatchObject([{ Body: '1' }])
  })
})
