// Format 4 adds tags to the keys of kept dead letters. Version 0.3.0's own code writes and reads the bucket here.
import { DeleteObjectsCommand, GetObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3'
import { type Message, SendMessageCommand } from '@aws-sdk/client-sqs'
import { describe, expect, it } from 'vitest'
import type { whoseLetters } from '../../cli/commands/erase/whose-letters.js'
import type { DeadLetters } from '../../cli/commands/shared/consumers/dead-letters.js'
import type { Letter } from '../../cli/commands/shared/consumers/letter.js'
import type { Removal } from '../../cli/commands/shared/consumers/remove-letters.js'
import { setUpDeadLetters, versioned } from '../../cli/test/commands/shared/consumers/set-up.js'
import { DeadLetterBucket } from '../../lib/dead-letter/dead-letter-bucket.js'
import { keptLetter, parseKeptText } from '../../lib/dead-letter/kept-letter.js'
import { releaseModules } from '../support/earlier-releases.js'
import { START } from '../support/fake-clock.js'
import { recording } from './set-up-formats.js'

interface Released {
  readonly DeadLetterBucket: typeof DeadLetterBucket
  readonly DeadLetters: typeof DeadLetters
  readonly Removal: typeof Removal
  readonly whoseLetters: typeof whoseLetters
}

const MODULES = [
  'dead-letter/dead-letter-bucket',
  'cli/consumers/dead-letters',
  'cli/consumers/remove-letters',
  'cli/erase/whose-letters',
]

const released = await releaseModules<Released>(
  '0.3.0',
  MODULES.map((path) => `lib/${path}`),
)
const ORDER_A = { aggregateType: 'Order', aggregateId: 'a' }

function setUp(queued: Message[] = [], isFifo = true) {
  const setup = setUpDeadLetters(queued, [], { isFifo })
  const { s3, objects, source, clock } = setup
  s3.on(PutObjectCommand).callsFake(({ Key, Body }) => void objects.set(Key, Body))
  s3.on(DeleteObjectsCommand).callsFake(({ Delete }) => {
    for (const { Key } of Delete.Objects) objects.delete(Key)
    return {}
  })
  const options = { client: new S3Client({}), bucketName: 'bucket', bucketOwner: '1' }
  const buckets = { old: new released.DeadLetterBucket(options), new: new DeadLetterBucket(options) }
  return {
    ...setup,
    buckets,
    oldSource: new released.DeadLetters(source.clients, source.consumer, {}, clock),
    move: async (keeper: 'old' | 'new', ...ids: string[]) => {
      for (const id of ids) await buckets[keeper].add(keptLetter(versioned(id)))
    },
  }
}

describe("format 4's recording of a kept letter", () => {
  const { key = '', content = '' } = recording(4).kept ?? {}
  const letter = parseKeptText(content)

  it('is what the keeper writes', async () => {
    const { buckets, objects } = setUp()
    await buckets.new.add(letter)
    expect([...objects]).toEqual([[key, content]])
  })

  it('is found by its aggregate, and redriven whole', async () => {
    const { objects, redrive, sqs } = setUp()
    objects.set(key, content)
    expect((await redrive([], { aggregate: { aggregateType: 'Thing', aggregateId: 'a' } })).code).toBe(0)
    expect(sqs.commandCalls(SendMessageCommand).map(({ args }) => args[0].input)).toMatchObject([
      {
        MessageBody: letter.body,
        MessageGroupId: 'a',
        MessageAttributes: { tenant: { StringValue: 'acme' } },
      },
    ])
    expect(objects.size).toBe(0)
  })

  it('is listed and read whole after a rollback', async () => {
    const { objects, oldSource } = setUp()
    objects.set(key, content)
    const { letters, gaps } = await oldSource.survey()
    expect([letters, gaps]).toMatchObject([
      [{ shown: { messageId: letter.messageId, reason: 'card_declined' } }],
      [],
    ])
    expect(await Promise.all(letters.map((one) => oldSource.body(one)))).toEqual([letter.body])
  })
})

describe('after an upgrade', () => {
  it('a search finds letters under both kinds of key, and a redrive keeps their order', async () => {
    const { move, source, redrive, sent, stillDead, s3 } = setUp()
    await move('old', 'a1', 'b1')
    await move('new', 'a2', 'c1')
    await source.survey({ filters: { aggregate: ORDER_A } })
    expect(s3.commandCalls(GetObjectCommand)).toHaveLength(3)
    expect((await redrive([], { aggregate: ORDER_A })).code).toBe(0)
    expect([sent, stillDead().sort()]).toEqual([
      ['a1', 'a2'],
      ['b1', 'c1'],
    ])
  })

  it.each([true, false])(
    'a letter that both keepers moved is sent once, and is then gone (FIFO: %s)',
    async (isFifo) => {
      const { move, objects, redrive, sent, stillDead } = setUp([versioned('a1')], isFifo)
      await move('old', 'a1')
      await move('new', 'a1')
      expect(objects.size).toBe(2)
      expect((await redrive(['a1'])).code).toBe(0)
      expect([sent, stillDead()]).toEqual([['a1'], []])
    },
  )
})

it.each(['old', 'new'] as const)('the %s keeper expires letters under both kinds of key', async (keeper) => {
  const { move, buckets, stillDead } = setUp()
  await move('old', 'a4', 'a1')
  await move('new', 'a3', 'a2')
  expect(await buckets[keeper].deleteBefore(START - 2)).toBe(2)
  expect(stillDead()).toEqual(['a1', 'a2'])
})

describe('after a rollback', () => {
  /** @returns the bodies that a redrive would have sent */
  async function removeAll(
    source: DeadLetters,
    letters: readonly Letter[],
    keepsOrder: boolean,
  ): Promise<string[]> {
    const bodies: string[] = []
    await new released.Removal(source, {
      first: async (_, body) => void bodies.push(body),
      keepsOrder,
      isInterrupted: () => false,
      onRemoved: () => undefined,
    }).remove(letters)
    return bodies
  }

  it('a letter in both places is listed once', async () => {
    const { move, oldSource } = setUp([versioned('a1')])
    await move('new', 'a1')
    expect(await oldSource.survey()).toMatchObject({
      letters: [{ shown: { messageId: 'm-a1', eventId: 'a1' }, isQueued: true, key: expect.any(String) }],
      gaps: [],
    })
  })

  it('a letter that both keepers moved is sent for each object, and is then gone', async () => {
    const { move, oldSource, stillDead } = setUp([], false)
    await move('old', 'a1')
    await move('new', 'a1')
    expect([await removeAll(oldSource, (await oldSource.survey()).letters, false), stillDead()]).toEqual([
      [versioned('a1').Body, versioned('a1').Body],
      [],
    ])
  })

  it("an aggregate's letters are found, read whole and removed, as `redrive` and `erase` do it", async () => {
    const { move, oldSource, stillDead } = setUp([versioned('a2')])
    await move('new', 'a1', 'a2', 'b1')
    // The released code reads `source`, but has today's types here.
    const wanted = {
      aggregate: ORDER_A,
      source: 'shop',
      published: new Map(),
      sources: ['shop'],
      patterns: [{ source: ['shop'] }],
    }
    const { ours } = released.whoseLetters((await oldSource.survey()).letters, wanted)
    const bodies = await removeAll(oldSource, ours, true)
    expect([bodies, stillDead()]).toEqual([[versioned('a1').Body, versioned('a2').Body], ['b1']])
  })
})
