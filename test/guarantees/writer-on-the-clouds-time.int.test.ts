import { Duration } from 'aws-cdk-lib'
import { Outbox } from 'serverless-outbox'
import { jsonResponse } from 'serverless-outbox/local'
import { expect, it } from 'vitest'
import { setUpOutboxCloud } from '../support/cloud/outbox-cloud.js'
import { thingHappened } from '../support/events.js'

it("a writer that uses the local cloud's clock retries a conflict after the clock has jumped", async () => {
  // The schedule catches up on every sweep that the jump skips, so a long interval saves time.
  const sweeper = { interval: Duration.minutes(30) }
  const { cloud, documents, tableName, ledger } = await setUpOutboxCloud(() => ({ sweeper }))
  cloud.clock.jump('3d')
  const outbox = new Outbox({ tableName, source: 'guarantees', client: documents, clock: cloud.clock })
  let conflicts = 0
  cloud.intercept(async (call, next) => {
    if (call.operation !== 'TransactWriteItems' || conflicts > 0) return next()
    conflicts += 1
    const __type = 'com.amazonaws.dynamodb.v20120810#TransactionCanceledException'
    return jsonResponse({ __type, CancellationReasons: [{ Code: 'TransactionConflict' }] }, 400)
  })
  const event = thingHappened.create({ aggregateId: '1', data: { text: 'contended' } })
  await outbox.transact((tx) => tx.publish(event))
  ledger.acknowledge(event.eventId)
  await ledger.complete()
  expect(conflicts).toBe(1)
  const [record] = cloud.calls({ operation: 'TransactWriteItems', caller: 'user' }).slice(-1)
  expect(record?.at.getTime()).toBeGreaterThan(Date.now() + 2 * 24 * 60 * 60_000)
})
