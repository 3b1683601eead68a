import {
  CreateQueueCommand,
  ReceiveMessageCommand,
  SendMessageBatchCommand,
  SendMessageCommand,
  type SendMessageCommandInput,
} from '@aws-sdk/client-sqs'
import { describe, expect, it } from 'vitest'
import { setUpSqsAndS3 } from '../../sqs/set-up.js'

type Parts = Partial<SendMessageCommandInput>

async function setUp(QueueName: string) {
  const { sqs } = await setUpSqsAndS3()
  const isFifo = QueueName.endsWith('.fifo')
  const Attributes = { MaximumMessageSize: '1024', ...(isFifo && { FifoQueue: 'true' }) }
  const { QueueUrl } = await sqs.send(new CreateQueueCommand({ QueueName, Attributes }))
  const message = (parts: Parts, index = 0) => ({
    MessageBody: `message ${index}`,
    ...(isFifo && { MessageGroupId: 'g', MessageDeduplicationId: `d${index}` }),
    ...parts,
  })
  return {
    send: (parts: Parts) => sqs.send(new SendMessageCommand({ QueueUrl, ...message(parts) })),
    sendBatch: (...entries: Parts[]) => {
      const Entries = entries.map((parts, index) => ({ Id: `e${index}`, ...message(parts, index) }))
      return sqs.send(new SendMessageBatchCommand({ QueueUrl, Entries }))
    },
    receive: async () => {
      const input = { QueueUrl, MaxNumberOfMessages: 10, MessageAttributeNames: ['All'] }
      return (await sqs.send(new ReceiveMessageCommand(input))).Messages ?? []
    },
  }
}

const withAttributes = (...names: string[]): Parts => ({
  MessageAttributes: Object.fromEntries(
    names.map((name) => [name, { DataType: 'String', StringValue: 'x' }]),
  ),
})
const withAttributeValue = (DataType: string, StringValue: string): Parts => ({
  MessageAttributes: { reason: { DataType, StringValue } },
})

describe('sending to a standard queue', () => {
  const REFUSED: Record<string, Parts> = {
    'the prefix AWS.': withAttributes('aws.trace'),
    'the prefix Amazon.': withAttributes('Amazon.Route'),
    'a leading dot': withAttributes('.a'),
    'a trailing dot': withAttributes('a.'),
    'two dots': withAttributes('a..b'),
    'a space': withAttributes('a b'),
    'a name of 257 bytes': withAttributes('n'.repeat(257)),
    'eleven attributes': withAttributes(...'abcdefghijk'),
    'an empty value': withAttributeValue('String', ''),
    'a control character': withAttributeValue('String', 'a\u0000b'),
    'an unknown type': withAttributeValue('Text', 'x'),
    'text as binary': withAttributeValue('Binary', 'x'),
    'text as a number': withAttributeValue('Number', 'many'),
    'a deduplication ID': { MessageDeduplicationId: 'd' },
    'a group ID with a space': { MessageGroupId: 'a b' },
    'a delay of over 15 minutes': { DelaySeconds: 901 },
  }

  it('refuses invalid attributes, IDs and delays, alone and as one entry of a batch', async () => {
    const { send, sendBatch, receive } = await setUp('orders')
    for (const [what, parts] of Object.entries(REFUSED)) {
      await expect(send(parts), what).rejects.toMatchObject({ name: 'InvalidParameterValue' })
      expect(await sendBatch(parts, {}), what).toMatchObject({
        Successful: [{ Id: 'e1' }],
        Failed: [{ Id: 'e0', Code: 'InvalidParameterValue', SenderFault: true }],
      })
      expect(await receive(), what).toMatchObject([{ Body: 'message 1' }])
    }
  })

  it('accepts a group ID and ten attributes, including a very long name and names that only look reserved', async () => {
    const { send, receive } = await setUp('orders')
    const parts = withAttributes('Corp.Trace-Id_v2', 'AWSRegion', 'amazonroute', 'n'.repeat(256), ...'abcdef')
    await send({ ...parts, MessageGroupId: 'tenant' })
    expect(await receive()).toMatchObject([parts])
  })

  it('fails an entry without a body, and stores the others', async () => {
    const { sendBatch, receive } = await setUp('orders')
    const { Failed } = await sendBatch({}, { MessageBody: '' })
    expect(Failed).toMatchObject([{ Id: 'e1', Code: 'EmptyValue' }])
    expect(await receive()).toMatchObject([{ Body: 'message 0' }])
  })

  it('counts invalid entries towards the limit of ten', async () => {
    const { sendBatch } = await setUp('orders')
    await expect(sendBatch({ MessageGroupId: 'a b' }, ...Array(10).fill({}))).rejects.toMatchObject({
      name: 'TooManyEntriesInBatchRequest',
    })
  })

  it('trims the zeros of a number attribute, and returns the digest of the trimmed value', async () => {
    const { send, receive } = await setUp('orders')
    const numbers = [
      ['0042.50', '42.5'],
      ['100', '100'],
      ['-0.50', '-0.5'],
      ['10.00', '10'],
      ['00', '0'],
      ['12345678901234567890.10', '12345678901234567890.1'],
    ] as const
    for (const [sent, stored] of numbers) {
      await send(withAttributeValue('Number.price', sent))
      const { MD5OfMessageAttributes } = await send(withAttributeValue('Number.price', stored))
      const expected = { ...withAttributeValue('Number.price', stored), MD5OfMessageAttributes }
      expect(await receive()).toMatchObject([expected, expected])
    }
  })
})

describe('sending to a FIFO queue', () => {
  it('refuses a whole batch for one invalid entry', async () => {
    const { sendBatch, receive } = await setUp('orders.fifo')
    const invalid: [Parts, string][] = [
      [{ MessageBody: '' }, 'InvalidParameterValue'],
      [{ MessageBody: 'x'.repeat(1025) }, 'InvalidParameterValue'],
      [{ MessageBody: '\u0000' }, 'InvalidMessageContents'],
      [{ MessageGroupId: undefined }, 'MissingParameter'],
      [{ MessageGroupId: 'a b' }, 'InvalidParameterValue'],
      [{ MessageDeduplicationId: undefined }, 'InvalidParameterValue'],
      [{ DelaySeconds: 5 }, 'InvalidParameterValue'],
      [withAttributes('a b'), 'InvalidParameterValue'],
    ]
    for (const [parts, name] of invalid)
      await expect(sendBatch({}, parts, {})).rejects.toMatchObject({ name })
    expect(await receive()).toEqual([])

    await sendBatch({}, {}, {})
    expect(await receive()).toHaveLength(3)
  })
})
