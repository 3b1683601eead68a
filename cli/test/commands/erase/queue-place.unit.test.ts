import { GetQueueAttributesCommand } from '@aws-sdk/client-sqs'
import { BatchGetCommand, GetCommand, QueryCommand } from '@aws-sdk/lib-dynamodb'
import { expect, it } from 'vitest'
import { effectKey, INBOX_ATTRIBUTE } from '../../../../lib/consumer/inbox/inbox-store.js'
import { START } from '../../../../test/support/fake-clock.js'
import type { PublishedEvent } from '../../../commands/erase/erasure.js'
import { listNotReached } from '../../../commands/erase/finding.js'
import { checkQueue, type QueueFinding } from '../../../commands/erase/queue-place.js'
import { UNATTENDED } from '../../../commands/operation.js'
import { COUNT_LAG } from '../../../commands/shared/aws/unseen-messages.js'
import type { ShownLetter } from '../../../commands/shared/consumers/letter.js'
import { setUpDeadLetters } from '../shared/consumers/set-up.js'

const HOUR = 3_600_000
const DAY = 24 * HOUR
const inbox = {
  tableName: 'inbox',
  keys: { partitionKey: 'pk' },
  ttlAttribute: 'ttl',
  ttlSeconds: 35 * 86_400,
}

/** By default, an hour-old event with version 2 is not in an ordered consumer's inbox, and the queue has a message. */
async function check({
  age = HOUR,
  count = 1,
  countedAfter = 0,
  filter = {},
  isErased = false,
  queueAge = 100 * DAY,
  type = 'Paid',
  effect = '',
  droppedBy = '',
  skippedFor = '',
  isDead = false,
  hasInbox = true,
  isBare = false,
  readsQueue = true,
  hasHold = hasInbox,
  reached = 0,
  readsRecords = true,
  readsPosition = true,
  hasRestarted = false,
  handlerAge = 0,
  oldestMessageAge = 0,
  isReopened = false,
  mappingState = 'Enabled',
  options = {},
}) {
  const { source, outbox, clock, sqs, table } = setUpDeadLetters([], [], {
    inbox: hasInbox ? inbox : undefined,
    hasHold,
    mappingState,
  })
  sqs.on(GetQueueAttributesCommand).callsFake(() => ({
    Attributes: {
      ApproximateNumberOfMessages: `${clock.now() < START + countedAfter ? 0 : count}`,
      CreatedTimestamp: `${(START - queueAge) / 1_000}`,
    },
  }))
  const record = { ...effectKey('Mail', 'e1', inbox.keys), [INBOX_ATTRIBUTE.effectStatus]: effect }
  const stored = { pk: 'INBOX-ORDER#Mail#Order#1', obVersion: reached, obIndex: 0, obCount: 1 }
  const items = [...(effect === '' ? [] : [record]), ...(reached === 0 ? [] : [stored])]
  if (isReopened)
    items.push({ pk: 'INBOX#Mail#TRIES#again#e1', obStartedAt: new Date(START - HOUR).toISOString() })
  table.on(BatchGetCommand).resolves({ Responses: { inbox: items } })
  table.on(GetCommand).resolves({ Item: reached === 0 ? undefined : stored })
  const denial = Object.assign(new Error('denied'), { name: 'AccessDeniedException' })
  if (!readsQueue) sqs.on(GetQueueAttributesCommand).rejects(denial)
  const Key = { pk: stored.pk }
  if (!readsPosition) {
    table.on(GetCommand, { Key }).rejects(denial)
    table.on(BatchGetCommand).callsFake(async (input) => {
      if (JSON.stringify(input).includes(Key.pk)) throw denial
      return { Responses: { inbox: items } }
    })
  }
  const aggregate = { aggregateType: 'Order', aggregateId: '1' }
  const outboxDrop = { ...aggregate, consumer: droppedBy, eventId: 'e1' }
  const outboxSkip = { ...aggregate, consumer: skippedFor, from: null, to: { version: 3, index: 0 } }
  if (readsRecords) table.on(QueryCommand).resolves({ Items: [{ outboxDrop }, { outboxSkip }] })
  else table.on(QueryCommand).rejects(denial)
  const published = new Map<string, PublishedEvent>()
  const publish = (eventId: string, publishedAt: number) =>
    published.set(eventId, {
      eventId,
      type,
      detail: {
        ...(isBare ? {} : { metadata: { eventId, eventIndex: 0, eventCount: 1 } }),
        data: { cents: 5, city: 'Oslo' },
      },
      position: { version: 2, index: 0, count: 1 },
      status: 'published',
      occurredAt: new Date(publishedAt).toISOString(),
      publishedAt,
    })
  if (!isErased) publish('e1', START - age)
  if (hasRestarted) publish('e0', START - 20 * DAY)
  const letter = { eventId: 'e1', reason: null } as ShownLetter
  const erasure = { clients: source.clients, outbox, aggregate, options, clock, published }
  const patterns = [{ 'detail-type': ['Paid'], detail: { data: filter } }]
  const periods = [{ from: START - handlerAge, patterns, unprovenPatterns: [], handles: () => true }]
  const route = { name: 'Mail', queueArn: '', undeliveredArns: [], patterns }
  const subscription = async () =>
    handlerAge === 0
      ? undefined
      : { ...route, stack: 'Shop', periods, sources: [], sameInboxSince: 0, functionDeployments: [] }
  const cutoff = async () => (oldestMessageAge === 0 ? undefined : START - oldestMessageAge)
  const look = async (letters: ShownLetter[], earlier?: QueueFinding) => {
    const queue = {
      consumer: source.consumer,
      patterns,
      subscription,
      cutoff,
      letters,
      lettersReadAt: clock.now(),
    }
    return checkQueue(erasure, queue, UNATTENDED, earlier)
  }
  const found = await look(isDead ? [letter] : [])
  return {
    ...found,
    gaps: listNotReached(found),
    notChecked: found.gaps.flatMap((gap) =>
      gap.kind === 'notChecked' ? { place: gap.place, why: gap.why } : [],
    ),
    waited: clock.now() - START,
    checkAgain: (letters: ShownLetter[]) => look(letters, found),
  }
}

