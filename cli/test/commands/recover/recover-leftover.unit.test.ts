import {
  DeleteMessageBatchCommand,
  ReceiveMessageCommand,
  SendMessageCommand,
  SQSClient,
} from '@aws-sdk/client-sqs'
import { mockClient } from 'aws-sdk-client-mock'
import { eventBridgeEvent } from 'serverless-outbox/testing'
import { expect, it, onTestFinished } from 'vitest'
import { systemClock } from '../../../../lib/util/clock.js'
import { payment } from '../../../../test/support/events.js'
import { UNATTENDED } from '../../../commands/operation.js'
import { recoverLeftover } from '../../../commands/recover/recover-leftover.js'
import { awsClients } from '../../../commands/shared/aws/clients.js'

it("moves a classic rule's undelivered events after a move to a v2 bus, and reports what stays", async () => {
  const clients = awsClients({ region: 'us-east-1', credentials: { accessKeyId: 'a', secretAccessKey: 'b' } })
  const sqs = mockClient(SQSClient)
  onTestFinished(() => {
    sqs.restore()
    clients.close()
  })
  const whole = JSON.stringify(eventBridgeEvent(payment('42', 1), { source: 'shop' }))
  const Attributes = { SentTimestamp: String(Date.now()) }
  const queued = new Map([whole, '{}'].map((Body, id) => [`${id}`, { Body, Attributes }]))
  // Each reading gets all messages at once, and then an empty response.
  let receives = 0
  sqs.onAnyCommand().resolves({})
  sqs.on(ReceiveMessageCommand).callsFake(() => {
    const Messages = [...queued].map(([id, message]) => ({ ...message, MessageId: id, ReceiptHandle: id }))
    receives += 1
    return receives === 1 || receives === 4 ? { Messages } : {}
  })
  sqs.on(DeleteMessageBatchCommand).callsFake(({ Entries }) => {
    for (const { ReceiptHandle } of Entries) queued.delete(ReceiptHandle)
    return { Successful: Entries }
  })
  const outbox = {
    name: 'outbox',
    tableName: 'table',
    keys: { partitionKey: 'pk' },
    ttlAttribute: 'expiresAt',
    eventBusArn: 'arn:aws:events:us-east-1:1:event-busv2/shop/1',
    environment: {},
  }
  const { apply } = recoverLeftover({ clients, outbox, from: 'former', options: {}, clock: systemClock })
  const result = await apply(
    {
      leftover: { kind: 'undelivered queue', name: 'former', address: 'former', stack: 'Shop', leftAt: 0 },
      contents: { count: 2 },
      consumer: {
        name: 'Books',
        queueUrl: 'new',
        deadLetterQueueUrl: '',
        isFifo: false,
        mappingState: '',
        bucket: 'kept',
        giveUpSeconds: 86_400,
      },
    },
    UNATTENDED,
  )
  expect(sqs.commandCalls(SendMessageCommand).map(({ args }) => args[0].input.MessageBody)).toEqual([whole])
  expect(result).toMatchObject({ moved: 1, left: 1, complete: false })
})
