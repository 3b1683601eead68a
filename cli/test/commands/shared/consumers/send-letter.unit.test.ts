import { type Message, SendMessageCommand } from '@aws-sdk/client-sqs'
import { describe, expect, it } from 'vitest'
import { dead, setUpDeadLetters, versioned } from './set-up.js'

const CLASSIC = 'arn:aws:events:us-east-1:111111111111:event-bus/shop'
const CUSTOM = 'arn:aws:events:us-east-1:111111111111:event-busv2/shop/id'
const text = (StringValue: string) => ({ DataType: 'String', StringValue })
const mark = { outboxSentAgain: text('true') }

async function redriven({ redrive, sqs }: ReturnType<typeof setUpDeadLetters>) {
  expect((await redrive()).code).toBe(0)
  return sqs.commandCalls(SendMessageCommand).map(({ args }) => args[0].input)
}

describe.each(['queue', 'bucket'])('a redrive from the %s', (place) => {
  const sentWith = async (MessageAttributes: Message['MessageAttributes']) => {
    const letters = [{ ...dead('a1'), MessageAttributes }]
    const [sent] = await redriven(
      place === 'queue' ? setUpDeadLetters(letters) : setUpDeadLetters([], letters),
    )
    return sent?.MessageAttributes
  }

  it("keeps a FIFO replay's mark", async () => {
    const replay = { outboxReplay: text('true') }
    expect(await sentWith({ ...replay, reason: text('A') })).toEqual({ ...replay, ...mark })
  })

  it("sends the message's own attributes, and none about its death", async () => {
    const own = { tenant: text('acme'), bytes: { DataType: 'Binary', BinaryValue: Buffer.of(0, 255) } }
    expect(await sentWith({ ...own, reason: text('A'), diedAt: text('B'), eventType: text('C') })).toEqual({
      ...own,
      ...mark,
    })
  })

  it('sends none about a death that an earlier release described without its time', async () => {
    expect(await sentWith({ reason: text('GapNotFilled'), missing: text('version 2') })).toEqual(mark)
  })

  it('sends every attribute of a message that SQS moved', async () => {
    expect(await sentWith({ eventType: text('Moved') })).toEqual({ eventType: text('Moved'), ...mark })
  })

  it('leaves out the mark if the message has no room for it', async () => {
    const ten = Object.fromEntries(Array.from({ length: 10 }, (_, at) => [`own${at}`, text('x')]))
    expect(await sentWith(ten)).toEqual(ten)
  })

  it("does not pass on an earlier redrive's --include-old", async () => {
    expect(await sentWith({ outboxIncludedAt: text('2026-03-01T12:00:00.000Z') })).toEqual(mark)
  })
})

describe('kept letters from a queue of the other kind', () => {
  /** The later versions died first. */
  const standard = (message: Message, MessageGroupId?: string): Message => ({
    ...message,
    Attributes: { SentTimestamp: message.Attributes?.SentTimestamp, MessageGroupId },
  })

  it.each([
    [CLASSIC, 'a'],
    [CUSTOM, 'Order#a'],
  ])(
    "join their aggregate's FIFO group on %s, in the order of their versions",
    async (eventBusArn, group) => {
      const kept = [standard(versioned('a1')), standard(versioned('a2'), 'tenant')]
      expect(await redriven(setUpDeadLetters([], kept, {}, { eventBusArn }))).toMatchObject([
        { MessageBody: kept[0]?.Body, MessageGroupId: group, MessageDeduplicationId: 'redrive-m-a1' },
        { MessageBody: kept[1]?.Body, MessageGroupId: group, MessageDeduplicationId: 'redrive-m-a2' },
      ])
    },
  )

  it('get a valid group whatever their aggregate is', async () => {
    const spaced = dead('a1', { more: { aggregateType: 'City', aggregateId: 'São Paulo' } })
    const sent = await redriven(setUpDeadLetters([], [standard(spaced), standard(dead('b2'))]))
    expect(sent.map(({ MessageGroupId }) => MessageGroupId).sort()).toEqual([
      'm-b2',
      expect.stringMatching(/^sha256:[\w-]+$/),
    ])
  })

  it('are not overtaken by a letter of the FIFO queue', async () => {
    const { redrive } = setUpDeadLetters([versioned('a2')], [standard(versioned('a1'))])
    expect((await redrive(['a2'])).out).toContain('it comes after a1 in its FIFO group')
  })

  it('go to a standard queue without a group or a deduplication ID', async () => {
    expect(await redriven(setUpDeadLetters([], [dead('a1')], { isFifo: false }))).toEqual([
      { QueueUrl: 'live', MessageBody: dead('a1').Body, MessageAttributes: mark },
    ])
  })
})
