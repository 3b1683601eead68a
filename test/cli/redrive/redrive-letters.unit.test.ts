import { DeleteObjectCommand, GetObjectCommand, ListObjectsV2Command, S3Client } from '@aws-sdk/client-s3'
import {
  ChangeMessageVisibilityBatchCommand,
  DeleteMessageBatchCommand,
  GetQueueAttributesCommand,
  type Message,
  ReceiveMessageCommand,
  SendMessageCommand,
} from '@aws-sdk/client-sqs'
import { PutCommand, QueryCommand } from '@aws-sdk/lib-dynamodb'
import { mockClient } from 'aws-sdk-client-mock'
import { describe, expect, it, onTestFinished } from 'vitest'
import { awsClients } from '../../../lib/cli/aws/clients.js'
import type { Consumer } from '../../../lib/cli/consumers/consumer.js'
import { DeadLetters } from '../../../lib/cli/consumers/dead-letters.js'
import { dropLetters } from '../../../lib/cli/drop/drop-letters.js'
import type { RedriveOptions } from '../../../lib/cli/redrive/command.js'
import { redriveLetters } from '../../../lib/cli/redrive/redrive-letters.js'
import { showLetter } from '../../../lib/cli/show/show-letter.js'
import { keptKey, keptLetter, keptText } from '../../../lib/dead-letter/kept-letter.js'
import { thingHappened } from '../../support/events.js'
import { FakeClock, START } from '../../support/fake-clock.js'

const DAY = 86_400_000

/** The event `a2` is the second of the group `a`. Later ones have earlier times, so only the sequence gives the order. */
function dead(eventId: string, { age = 0, MessageId = `m-${eventId}`, more = {} } = {}): Message {
  const place = Number(eventId.slice(1))
  const metadata = { eventId, occurredAt: new Date(START - age).toISOString(), ...more }
  return {
    MessageId,
    ReceiptHandle: MessageId,
    Body: JSON.stringify({ metadata }),
    Attributes: {
      SentTimestamp: String(START - place),
      MessageGroupId: eventId[0],
      SequenceNumber: String(place),
    },
    MessageAttributes: { reason: { DataType: 'String', StringValue: 'Timeout' } },
  }
}

/** Like `dead`, with the ID's number as the aggregate version. */
const versioned = (eventId: string, age = 100 - Number(eventId.slice(1))) =>
  dead(eventId, {
    age,
    more: {
      aggregateType: 'Order',
      aggregateId: eventId[0],
      aggregateVersion: Number(eventId.slice(1)),
      eventIndex: 0,
      eventCount: 1,
    },
  })

const outbox = {
  name: 'shop',
  tableName: 'table',
  keys: { partitionKey: 'pk', sortKey: 'sk' },
  ttlAttribute: 'ttl',
  environment: {},
}

const idOf = (body = '') => JSON.parse(body).metadata.eventId

