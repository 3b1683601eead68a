import { DynamoDBClient } from '@aws-sdk/client-dynamodb'
import { Outbox } from 'serverless-outbox'
import { expect, it } from 'vitest'
import { setUpOutboxCloud } from '../support/cloud/outbox-cloud.js'
import { readRows } from '../support/cloud/rows.js'
import { thingHappened } from '../support/events.js'

// A replica's stream has the rows of all Regions of a global table, but only the writer's Region publishes them.
it('the relay skips rows that were written in another Region', async () => {
  const setup = await setUpOutboxCloud()
  const { cloud, outbox, ledger, tableName } = setup
  const client = new DynamoDBClient({ ...cloud.clientConfig, region: 'eu-west-1' })
  const elsewhere = new Outbox({ tableName, source: 'guarantees', client })
  const foreign = thingHappened.create({ aggregateId: '1', data: { text: 'written in Ireland' } })
  const own = thingHappened.create({ aggregateId: '1', data: { text: 'written here' } })
  await elsewhere.transact((tx) => tx.publish(foreign))
  await outbox.transact((tx) => tx.publish(own))
  client.destroy()

  // Both events go through the same shard, so the foreign event would arrive first.
  ledger.acknowledge(own.eventId)
  await ledger.complete()
  expect(ledger.balance()).toMatchObject({ lost: [], phantom: [] })
  const row = (await readRows(setup)).find(({ sk }) => sk === foreign.eventId)
  expect(row).toMatchObject({ obStatus: 'PENDING' })
  expect(row?.['obShard']).toMatch(/^P#eu-west-1#/)
})
