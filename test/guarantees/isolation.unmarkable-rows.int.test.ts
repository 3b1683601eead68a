import { TransactWriteCommand } from '@aws-sdk/lib-dynamodb'
import { it } from 'vitest'
import { setUpOutboxCloud } from '../support/cloud/outbox-cloud.js'
import { readRows, untilSettled } from '../support/cloud/rows.js'
import { thingHappened } from '../support/events.js'

// These rows were edited so that their next update fails. Each event has a different aggregate, and they share a batch.
it.each([
  ['whose attempt count is at its maximum', { obAttempts: Number.MAX_SAFE_INTEGER, obDetail: 'no JSON' }],
  ['whose death count is at its maximum', { obDeaths: Number.MAX_SAFE_INTEGER, obDetail: 'no JSON' }],
  // The item has no room for the attributes that a mark adds.
  ['at the size limit of an item', { note: '' }],
])('a row %s does not block the marks or later events of other aggregates', async (_, edit) => {
  const setup = await setUpOutboxCloud()
  const { cloud, outbox, documents } = setup
  const good = Array.from({ length: 10 }, (_, index) =>
    thingHappened.create({ aggregateId: `good-${index}`, data: { text: 'x' } }),
  )
  const bad = thingHappened.create({ aggregateId: 'bad', data: { text: 'x' } })
  const items = await outbox
    .batch()
    .add(bad, ...good)
    .items()
  const [first] = items
  if (first !== undefined) Object.assign(first.Put.Item ?? {}, edit)
  if ('note' in edit && first?.Put.Item !== undefined) {
    const { note, ...row } = first.Put.Item
    const used = Object.entries(row).reduce(
      (sum, [name, value]) => sum + Buffer.byteLength(name) + Buffer.byteLength(String(value)),
      Buffer.byteLength('note'),
    )
    first.Put.Item['note'] = 'x'.repeat(400 * 1024 - used - 5)
  }
  await documents.send(new TransactWriteCommand({ TransactItems: items }))
  const ids = new Set(good.map(({ eventId }) => eventId))
  const goodRows = async () => (await readRows(setup)).filter(({ sk }) => ids.has(String(sk)))
  await untilSettled(
    cloud,
    async () => (await goodRows()).every(({ obStatus }) => obStatus === 'PUBLISHED'),
    15_000,
  )
  // This event has another aggregate than the bad one, but the same stream shard.
  const later = thingHappened.create({ aggregateId: 'good-1', data: { text: 'later' } })
  await outbox.transact((tx) => tx.publish(later))
  await cloud.waitForEvent(({ detailText }) => detailText.includes(later.eventId), { timeoutMs: 15_000 })
})