function setUp(queued: Message[], kept: Message[] = [], settings: Partial<Consumer> = {}) {
  const consumer: Consumer = {
    name: 'Mail',
    queueUrl: 'live',
    deadLetterQueueUrl: 'dead',
    isFifo: true,
    mappingState: 'Enabled',
    bucket: 'bucket',
    ...settings,
  }
  const clients = { ...awsClients({ region: 'us-east-1' }), caller: async () => 'arn:me' }
  const clock = new FakeClock()
  const [sqs, s3] = [mockClient(clients.sqs), mockClient(S3Client)]
  onTestFinished(() => {
    s3.restore()
    clients.close()
  })
  const hidden = new Set<Message>()
  const objects = new Map<string, string>()
  const keep = (message: Message) => objects.set(keptKey(keptLetter(message)), keptText(keptLetter(message)))
  kept.forEach(keep)
  const sent: string[] = []
  const hooks = { onSend: (_id: string): unknown => undefined, canDelete: true }
  const byHandle = (handle: string) => queued.find(({ ReceiptHandle }) => ReceiptHandle === handle) as Message
  sqs.on(ReceiveMessageCommand, { QueueUrl: 'dead' }).callsFake(() => {
    const busy = [...hidden].map(({ Attributes }) => Attributes?.MessageGroupId)
    const Messages = queued
      .filter(
        (one) => !hidden.has(one) && !(consumer.isFifo && busy.includes(one.Attributes?.MessageGroupId)),
      )
      .slice(0, 10)
    for (const message of Messages) hidden.add(message)
    return { Messages }
  })
  sqs.on(ChangeMessageVisibilityBatchCommand).callsFake(({ Entries }) => {
    for (const { ReceiptHandle } of Entries) hidden.delete(byHandle(ReceiptHandle))
    return {}
  })
  sqs.on(DeleteMessageBatchCommand).callsFake(({ Entries }) => {
    if (!hooks.canDelete) return { Failed: Entries }
    for (const { ReceiptHandle } of Entries) {
      hidden.delete(byHandle(ReceiptHandle))
      queued.splice(queued.indexOf(byHandle(ReceiptHandle)), 1)
    }
    return { Successful: Entries }
  })
  sqs
    .on(GetQueueAttributesCommand)
    .callsFake(() => ({ Attributes: { ApproximateNumberOfMessages: queued.length } }))
  sqs.on(SendMessageCommand, { QueueUrl: 'live' }).callsFake(async ({ MessageBody }) => {
    await hooks.onSend(idOf(MessageBody))
    sent.push(idOf(MessageBody))
    return {}
  })
  s3.on(ListObjectsV2Command).callsFake(() => ({
    Contents: [...objects.keys()].sort().map((Key) => ({ Key })),
  }))
  s3.on(GetObjectCommand).callsFake(({ Key }) => ({
    Body: { transformToByteArray: async () => Buffer.from(objects.get(Key) ?? '') },
  }))
  s3.on(DeleteObjectCommand).callsFake(({ Key }) => objects.delete(Key))
  const source = new DeadLetters(clients, consumer, {}, clock)
  const redrive = async (
    ids: string[] = [],
    options: Partial<RedriveOptions> = {},
    ask?: () => Promise<string>,
  ) => {
    const lines: string[] = []
    const terminal = { out: (line: string) => void lines.push(line), error: () => undefined, ask }
    const yes = ask === undefined ? true : undefined
    const code = await redriveLetters(source, outbox, ids, { rate: 1_000, yes, ...options }, terminal)
    return { code, out: lines.join('\n') }
  }
  const table = mockClient(clients.documents).resolves({})
  const drop = async (ask?: (question: string) => Promise<string>, dryRun?: true) => {
    const lines: string[] = []
    const terminal = { out: (line: string) => void lines.push(line), error: () => undefined, ask }
    const code = await dropLetters(source, outbox, [], { all: true, dryRun }, terminal)
    return { code, out: lines.join('\n'), records: table.commandCalls(PutCommand).length }
  }
  const stillDead = () => [
    ...[...objects.values()].map((text) => idOf(JSON.parse(text).body)),
    ...queued.map(({ Body }) => idOf(Body)),
  ]
  return { source, redrive, drop, sent, stillDead, hooks, hidden, queued, objects, keep, clock, sqs, table }
}

const group = (count: number) => Array.from({ length: count }, (_, index) => `a${index + 1}`)

