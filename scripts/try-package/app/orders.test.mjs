// A user's unit tests in node:test. They show that the test kit does not depend on vitest.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createConsumer, defineConsumer } from 'serverless-outbox'
import { eventBridgeEvent, recordOutbox, sqsEvent } from 'serverless-outbox/testing'
import { orderPlaced } from './events.mjs'

const placed = orderPlaced.create({ aggregateId: 'o-1', data: { total: 1 } })

test('recordOutbox records the events of a transaction', async () => {
  const { outbox, events } = recordOutbox()
  await outbox.transact((tx) => {
    tx.put({ Item: { pk: 'ORDER#o-1', sk: 'ORDER' } })
    tx.publish(placed)
  })
  assert.deepEqual(
    events.map(({ eventType, aggregateId }) => [eventType, aggregateId]),
    [['OrderPlaced', 'o-1']],
  )
})

test('a consumer handles the event in an SQS batch', async () => {
  const totals = []
  const definition = defineConsumer('Totals', { events: [orderPlaced], effects: 'repeatable' })
  const handler = createConsumer(definition, { OrderPlaced: (event) => void totals.push(event.data.total) })
  assert.deepEqual(await handler(sqsEvent([eventBridgeEvent(placed)])), { batchItemFailures: [] })
  assert.deepEqual(totals, [1])
})
