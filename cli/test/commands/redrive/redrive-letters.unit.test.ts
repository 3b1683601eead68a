import { type Message, SendMessageCommand } from '@aws-sdk/client-sqs'
import { BatchGetCommand, QueryCommand } from '@aws-sdk/lib-dynamodb'
import { describe, expect, it } from 'vitest'
import { thingHappened } from '../../../../test/support/events.js'
import { START } from '../../../../test/support/fake-clock.js'
import type { Consumer } from '../../../commands/shared/deployment/consumer.js'
import { dead, group, setUpDeadLetters, versioned } from '../shared/consumers/set-up.js'

const DAY = 86_400_000

describe("redriving a consumer's dead letters", () => {
  it('sends a group in order: the bucket by sequence, then the queue, past the first ten', async () => {
    const all = group(35).map((id) => dead(id))
    const { redrive, sent, stillDead } = setUpDeadLetters(all.slice(11), all.slice(0, 11))
    expect(await redrive()).toEqual({ code: 0, out: '35 redriven, 0 skipped, 0 failed, 0 missing' })
    expect(sent).toEqual(group(35))
    expect(stillDead()).toEqual([])
  })

  it('gives a FIFO queue a deduplication ID that it has not seen, and marks the message', async () => {
    const { redrive, sqs } = setUpDeadLetters([dead('a1')])
    await redrive()
    expect(sqs.commandCalls(SendMessageCommand)[0]?.args[0].input).toEqual({
      QueueUrl: 'live',
      MessageBody: dead('a1').Body,
      MessageAttributes: { outboxSentAgain: { DataType: 'String', StringValue: 'true' } },
      MessageGroupId: 'a',
      MessageDeduplicationId: 'redrive-m-a1',
    })
  })

  it('keeps a letter whose send failed, and the rest of its group', async () => {
    const { redrive, sent, stillDead, hooks, hidden } = setUpDeadLetters(
      [dead('a2'), dead('b1')],
      [dead('a1')],
    )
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
    const { redrive, hooks, sent } = setUpDeadLetters([dead('a1'), dead('a2')])
    hooks.canDelete = false
    expect(await redrive()).toMatchObject({
      code: 1,
      out: expect.stringContaining('a1  it was sent, but not deleted'),
    })
    expect(sent).toEqual(['a1'])
  })

  it('does not let a letter overtake an earlier one that stays dead', async () => {
    const { redrive, sent } = setUpDeadLetters([dead('a1'), dead('a2'), dead('b1')])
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
    const { redrive, sent, queued, keep } = setUpDeadLetters([dead('a1'), dead('a2'), dead('b1')])
    const { code } = await redrive([], {}, async () => {
      keep(queued.shift() as Message)
      return 'y'
    })
    expect({ code, sent }).toEqual({ code: 0, sent: ['b1', 'a1', 'a2'] })
  })

  it('refuses a FIFO consumer whose bucket has an unreadable letter', async () => {
    const { redrive, sent, objects } = setUpDeadLetters([dead('a2')], [dead('a1')])
    for (const key of objects.keys()) objects.set(key, '{"format":99}')
    await expect(redrive()).rejects.toThrow('The bucket may have earlier dead letters')
    expect(sent).toEqual([])
  })

  it('sends a letter that is in both places once, and deletes both copies', async () => {
    const { redrive, sent, stillDead } = setUpDeadLetters([dead('a1'), dead('a2')], [dead('a1')])
    expect((await redrive()).code).toBe(0)
    expect(sent).toEqual(['a1', 'a2'])
    expect(stillDead()).toEqual([])
  })

  it('sends each letter once, even if it dies again immediately', async () => {
    const { redrive, sent, hooks, queued } = setUpDeadLetters(group(15).map((id) => dead(id)))
    hooks.onSend = (id) => queued.push(dead(id, { MessageId: `again-${sent.length}` }))
    expect(await redrive()).toMatchObject({
      code: 1,
      out: expect.stringMatching(/it died during this run.*15 redriven \(10 dead again\), 0 skipped/s),
    })
    expect(sent).toEqual(group(15))
  })

  it('stops when interrupted, and leaves the rest visible', async () => {
    const { redrive, sent, stillDead, hooks, hidden } = setUpDeadLetters(group(3).map((id) => dead(id)))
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
    const { redrive, hooks } = setUpDeadLetters(group(25).map((id) => dead(id)))
    const others = process.listeners('SIGHUP')
    hooks.onSend = () => process.listeners('SIGHUP').find((one) => !others.includes(one))?.('SIGHUP')
    expect((await redrive()).out).toContain('9 left, and those that match among about 15 more')
  })

  it('keeps to the rate, and gives a standard queue no deduplication ID', async () => {
    const { redrive, clock, sqs } = setUpDeadLetters(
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
    const { redrive, sent, stillDead } = setUpDeadLetters([dead('a1')])
    expect(await redrive([], { dryRun: true })).toMatchObject({
      code: 0,
      out: expect.stringContaining('1 would be'),
    })
    expect((await redrive([], {}, async () => 'n')).code).toBe(1)
    expect({ sent, dead: stillDead() }).toEqual({ sent: [], dead: ['a1'] })
  })
})

describe("a redrive while SQS's count lags", () => {
  const ALL = { code: 0, out: '25 redriven, 0 skipped, 0 failed, 0 missing' }
  const setUp = (isFifo = true) =>
    setUpDeadLetters(
      group(25).map((id) => dead(id)),
      [],
      { isFifo },
    )

  it.each([true, false])('succeeds twice if the count stays high (FIFO: %s)', async (isFifo) => {
    const { redrive, lagCount } = setUp(isFifo)
    lagCount(25)
    expect(await redrive()).toEqual(ALL)
    expect((await redrive()).code).toBe(0)
  })

  it.each([true, false])('fails if a letter in flight still counts as waiting (FIFO: %s)', async (isFifo) => {
    const letter = dead('a1')
    const { redrive, lagCount, hidden } = setUpDeadLetters([letter], [], { isFifo })
    hidden.add(letter)
    lagCount(1)
    expect((await redrive()).code).toBe(1)
  })

  it('waits for a count that shows deleted letters as in flight', async () => {
    const { redrive, lagCount, hooks } = setUp()
    hooks.onSend = () => lagCount(15, 10)
    expect(await redrive()).toEqual(ALL)
  })

  it.each([0, 12])('sends a whole FIFO group if the count is only %i', async (count) => {
    const { redrive, lagCount, sent } = setUp()
    lagCount(count)
    expect(await redrive()).toEqual(ALL)
    expect(sent).toEqual(group(25))
  })

  it('reports the letters that its question left out', async () => {
    const { redrive, lagCount, sent } = setUp()
    lagCount(10)
    expect(await redrive()).toMatchObject({ code: 1, out: expect.stringContaining('SQS had not counted it') })
    expect(sent).toEqual(group(10))
  })

  it('still reports a letter that someone else begins to read', async () => {
    const { redrive, hooks, queued, hidden } = setUp()
    const other = dead('b1')
    hooks.onSend = (id) => id === 'a1' && queued.push(other) && hidden.add(other)
    expect((await redrive()).code).toBe(1)
  })
})

describe('a FIFO group whose first ten letters died again', () => {
  const rotated = (count: number) => [...group(count).slice(10), ...group(10)]

  it('is redriven by version', async () => {
    const { redrive, sent } = setUpDeadLetters(rotated(13).map((id) => versioned(id)))
    expect((await redrive()).code).toBe(0)
    expect(sent).toEqual(group(13))
  })

  it.each([
    ['later letters hide them', rotated(20).map((id) => versioned(id)), 'a20'],
    ['they have no versions', rotated(13).map((id) => dead(id, { age: 100 - Number(id.slice(1)) })), 'a13'],
  ])('is reported as out of order if %s', async (_, letters, newest) => {
    expect(await setUpDeadLetters(letters).redrive()).toMatchObject({
      code: 1,
      out: expect.stringContaining(`a1  out of order: it was sent after the newer event ${newest}`),
    })
  })
})

describe('a dead letter of a consumer with `hold`', () => {
  function withRow(version: number, foreignStack?: string) {
    const setup = setUpDeadLetters([versioned('a3', START)], [], {
      isFifo: false,
      hasHold: true,
      foreignStack,
    })
    const event = thingHappened.create({ aggregateId: 'a', data: { text: 'x' } })
    const row = {
      pk: 'OUTBOX#Order#a',
      sk: event.eventId,
      obStatus: 'PUBLISHED',
      obDetail: JSON.stringify({ metadata: { aggregateVersion: version, eventIndex: 0, eventCount: 1 } }),
    }
    setup.table.on(QueryCommand).resolves({ Items: [row] })
    return setup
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

  it("is sent with a warning if the table's rows are another service's", async () => {
    const { redrive, sent, notes } = withRow(1, 'Depot')
    await redrive()
    expect(sent).toEqual(['a3'])
    expect(notes.join()).toContain('Only the dead letters were checked')
  })

  it('stays dead if the rows cannot be read', async () => {
    const { redrive, sent, table } = withRow(4)
    table.on(QueryCommand).rejects(new Error('throttled'))
    expect((await redrive()).out).toContain('cannot check')
    expect(sent).toEqual([])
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
    setUpDeadLetters([dead('b1', { age: 34 * DAY })], [dead('a1', { age: 36 * DAY })], settings)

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

  it('is as old as the later of its two times, if it was scheduled', async () => {
    const timer = (id: string, age: number, dueFor: number) =>
      dead(id, {
        age,
        more: { eventIndex: 0, eventCount: 1, availableAt: new Date(START - dueFor).toISOString() },
      })
    const timers = [timer('a1', 36 * DAY, 300_000), timer('b1', 0, 99 * DAY), timer('c1', 99 * DAY, 36 * DAY)]
    const { redrive, sent } = setUpDeadLetters(timers, [], { inbox })
    await redrive()
    expect(sent.toSorted()).toEqual(['a1', 'b1'])
  })
})

describe('an outside effect whose provider may have forgotten its key', () => {
  const timeBefore = (age: number) => ({
    DataType: 'String',
    StringValue: new Date(START - age).toISOString(),
  })
  /** The event itself is three days old. */
  function firstTried(eventId: string, age: number): Message {
    const letter = dead(eventId, { age: 3 * DAY })
    return { ...letter, MessageAttributes: { ...letter.MessageAttributes, firstReceivedAt: timeBefore(age) } }
  }
  function movedBySqs(eventId: string, age: number, MessageAttributes = {}): Message {
    const letter = dead(eventId, { age })
    return {
      ...letter,
      MessageAttributes,
      Attributes: { ...letter.Attributes, DeadLetterQueueSourceArn: 'arn' },
    }
  }
  const setUp = (effects = 'outside') =>
    setUpDeadLetters([firstTried('b1', 0.99 * DAY)], [firstTried('a1', 1.01 * DAY)], { effects })

  it('is skipped despite --yes, if its first try is over a day old', async () => {
    const { redrive, sent } = setUp()
    expect(await redrive()).toMatchObject({
      code: 1,
      out: expect.stringMatching(/a1 {2}it was first tried over 1 d 0 h ago.*use --include-old/),
    })
    expect(sent).toEqual(['b1'])
  })

  it('is skipped if the consumer has found its try too late, although its message is new', async () => {
    const letter = firstTried('a1', 0.01 * DAY)
    const reason = { DataType: 'String', StringValue: 'RetryTooLate' }
    const replayed = { ...letter, MessageAttributes: { ...letter.MessageAttributes, reason } }
    const { redrive, sent } = setUpDeadLetters([replayed], [], { effects: 'outside' })
    expect(await redrive()).toMatchObject({
      code: 1,
      out: expect.stringContaining('its retry came too late'),
    })
    expect(sent).toEqual([])
  })

  it("is skipped if only the inbox knows that first try, because the letter is a replay's", async () => {
    const letters = ['a1', 'b1'].map((id) => firstTried(id, 0.2 * DAY))
    const inbox = {
      tableName: 'inbox',
      keys: { partitionKey: 'pk' },
      ttlAttribute: 'ttl',
      ttlSeconds: 35 * 86_400,
    }
    const { redrive, sent, table } = setUpDeadLetters(letters, [], { effects: 'outside', inbox })
    const record = (id: string, age: number) => ({
      pk: `INBOX#Mail#outside#${id}`,
      obInboxStatus: 'INPROGRESS',
      obFirstTriedAt: START - age,
    })
    table
      .on(BatchGetCommand)
      .resolves({ Responses: { inbox: [record('a1', 1.1 * DAY), record('b1', 0.2 * DAY)] } })
    expect(await redrive()).toMatchObject({
      code: 1,
      out: expect.stringContaining('skipped  a1  it was first tried over 1 d 0 h ago'),
    })
    expect(sent).toEqual(['b1'])
  })

  it('gets a question of its own, which says why', async () => {
    const { redrive, sent, notes } = setUp()
    const answers = ['n', 'y']
    await redrive([], {}, async () => String(answers.shift()))
    expect(notes.join()).toContain('many providers forget an idempotency key after a day')
    expect(sent).toEqual(['b1'])
  })

  it.each([
    ['with --include-old', { includeOld: true } as const, undefined, undefined],
    ['after a second yes', {}, async () => 'y', undefined],
    ['by any other consumer', {}, undefined, 'transaction'],
  ])('is sent %s', async (_, options, ask, effects) => {
    const { redrive, sent } = setUp(effects)
    await redrive([], options, ask)
    expect(sent).toEqual(['a1', 'b1'])
  })

  it("counts from the event's time if SQS made the dead letter, unless an earlier death tells more", async () => {
    const letters = [
      movedBySqs('a1', 2 * DAY),
      movedBySqs('b1', 0.5 * DAY),
      movedBySqs('c1', 2 * DAY, { firstReceivedAt: timeBefore(0.5 * DAY) }),
    ]
    const { redrive, sent } = setUpDeadLetters(letters, [], { effects: 'outside' })
    await redrive()
    expect(sent.toSorted()).toEqual(['b1', 'c1'])
  })

  it("is old as soon as its consumer's `giveUpAfter` has passed", async () => {
    const letters = [firstTried('a1', 3_601_000), firstTried('b1', 3_599_000)]
    const { redrive, sent } = setUpDeadLetters(letters, [], { effects: 'outside', giveUpSeconds: 3_600 })
    expect(await redrive()).toMatchObject({ code: 1 })
    expect(sent).toEqual(['b1'])
  })

  it('carries --include-old to the consumer', async () => {
    const { redrive, sqs } = setUp()
    await redrive(['a1'], { includeOld: true })
    expect(sqs.commandCalls(SendMessageCommand)[0]?.args[0].input.MessageAttributes).toEqual({
      firstReceivedAt: expect.anything(),
      outboxIncludedAt: timeBefore(0),
    })
  })

  it('stays, and fails the command, if its message has no room for --include-old', async () => {
    const ten = Object.fromEntries(Array.from({ length: 10 }, (_, at) => [`own${at}`, timeBefore(0)]))
    const { redrive, sent } = setUpDeadLetters([movedBySqs('a1', 2 * DAY, ten)], [], { effects: 'outside' })
    expect(await redrive([], { includeOld: true })).toMatchObject({
      code: 1,
      out: expect.stringContaining('has no room for the attribute'),
    })
    expect(sent).toEqual([])
  })

  it('keeps the time of its first try on the message, for its next dead letter', async () => {
    const { redrive, sqs } = setUp()
    await redrive(['b1'])
    expect(sqs.commandCalls(SendMessageCommand)[0]?.args[0].input.MessageAttributes).toEqual({
      firstReceivedAt: timeBefore(0.99 * DAY),
      outboxSentAgain: { DataType: 'String', StringValue: 'true' },
    })
  })
})