describe("redriving a consumer's dead letters", () => {
  it('sends a group in order: the bucket by sequence, then the queue, past the first ten', async () => {
    const all = group(35).map((id) => dead(id))
    const { redrive, sent, stillDead } = setUp(all.slice(11), all.slice(0, 11))
    expect(await redrive()).toEqual({ code: 0, out: '35 redriven, 0 skipped, 0 failed, 0 missing' })
    expect(sent).toEqual(group(35))
    expect(stillDead()).toEqual([])
  })

  it('gives a FIFO queue a deduplication ID that it has not seen, and no attributes', async () => {
    const { redrive, sqs } = setUp([dead('a1')])
    await redrive()
    expect(sqs.commandCalls(SendMessageCommand)[0]?.args[0].input).toEqual({
      QueueUrl: 'live',
      MessageBody: dead('a1').Body,
      MessageGroupId: 'a',
      MessageDeduplicationId: 'redrive-m-a1',
    })
  })

  it('keeps a letter whose send failed, and the rest of its group', async () => {
    const { redrive, sent, stillDead, hooks, hidden } = setUp([dead('a2'), dead('b1')], [dead('a1')])
    hooks.onSend = (id) => id === 'a1' && Promise.reject(new Error('throttled'))
    expect(await redrive()).toMatchObject({
      code: 1,
      out: expect.stringContaining('1 redriven, 1 skipped, 1 failed'),
    })
    expect(sent).toEqual(['b1'])
    expect(stillDead()).toEqual(['a1', 'a2'])
    expect(hidden.size).toBe(0)
  })

  it('says that a letter was sent when it could not be deleted', async () => {
    const { redrive, hooks, sent } = setUp([dead('a1'), dead('a2')])
    hooks.canDelete = false
    expect(await redrive()).toMatchObject({
      code: 1,
      out: expect.stringContaining('a1  it was sent, but not deleted'),
    })
    expect(sent).toEqual(['a1'])
  })

  it('does not let a letter overtake an earlier one that stays dead', async () => {
    const { redrive, sent } = setUp([dead('a1'), dead('a2'), dead('b1')])
    expect(await redrive(['a2', 'b1', 'c1'])).toEqual({
      code: 1,
      out: [
        'skipped  a2  it comes after a1 in its FIFO group: redrive or drop that one first',
        'missing  c1  was not found among the dead letters',
        '1 redriven, 1 skipped, 0 failed, 1 missing',
      ].join('\n'),
    })
    expect(sent).toEqual(['b1'])
  })

  it('keeps the order when a letter moves to the bucket while the user is asked', async () => {
    const { redrive, sent, queued, keep } = setUp([dead('a1'), dead('a2'), dead('b1')])
    const { code } = await redrive([], {}, async () => {
      keep(queued.shift() as Message)
      return 'y'
    })
    expect({ code, sent }).toEqual({ code: 0, sent: ['b1', 'a1', 'a2'] })
  })

  it('refuses a FIFO consumer whose bucket has an unreadable letter', async () => {
    const { redrive, sent, objects } = setUp([dead('a2')], [dead('a1')])
    for (const key of objects.keys()) objects.set(key, '{"format":99}')
    await expect(redrive()).rejects.toThrow('The bucket may have earlier dead letters')
    expect(sent).toEqual([])
  })

  it('sends a letter that is in both places once, and deletes both copies', async () => {
    const { redrive, sent, stillDead } = setUp([dead('a1'), dead('a2')], [dead('a1')])
    expect((await redrive()).code).toBe(0)
    expect(sent).toEqual(['a1', 'a2'])
    expect(stillDead()).toEqual([])
  })

  it('sends each letter once, even if it dies again immediately', async () => {
    const { redrive, sent, hooks, queued } = setUp(group(15).map((id) => dead(id)))
    hooks.onSend = (id) => queued.push(dead(id, { MessageId: `again-${sent.length}` }))
    expect(await redrive()).toMatchObject({
      code: 1,
      out: expect.stringMatching(/it died during this run.*15 redriven \(10 dead again\), 0 skipped/s),
    })
    expect(sent).toEqual(group(15))
  })

  it('stops when interrupted, and leaves the rest visible', async () => {
    const { redrive, sent, stillDead, hooks, hidden } = setUp(group(3).map((id) => dead(id)))
    const others = process.listeners('SIGHUP')
    hooks.onSend = () => process.listeners('SIGHUP').find((one) => !others.includes(one))?.('SIGHUP')
    expect(await redrive()).toMatchObject({ code: 1, out: expect.stringContaining('2 left: run it again') })
    expect({ sent, dead: stillDead(), hidden: hidden.size }).toEqual({
      sent: ['a1'],
      dead: ['a2', 'a3'],
      hidden: 0,
    })
  })

  it('counts the letters that it did not see among those that are left', async () => {
    const { redrive, hooks } = setUp(group(25).map((id) => dead(id)))
    const others = process.listeners('SIGHUP')
    hooks.onSend = () => process.listeners('SIGHUP').find((one) => !others.includes(one))?.('SIGHUP')
    expect((await redrive()).out).toContain('9 left, and those that match among about 15 more')
  })

  it('keeps to the rate, and gives a standard queue no deduplication ID', async () => {
    const { redrive, clock, sqs } = setUp(
      group(5).map((id) => dead(id)),
      [],
      { isFifo: false },
    )
    await redrive([], { rate: 2 })
    expect(clock.now() - START).toBeGreaterThanOrEqual(2_000)
    const ids = sqs.commandCalls(SendMessageCommand).map(({ args }) => args[0].input.MessageDeduplicationId)
    expect(ids).toEqual(Array(5).fill(undefined))
  })

  it('changes nothing in a dry run, or when the user says no', async () => {
    const { redrive, sent, stillDead } = setUp([dead('a1')])
    expect(await redrive([], { dryRun: true })).toMatchObject({
      code: 0,
      out: expect.stringContaining('1 would be'),
    })
    expect((await redrive([], {}, async () => 'n')).code).toBe(1)
    expect({ sent, dead: stillDead() }).toEqual({ sent: [], dead: ['a1'] })
  })
})