async function isAwaited(facts: Parameters<typeof check>[0]): Promise<boolean> {
  const { gaps, undelivered, kept } = await check(facts)
  for (const lines of [gaps, undelivered]) expect(lines).toHaveLength(kept.length)
  return kept.includes('e1')
}

const GO_AHEAD = { options: { undelivered: true } }

it.each([
  ['is beside a queue with messages', {}],
  ['is too new for the count of 0 to include it', { count: 0, age: 30_000 }],
  ['was just redriven, so the count is still 0', { countedAfter: 60_000 }],
  ['has begun an outside effect', { effect: 'INPROGRESS' }],
  ['the position has not reached, even with --undelivered', { ...GO_AHEAD, reached: 1 }],
  ['the position has not reached, however new the other messages are', { reached: 1, oldestMessageAge: 1 }],
  ['has begun an effect, even with --undelivered', { ...GO_AHEAD, hasHold: false, effect: 'INPROGRESS' }],
  ['an operator has skipped', { reached: 3, skippedFor: 'Mail' }],
  ['only another consumer has dropped', { droppedBy: 'Ledger' }],
])('waits for an unhandled event that %s', async (_, facts) => {
  expect(await isAwaited(facts)).toBe(true)
})

it.each([
  ['is beside an empty queue', { count: 0 }],
  ['has completed its outside effect', { effect: 'COMPLETED' }],
  ['the consumer does not get', { type: 'Shipped' }],
  ['was published before the queue existed', { queueAge: HOUR / 2 }],
  ["is older than the queue's retention", { age: 16 * DAY }],
  ['a numeric filter excludes', { filter: { cents: [{ numeric: ['>', 100] }] } }],
  ['is a dead letter', { isDead: true }],
  ['is at the position', { reached: 2 }],
  ['the position has passed', { reached: 3 }],
  ['was dropped', { droppedBy: 'Mail' }],
])('does not wait for an event that %s', async (_, facts) => {
  expect(await isAwaited(facts)).toBe(false)
})

it.each([
  ['stops for', 'had a handler', {}, 1],
  ['erases', 'is older than its handler', { handlerAge: HOUR / 2 }, 0],
  ['erases', 'is beside an empty queue', { count: 0 }, 0],
  ['reports', 'had a handler, with --undelivered', GO_AHEAD, 1],
])('%s an event below the position that %s', async (_, __, facts, gaps) => {
  expect((await check({ reached: 3, handlerAge: DAY, ...facts })).gaps).toHaveLength(gaps)
})

it.each([
  ['the position', { readsPosition: false }],
  ['the drops and skips', { readsRecords: false }],
  ['the queue of a consumer without an inbox', { readsQueue: false, hasInbox: false }],
])('fails and keeps the event if the role may not read %s, even with --undelivered', async (_, facts) => {
  const { gaps, kept } = await check({ ...GO_AHEAD, effect: 'COMPLETED', ...facts })
  expect([gaps, kept]).toEqual([['you lack permission: deploy `consumer.grantOperate(role)`'], ['e1']])
})

it.each([
  ['its queue is empty', { count: 0 }],
  ['it does not get the event', { type: 'Shipped' }],
  ["the event is older than the queue's retention", { age: 16 * DAY }],
  ['the event is older than the queue', { queueAge: HOUR / 2 }],
])('has no doubt about a consumer without an inbox if %s', async (_, facts) => {
  const found = await check({ hasInbox: false, ...facts })
  expect(found).toMatchObject({ undelivered: [], gaps: [], notChecked: [], waited: 0 })
})

