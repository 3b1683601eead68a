import { DeleteCommand, PutCommand, UpdateCommand } from '@aws-sdk/lib-dynamodb'
import { expect, it } from 'vitest'
import { override } from '../../support/cdk/outbox-stack.js'
import { RELAY, setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { readRows, untilSettled } from '../../support/cloud/rows.js'
import { thingHappened } from '../../support/events.js'
import { published, sumOfMetric } from '../calls.js'
import { IN_COMMIT_ORDER } from '../set-up.js'

it('updating or deleting a row or any other item does not invoke the relay or publish anything', async () => {
  const setup = await setUpOutboxCloud(undefined, {}, { streams: IN_COMMIT_ORDER }, (_, { relayMapping }) =>
    override(relayMapping, 'MetricsConfig.Metrics', ['EventCount']),
  )
  const { cloud, outbox, documents, tableName: TableName, ledger } = setup
  const publish = async (aggregateId: string): Promise<string> => {
    const event = thingHappened.create({ aggregateId, data: { text: aggregateId } })
    await outbox.transact((tx) => {
      tx.put({ Item: { pk: `THING#${aggregateId}`, sk: 'THING' } })
      tx.publish(event)
    })
    return event.eventId
  }
  const eventId = await publish('1')
  ledger.acknowledge(eventId)
  await untilSettled(cloud, async () =>
    (await readRows(setup)).some(({ obStatus }) => obStatus === 'PUBLISHED'),
  )
  await cloud.quiet()
  const invocations = cloud.invocations(RELAY).length

  const key = { pk: 'OUTBOX#Thing#1', sk: eventId }
  const [row] = (await readRows(setup)).filter(({ sk }) => sk === eventId)
  await documents.send(
    new UpdateCommand({
      TableName,
      Key: key,
      UpdateExpression: 'SET note = :note',
      ExpressionAttributeValues: { ':note': 'looked at' },
    }),
  )
  // This looks like a fresh row, but its stream record is a MODIFY.
  const fresh = {
    ...row,
    obStatus: 'PENDING',
    obShard: `P#${cloud.region}#00`,
    obDue: new Date().toISOString(),
  }
  await documents.send(new PutCommand({ TableName, Item: fresh }))
  await documents.send(new DeleteCommand({ TableName, Key: key }))
  const thing = { pk: 'THING#1', sk: 'THING' }
  await documents.send(new PutCommand({ TableName, Item: { ...thing, obShard: 'no row', version: 2 } }))
  await documents.send(new DeleteCommand({ TableName, Key: thing }))
  await cloud.clock.advance('1m')

  expect(cloud.invocations(RELAY)).toHaveLength(invocations)
  // The filter dropped the aggregate's insert, the mark, and the five writes above.
  expect(await sumOfMetric(cloud, 'FilteredOutEventCount')).toBe(7)

  // None of those records blocks a later event.
  ledger.acknowledge(await publish('1'))
  await ledger.complete()
  expect(ledger.balance()).toMatchObject({ arrived: 2, lost: [], phantom: [], duplicates: 0, altered: [] })
  expect(cloud.invocations(RELAY).map(({ outcome }) => outcome)).not.toContain('error')
})

it("a row that is deleted before the relay's look-up is counted, is not published, and delays no other event", async () => {
  const setup = await setUpOutboxCloud(undefined, {}, { streams: IN_COMMIT_ORDER })
  const { cloud, outbox, documents, tableName: TableName, ledger } = setup
  const events = ['first', 'gone', 'last'].map((text) =>
    thingHappened.create({ aggregateId: '1', data: { text } }),
  )
  const [first, gone, last] = events.map(({ eventId }) => eventId)
  let deleted = 0
  cloud.intercept(async (call, next) => {
    if (call.operation === 'BatchGetItem' && deleted === 0) {
      deleted += 1
      await documents.send(new DeleteCommand({ TableName, Key: { pk: 'OUTBOX#Thing#1', sk: gone } }))
    }
    return next()
  })
  await outbox.transact((tx) => tx.publish(...events))
  // The deleted event must not arrive, so it is not acknowledged.
  for (const id of [first, last]) ledger.acknowledge(String(id))
  await ledger.complete()
  await cloud.clock.advance('1m')
  expect(deleted).toBe(1)
  expect(published(cloud)).toHaveLength(2)
  expect(ledger.balance()).toMatchObject({ arrived: 2, lost: [], phantom: [], duplicates: 0, altered: [] })
  expect((await readRows(setup)).map(({ sk }) => sk).sort()).toEqual([first, last].sort())
  const vanished = await cloud.metrics({ name: 'RowsVanished' })
  expect(vanished.map(({ value }) => value)).toEqual([1])
  expect(cloud.invocations(RELAY).map(({ outcome }) => outcome)).not.toContain('error')
})