describe('a FIFO group whose first ten letters died again', () => {
  const rotated = (count: number) => [...group(count).slice(10), ...group(10)]

  it('is redriven by version', async () => {
    const { redrive, sent } = setUp(rotated(13).map((id) => versioned(id)))
    expect((await redrive()).code).toBe(0)
    expect(sent).toEqual(group(13))
  })

  it.each([
    ['later letters hide them', rotated(20).map((id) => versioned(id)), 'a20'],
    ['they have no versions', rotated(13).map((id) => dead(id, { age: 100 - Number(id.slice(1)) })), 'a13'],
  ])('is reported as out of order if %s', async (_, letters, newest) => {
    expect(await setUp(letters).redrive()).toMatchObject({
      code: 1,
      out: expect.stringContaining(`a1  out of order: it was sent after the newer event ${newest}`),
    })
  })
})

describe('a dead letter of a consumer with `hold`', () => {
  function withRow(version: number) {
    const found = setUp([versioned('a3', START)], [], { isFifo: false, hasHold: true })
    const event = thingHappened.create({ aggregateId: 'a', data: { text: 'x' } })
    const row = {
      pk: 'OUTBOX#Order#a',
      sk: event.eventId,
      obStatus: 'PUBLISHED',
      obDetail: JSON.stringify({ metadata: { aggregateVersion: version, eventIndex: 0, eventCount: 1 } }),
    }
    found.table.on(QueryCommand).resolves({ Items: [row] })
    return found
  }

  it('is redriven if the version that it waited for was published late', async () => {
    const { redrive, sent } = withRow(2)
    await redrive()
    expect(sent).toEqual(['a3'])
  })

  it("stays dead if its aggregate's versions have restarted, unless --force is given", async () => {
    const { redrive, sent } = withRow(1)
    expect(await redrive()).toMatchObject({ code: 1, out: expect.stringContaining("a new event's place") })
    expect(sent).toEqual([])
    await redrive([], { force: true })
    expect(sent).toEqual(['a3'])
  })

  it("is sent if the aggregate's versions have continued", async () => {
    const { redrive, sent } = withRow(4)
    expect((await redrive()).code).toBe(0)
    expect(sent).toEqual(['a3'])
  })

  it('stays dead if the rows cannot be read', async () => {
    const { redrive, sent, table } = withRow(4)
    table.on(QueryCommand).rejects(new Error('throttled'))
    expect((await redrive()).out).toContain('cannot check')
    expect(sent).toEqual([])
  })
})

it.each(['a1', 'a2'])(
  'showLetter prints the body of %s from the bucket or the queue, and does not remove it',
  async (id) => {
    const { source, stillDead, hidden } = setUp([dead('a2')], [dead('a1')])
    const lines: string[] = []
    const terminal = { out: (line: string) => void lines.push(line), error: () => undefined }
    await showLetter(source, id, {}, terminal)
    expect(lines.at(-1)).toBe(dead(id).Body)
    expect({ dead: stillDead(), hidden: hidden.size }).toEqual({ dead: ['a1', 'a2'], hidden: 0 })
    await expect(showLetter(source, 'a3', {}, terminal)).rejects.toThrow('a3 was not found')
  },
)

