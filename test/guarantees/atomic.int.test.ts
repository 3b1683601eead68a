import { randomUUID } from 'node:crypto'
import { expect, it } from 'vitest'
import { setUpOutboxCloud } from '../support/cloud/outbox-cloud.js'
import { readRows } from '../support/cloud/rows.js'
import { thingHappened } from '../support/events.js'

it('writes nothing and publishes nothing when a condition fails', async () => {
  const setup = await setUpOutboxCloud()
  const { outbox, ledger } = setup
  const aggregateId = randomUUID()
  const refused = thingHappened.create({ aggregateId, data: { text: 'refused' } })
  const accepted = thingHappened.create({ aggregateId, data: { text: 'accepted' } })

  await expect(
    outbox.transact((tx) => {
      tx.put({ Item: { pk: 'THING#1', sk: 'THING' } })
      tx.check({ Key: { pk: 'THING#0', sk: 'THING' }, ConditionExpression: 'attribute_exists(pk)' })
      tx.publish(refused)
    }),
  ).rejects.toMatchObject({ code: 'CONDITION_FAILED', details: { action: 1 } })
  expect(await readRows(setup)).toEqual([])

  // A later event of the aggregate goes through the same shard, so the refused event would arrive before it.
  await outbox.transact((tx) => {
    tx.put({ Item: { pk: 'THING#1', sk: 'THING' } })
    tx.publish(accepted)
  })
  ledger.acknowledge(accepted.eventId)
  await ledger.complete()
  expect(ledger.balance()).toEqual({
    acknowledged: 1,
    arrived: 1,
    lost: [],
    duplicates: 0,
    phantom: [],
    altered: [],
  })
})

it('writes nothing when the callback of transact throws', async () => {
  const setup = await setUpOutboxCloud()
  const { outbox, cloud } = setup
  await expect(
    outbox.transact((tx) => {
      tx.publish(thingHappened.create({ aggregateId: '1', data: { text: 'never' } }))
      throw new Error('the domain says no')
    }),
  ).rejects.toThrow('the domain says no')
  expect(await readRows(setup)).toEqual([])
  expect(cloud.calls().filter(({ operation }) => operation === 'TransactWriteItems')).toEqual([])
})
