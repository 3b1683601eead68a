import { GetQueueAttributesCommand } from '@aws-sdk/client-sqs'
import { BatchGetCommand, QueryCommand } from '@aws-sdk/lib-dynamodb'
import { expect, it } from 'vitest'
import { effectKey, INBOX_ATTRIBUTE } from '../../../../lib/consumer/inbox/inbox-store.js'
import { START } from '../../../../test/support/fake-clock.js'
import { Notes } from '../../../commands/erase/notes.js'
import { queuePlace } from '../../../commands/erase/queue-place.js'
import { UNATTENDED } from '../../../commands/operation.js'
import { setUpDeadLetters } from '../shared/consumers/set-up.js'

const HOUR = 3_600_000
const DAY = 24 * HOUR
const inbox = {
  tableName: 'inbox',
  keys: { partitionKey: 'pk' },
  ttlAttribute: 'ttl',
  ttlSeconds: 35 * 86_400,
}

/** By default, an hour-old event is not in the inbox, and the queue has a message. */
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
  isDead = false,
}) {
  const { source, outbox, clock, sqs, table } = setUpDeadLetters([], [], { inbox, hasHold: true })
  sqs.on(GetQueueAttributesCommand).callsFake(() => ({
    Attributes: {
      ApproximateNumberOfMessages: `${clock.now() < START + countedAfter ? 0 : count}`,
      CreatedTimestamp: `${(START - queueAge) / 1_000}`,
    },
  }))
  const record = { ...effectKey('Mail', 'e1', inbox.keys), [INBOX_ATTRIBUTE.effectStatus]: effect }
  table.on(BatchGetCommand).resolves({ Responses: { inbox: effect === '' ? [] : [record] } })
  table.on(QueryCommand).resolves({ Items: [{ outboxDrop: { consumer: droppedBy, eventId: 'e1' } }] })
  const aggregate = { aggregateType: 'Order', aggregateId: '1' }
  const notes = new Notes(aggregate)
  const detail = {
    metadata: { eventId: 'e1', eventIndex: 0, eventCount: 1 },
    data: { cents: 5, city: 'Oslo' },
  }
  if (!isErased) notes.published.set('e1', { eventId: 'e1', type, detail, publishedAt: START - age })
  if (isDead) notes.dead.set(source.consumer.queueUrl, new Set(['e1']))
  const erasure = { clients: source.clients, outbox, aggregate, options: {}, clock, notes }
  const patterns = [{ 'detail-type': ['Paid'], detail: { data: filter } }]
  const { gaps } = await queuePlace(erasure, patterns, source.consumer, UNATTENDED).find()
  expect(gaps).toHaveLength(notes.awaited.size)
  return { gaps, notes, waited: clock.now() - START }
}

const isAwaited = async (facts: Parameters<typeof check>[0]) => (await check(facts)).notes.awaited.has('e1')

it.each([
  ['is beside a queue with messages', {}],
  ['is too new for the count of 0 to include it', { count: 0, age: 30_000 }],
  ['was just redriven, so the count is still 0', { countedAfter: 60_000 }],
  ['has begun an outside effect', { effect: 'INPROGRESS' }],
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
  ['was dropped', { droppedBy: 'Mail' }],
])('does not wait for an event that %s', async (_, facts) => {
  expect(await isAwaited(facts)).toBe(false)
})

it('believes a count of 0 at once if every event is accounted for', async () => {
  expect((await check({ count: 0, effect: 'COMPLETED' })).waited).toBe(0)
})

it('says until when it waits for an event that the filter may have excluded', async () => {
  const { gaps } = await check({ filter: { city: [{ wildcard: 'B*n' }] } })
  expect(gaps[0]).toContain(`queue is empty, or after ${new Date(START - HOUR + 15 * DAY).toISOString()}`)
})

it('says that it cannot find held copies once the events are erased', async () => {
  expect((await check({ isErased: true })).notes.notChecked).toEqual([
    { place: 'queue of Mail', why: expect.stringContaining('held') },
  ])
  expect((await check({ effect: 'COMPLETED' })).notes.notChecked).toEqual([])
})

it.each([
  ['dead', { isDead: true }],
  ['dropped', { droppedBy: 'Mail' }],
])('says that a replay may have put a %s event into a queue that has messages', async (_, facts) => {
  expect((await check(facts)).notes.notChecked).toEqual([
    { place: 'queue of Mail', why: expect.stringContaining('replayed') },
  ])
  expect((await check({ ...facts, count: 0 })).notes.notChecked).toEqual([])
})