describe("dropping a consumer's dead letters", () => {
  it('works through a FIFO group past the first ten, and says so before it asks', async () => {
    const { drop, stillDead } = setUp(group(35).map((id) => dead(id)))
    const questions: string[] = []
    const result = await drop(async (question) => (questions.push(question) ? 'y' : ''))
    expect(result).toMatchObject({ code: 0, records: 35 })
    expect(result.out.match(/^a\d+/gm)).toEqual(group(35))
    expect(result.out).toMatch(/\n35 dropped, 0 skipped, 0 failed, 0 missing$/)
    expect(questions).toEqual([expect.stringMatching(/Drop 10 .* about 25 more/)])
    expect(stillDead()).toEqual([])
  })

  it('counts the letters behind the first ten in a dry run', async () => {
    const { out } = await setUp(group(14).map((id) => dead(id))).drop(undefined, true)
    expect(out).toContain('10 would be dropped, and those that match among about 4 more')
  })

  it('leaves a letter that died while the user was asked', async () => {
    const { drop, stillDead, queued } = setUp(group(12).map((id) => dead(id)))
    const young = dead('b1')
    const { out } = await drop(async () => {
      // Another letter leaves meanwhile, so the queue's length does not reveal the new one.
      queued.splice(-1, 1, {
        ...young,
        Attributes: { ...young.Attributes, SentTimestamp: String(START + 1) },
      })
      return 'y'
    })
    expect(out).toContain('skipped  b1  it died during this run')
    expect(stillDead()).toEqual(['b1'])
  })
})

describe('an event that the inbox may have forgotten', () => {
  const inbox = {
    tableName: 'inbox',
    keys: { partitionKey: 'pk' },
    ttlAttribute: 'expiresAt',
    ttlSeconds: 35 * 86_400,
  }
  const withOld = (settings: Partial<Consumer> = { inbox }) =>
    setUp([dead('b1', { age: 34 * DAY })], [dead('a1', { age: 36 * DAY })], settings)

  it('is skipped despite --yes', async () => {
    const { redrive, sent } = withOld()
    expect(await redrive()).toMatchObject({ code: 1, out: expect.stringContaining('use --include-old') })
    expect(sent).toEqual(['b1'])
  })

  it.each([
    ['with --include-old', { includeOld: true } as const, undefined, undefined],
    ['after a second yes', {}, async () => 'y', undefined],
    ['if there is no inbox', {}, undefined, {}],
  ])('is sent %s', async (_, options, ask, settings) => {
    const { redrive, sent } = withOld(settings)
    await redrive([], options, ask)
    expect(sent).toEqual(['a1', 'b1'])
  })
})

describe('DeadLetters.survey', () => {
  it('says that it missed messages which someone else is reading', async () => {
    const { source, hidden, queued } = setUp([dead('a1'), dead('b1')], [], { isFifo: false })
    hidden.add(queued[0] as Message)
    expect((await source.survey()).gaps).toEqual([
      'did not see about 1 message of the queue: someone else is reading them',
    ])
  })

  it("reads a flat event's metadata, and the attributes of a message without any", async () => {
    const metadata = { eventId: 'flat', aggregateVersion: 7, eventIndex: 1, eventCount: 2 }
    const flat = { ...dead('a1'), Body: JSON.stringify({ _outbox: { metadata } }) }
    const foreign = {
      ...dead('a2'),
      MessageAttributes: { eventId: { DataType: 'String', StringValue: 'ours' } },
    }
    const { letters } = await setUp([flat, foreign]).source.survey()
    expect(letters.map(({ shown }) => shown)).toMatchObject([
      { eventId: 'flat', aggregateVersion: 7, eventIndex: 1 },
      { eventId: 'ours', aggregateVersion: null },
    ])
  })

  it('ignores the old reason on a message that SQS moved', async () => {
    const moved = dead('b1')
    const Attributes = { ...moved.Attributes, DeadLetterQueueSourceArn: 'arn:queue' }
    const { letters } = await setUp([dead('a1'), { ...moved, Attributes }]).source.survey()
    expect(letters.map(({ shown }) => shown.reason)).toEqual(['Timeout', null])
  })
})
