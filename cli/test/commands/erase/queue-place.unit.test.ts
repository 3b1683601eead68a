import { GetQueueAttributesCommand } from '@aws-sdk/client-sqs'
import { BatchGetCommand, QueryCommand } from '@aws-sdk/lib-dynamodb'
import { expect, it } from 'vitest'
import { effectKey, INBOX_ATTRIBUTE } from '../../../../lib/consumer/inbox-store.js'
import { START } from '../../../../test/support/fake-clock.js'
import { Notes } from '../../../commands/erase/notes.js'
import { queuePlace } from '../../../commands/erase/queue-place.js'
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
async function isAwaited({
  age = HOUR,
  count = 1,
  queueAge = 100 * DAY,
  type = 'Paid',
  effect = '',
  droppedBy = '',
  isDead = false,
}) {
  const { source, outbox, clock, sqs, table } = setUpDeadLetters([], [], { inbox })
  sqs.on(GetQueueAttributesCommand).resolves({
    Attributes: {
      ApproximateNumberOfMessages: `${count}`,
      CreatedTimestamp: `${(START - queueAge) / 1_000}`,
    },
  })
  const record = { ...effectKey('Mail', 'e1', inbox.keys), [INBOX_ATTRIBUTE.effectStatus]: effect }
  table.on(BatchGetCommand).resolves({ Responses: { inbox: effect === '' ? [] : [record] } })
  table.on(QueryCommand).resolves({ Items: [{ outboxDrop: { consumer: droppedBy, eventId: 'e1' } }] })
  const aggregate = { aggregateType: 'Order', aggregateId: '1' }
  const notes = new Notes(aggregate)
  const detail = { metadata: { eventId: 'e1', eventIndex: 0, eventCount: 1 } }
  notes.published.set('e1', { eventId: 'e1', type, detail, publishedAt: START - age })
  if (isDead) notes.dead.set(source.consumer.queueUrl, new Set(['e1']))
  const erasure = { clients: source.clients, outbox, aggregate, options: {}, clock, notes }
  const { gaps } = await queuePlace(erasure, [{ 'detail-type': ['Paid'] }], source.consumer).find()
  expect(gaps).toHaveLength(notes.awaited.size)
  return notes.awaited.has('e1')
}

it.each([
  ['is beside a queue with messages', {}],
  ['is too new for the count of 0 to include it', { count: 0, age: 30_000 }],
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
  ['is a dead letter', { isDead: true }],
  ['was dropped', { droppedBy: 'Mail' }],
])('does not wait for an event that %s', async (_, facts) => {
  expect(await isAwaited(facts)).toBe(false)
})
