import {
  ChangeMessageVisibilityBatchCommand,
  DeleteMessageBatchCommand,
  GetQueueAttributesCommand,
  ReceiveMessageCommand,
} from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it, onTestFinished } from 'vitest'
import { FakeClock } from '../../../../../test/support/fake-clock.js'
import { type Browsed, browseQueue } from '../../../../commands/shared/aws/browse-queue.js'
import { awsClients } from '../../../../commands/shared/aws/clients.js'

function setUp() {
  const clients = awsClients({ region: 'us-east-1' })
  onTestFinished(clients.close)
  const queue = mockClient(clients.sqs)
  const clock = new FakeClock()
  queue.on(DeleteMessageBatchCommand).callsFake(({ Entries }) => ({ Successful: Entries }))
  queue.on(GetQueueAttributesCommand).resolves({})
  queue.on(ChangeMessageVisibilityBatchCommand).resolves({})
  return {
    queue,
    clock,
    browse: (
      more: { readonly maxMessages?: number; readonly isDone?: () => boolean } = {},
    ): Promise<Browsed> =>
      browseQueue(clients, {
        url: 'https://queue',
        maxMessages: 100,
        clock,
        visit: ({ Body }) => (Body === 'mine' ? 'delete' : 'putBack'),
        isDone: () => false,
        ...more,
      }),
    putBack: () =>
      queue
        .commandCalls(ChangeMessageVisibilityBatchCommand)
        .flatMap(({ args }) => args[0].input.Entries?.map(({ ReceiptHandle }) => ReceiptHandle)),
  }
}

const message = (ReceiptHandle: string, Body: string) => ({ MessageId: ReceiptHandle, ReceiptHandle, Body })

describe('browseQueue', () => {
  it('reads to the end of the queue, deletes the chosen messages and puts the others back', async () => {
    const { queue, browse, putBack } = setUp()
    queue
      .on(ReceiveMessageCommand)
      .resolvesOnce({ Messages: [message('1', 'mine'), message('2', 'other')] })
      .resolvesOnce({ Messages: [message('3', 'other')] })
      .resolves({})
    expect(await browse()).toEqual({ deleted: 1, isComplete: true, isCut: false })
    expect(putBack()).toEqual(['2', '3'])
  })

  it('stops when it is done, reaches `maxMessages` or runs out of time', async () => {
    const { queue, clock, browse } = setUp()
    queue.on(ReceiveMessageCommand).callsFake(() => {
      clock.advance(25_000)
      return { Messages: [message(String(clock.now()), 'other')] }
    })
    expect(await browse({ isDone: () => true })).toEqual({ deleted: 0, isComplete: false, isCut: true })
    expect(queue.commandCalls(ReceiveMessageCommand)).toHaveLength(0)
    await browse({ maxMessages: 1 })
    expect(queue.commandCalls(ReceiveMessageCommand)).toHaveLength(1)
    await browse()
    expect(queue.commandCalls(ReceiveMessageCommand)).toHaveLength(1 + 3)
  })

  it('ends if only a message that it holds keeps coming, and puts that back with its latest receipt', async () => {
    const { queue, browse, putBack } = setUp()
    queue
      .on(ReceiveMessageCommand)
      .resolvesOnce({ Messages: [message('1', 'other')] })
      .resolves({ Messages: [{ ...message('1', 'other'), ReceiptHandle: 'latest' }] })
    expect(await browse()).toMatchObject({ isComplete: true })
    expect(putBack()).toEqual(['latest'])
  })

  it('puts received messages back after an error', async () => {
    const { queue, browse, putBack } = setUp()
    queue
      .on(ReceiveMessageCommand)
      .resolvesOnce({ Messages: [message('1', 'other')] })
      .rejects(new Error('gone'))
    await expect(browse()).rejects.toThrow('gone')
    expect(putBack()).toEqual(['1'])
  })
})
