// A consumer's dead letters, in its queue and in its bucket. Format 4 adds tags to the keys in the bucket.

import { DeleteObjectsCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3'
import { type Message, SendMessageCommand } from '@aws-sdk/client-sqs'
import { describe, expect, it } from 'vitest'
import { setUpDeadLetters } from '../../cli/test/commands/shared/consumers/set-up.js'
import { DeadLetterBucket } from '../../lib/dead-letter/dead-letter-bucket.js'
import { keptLetter, parseKeptText } from '../../lib/dead-letter/kept-letter.js'
import { NOW, recording } from './set-up-formats.js'
import { STACK_RECORDINGS, type StackRecording } from './stack-recordings.js'

function setUp(queued: readonly Message[], kept: StackRecording['kept'], isFifo = false) {
  const setup = setUpDeadLetters([...queued], [], { isFifo })
  const { s3, sqs, objects } = setup
  for (const { key, content } of kept) objects.set(key, content)
  s3.on(PutObjectCommand).callsFake(({ Key, Body }) => void objects.set(Key, Body))
  s3.on(DeleteObjectsCommand).callsFake(({ Delete }) => {
    for (const { Key } of Delete.Objects) objects.delete(Key)
    return {}
  })
  return {
    ...setup,
    bucket: new DeadLetterBucket({ client: new S3Client({}), bucketName: 'bucket', bucketOwner: '1' }),
    sentMessages: () => sqs.commandCalls(SendMessageCommand).map(({ args }) => args[0].input),
    reasons: async () => (await setup.source.survey()).letters.map(({ shown }) => shown.reason).sort(),
  }
}

const isFromFifo = ({ Attributes }: Message): boolean => Attributes?.MessageGroupId !== undefined

describe.each(STACK_RECORDINGS)('in a dead-letter queue of $version', ({ deadLetters, kept }) => {
  const [withReason, movedBySqs] = [
    deadLetters.filter((one) => !isFromFifo(one)),
    deadLetters.filter(isFromFifo),
  ]

  it("a letter is listed with the consumer's reason", async () => {
    expect(await setUp(withReason, []).reasons()).toEqual(
      kept.length > 0 ? ['GapNotFilled', 'card_declined'] : ['GapNotFilled'],
    )
  })

  it('a letter with a reason is redriven whole', async () => {
    const { redrive, sentMessages, stillDead } = setUp(withReason, [])
    expect((await redrive()).code).toBe(0)
    expect(
      sentMessages()
        .map(({ MessageBody }) => MessageBody)
        .sort(),
    ).toEqual(withReason.map(({ Body }) => Body).sort())
    expect(stillDead()).toEqual([])
  })

  it.each(['from the queue', 'after the keeper has moved it'])(
    'a letter without a reason is found by its aggregate, and redriven whole %s',
    async (place) => {
      const isMoved = place !== 'from the queue'
      const { bucket, redrive, sentMessages, stillDead } = setUp(isMoved ? [] : movedBySqs, [], true)
      if (isMoved) for (const message of movedBySqs) await bucket.add(keptLetter(message))
      expect(
        (await redrive([], { aggregate: { aggregateType: 'Thing', aggregateId: 'failing' } })).code,
      ).toBe(0)
      expect(sentMessages()).toMatchObject([{ MessageBody: movedBySqs[0]?.Body, MessageGroupId: 'failing' }])
      expect(stillDead()).toEqual([])
    },
  )
})

describe.each(STACK_RECORDINGS.filter(({ kept }) => kept.length > 0))(
  'in a bucket of $version',
  ({ kept }) => {
    const rejected =
      kept.map(({ content }) => parseKeptText(content)).find(({ body }) => body.includes('"rejected"')) ??
      expect.unreachable()
    const aggregate = { aggregateType: 'Thing', aggregateId: 'rejected' }

    it('the letters are listed with their reasons', async () => {
      expect(await setUp([], kept).reasons()).toEqual(['GapNotFilled', 'card_declined'])
    })

    it.each([false, true])(
      "a letter is found by its aggregate, and redriven once (today's keeper has moved it too: %s)",
      async (isMovedAgain) => {
        const { bucket, redrive, sentMessages, objects } = setUp([], kept)
        if (isMovedAgain) await bucket.add(rejected)
        expect((await redrive([], { aggregate })).code).toBe(0)
        expect(sentMessages()).toMatchObject([{ MessageBody: rejected.body }])
        expect([...objects.values()]).toEqual([expect.stringContaining('GapNotFilled')])
      },
    )

    it('the keeper expires the letters that are old enough', async () => {
      const { bucket, objects } = setUp([], kept)
      expect(await bucket.deleteBefore(Date.parse(rejected.sentAt) + 1)).toBe(1)
      expect([...objects.values()]).toEqual([expect.stringContaining('GapNotFilled')])
    })
  },
)

it.each(['SaveRefused', 'ReturnedRedirect'])(
  "format 13's letter with the reason %s is listed, and redriven whole",
  async (reason) => {
    const letter = recording(13).deadLetters?.[reason]
    const Attributes = { SentTimestamp: String(NOW) }
    const queued = [{ ...letter, MessageId: 'm', ReceiptHandle: 'm', Attributes }]
    expect(await setUp(queued, []).reasons()).toEqual([reason])
    const { redrive, sentMessages } = setUp(queued, [])
    expect((await redrive()).code).toBe(0)
    expect(sentMessages()).toMatchObject([{ MessageBody: letter?.Body }])
  },
)

describe("format 4's letter with a message group and attributes of its own", () => {
  const { key = '', content = '' } = recording(4).kept ?? {}
  const letter = parseKeptText(content)

  it("is what today's keeper writes", async () => {
    const { bucket, objects } = setUp([], [], true)
    await bucket.add(letter)
    expect([...objects]).toEqual([[key, content]])
  })

  it('is redriven whole', async () => {
    const { objects, redrive, sentMessages } = setUp([], [{ key, content }], true)
    expect((await redrive([], { aggregate: { aggregateType: 'Thing', aggregateId: 'a' } })).code).toBe(0)
    expect(sentMessages()).toMatchObject([
      {
        MessageBody: letter.body,
        MessageGroupId: 'a',
        MessageAttributes: { tenant: { StringValue: 'acme' } },
      },
    ])
    expect(objects.size).toBe(0)
  })
})