it.each([
  ['stops if SQS then counts a message', { countedAfter: 20_000 }, { gaps: { length: 1 }, waited: 20_000 }],
  ['goes on if the queue stays empty', { count: 0 }, { gaps: [], notChecked: [], waited: 30_000 }],
  ['does so with --undelivered too', { ...GO_AHEAD, count: 0 }, { gaps: [], waited: 30_000 }],
])('waits for SQS to count a new event of a consumer without an inbox, and %s', async (_, facts, found) => {
  expect(await check({ hasInbox: false, age: COUNT_LAG - 30_000, ...facts })).toMatchObject(found)
})

it('with --undelivered, waits for SQS to count a new event that the consumer may have ignored', async () => {
  const facts = { ...GO_AHEAD, hasHold: false, age: 1_000 }
  expect((await check({ ...facts, count: 0 })).gaps).toEqual([])
  expect((await check({ ...facts, countedAfter: 20_000 })).gaps).toHaveLength(1)
})

it('believes a count of 0 at once if every event is accounted for', async () => {
  expect((await check({ count: 0, effect: 'COMPLETED' })).waited).toBe(0)
})

it('says until when it waits for an event that the filter may have excluded', async () => {
  const { gaps } = await check({ filter: { cents: [{ numeric: ['>', 5.0000001] }] } })
  expect(gaps[0]).toContain(`queue is empty, or after ${new Date(START - HOUR + 15 * DAY).toISOString()}`)
})

it('says that it cannot find held copies once the events are erased', async () => {
  expect((await check({ isErased: true })).notChecked).toEqual([
    { place: 'queue of Mail', why: expect.stringContaining('held') },
  ])
  expect((await check({ effect: 'COMPLETED' })).notChecked).toEqual([])
})

it.each([
  ['dead', { isDead: true }],
  ['previously ignored', { reached: 2 }],
  ['dropped', { droppedBy: 'Mail' }],
])('says that a replay may have put a %s event into a queue that has messages', async (_, facts) => {
  expect((await check(facts)).notChecked).toEqual([
    { place: 'queue of Mail', why: expect.stringContaining('replayed') },
  ])
  expect((await check({ ...facts, count: 0 })).notChecked).toEqual([])
})

it.each([
  ['a consumer without order may have ignored', { hasHold: false }],
  ['no inbox records', { hasInbox: false }],
  ['has no metadata', { isBare: true }],
  ['a later one may have overtaken', { hasHold: false, reached: 3 }],
  ['a filter may have excluded', { filter: { cents: [{ numeric: ['>', 5.0000001] }] } }],
  ['is below a position from before the versions started again', { reached: 3, hasRestarted: true }],
])('keeps an event that %s, until the queue has only newer messages', async (_, facts) => {
  expect(await check(facts)).toMatchObject({ undelivered: { length: 1 }, gaps: { length: 1 } })
  const { gaps, kept, notChecked } = await check({ ...facts, ...GO_AHEAD, oldestMessageAge: HOUR })
  expect([gaps, kept]).toEqual([[expect.stringContaining('run it again')], ['e1']])
  expect(notChecked).toMatchObject([{ place: 'queue of Mail' }])
  const later = await check({ ...facts, oldestMessageAge: HOUR - 1 })
  expect(later).toMatchObject({ undelivered: [], gaps: [], kept: [], notChecked: [] })
})

it.each([
  ['has order', {}],
  ['has no order', { hasHold: false }],
  ['has no inbox', { hasInbox: false }],
])('keeps the event of a paused consumer that %s, even with --undelivered', async (_, facts) => {
  const paused = { ...facts, ...GO_AHEAD, mappingState: 'Disabled', oldestMessageAge: 1 }
  expect(await check(paused)).toMatchObject({ gaps: [expect.stringContaining('is paused')], kept: ['e1'] })
  expect(await check({ ...paused, count: 0 })).toMatchObject({ gaps: [], kept: [] })
})

it('says that a passed event may still arrive, also while the count is 0', async () => {
  const { gaps, notChecked } = await check({ reached: 3, countedAfter: 60_000 })
  expect([gaps, notChecked]).toMatchObject([[], [{ place: 'queue of Mail' }]])
})

it.each([
  ['nothing records it', { hasHold: false }],
  ['it is at the position', { reached: 2 }],
  ['the position has passed it, and the count lags', { reached: 3, countedAfter: 60_000 }],
])('waits for a dead letter that was redriven after the plan, although %s', async (_, facts) => {
  const { checkAgain } = await check({ ...GO_AHEAD, ...facts, isDead: true })
  const found = await checkAgain([])
  expect(listNotReached(found)).toHaveLength(1)
  expect(found.kept).toEqual(['e1'])
})

it('still reports an event that it keeps, although the event has left the queue since the plan', async () => {
  const { checkAgain } = await check(GO_AHEAD)
  const found = await checkAgain([{ eventId: 'e1', reason: null } as ShownLetter])
  expect([found.kept, listNotReached(found)]).toEqual([['e1'], [expect.stringContaining('run it again')]])
})

it('awaits an event that is older than any message, if `replay --again` has just sent it', async () => {
  const old = { age: 20 * DAY, hasHold: false }
  expect([await isAwaited(old), await isAwaited({ ...old, isReopened: true })]).toEqual([false, true])
})
