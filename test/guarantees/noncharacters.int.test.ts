import { Ledger } from 'serverless-outbox/local'
import { expect, it, onTestFinished } from 'vitest'
import { startEnforcedCloud } from '../support/cloud/enforced-cloud.js'
import { setUpOutboxCloud } from '../support/cloud/outbox-cloud.js'
import { thingHappened } from '../support/events.js'

// U+FFFE and U+FFFF are legal in JSON and in DynamoDB, but SQS refuses a message that contains one.
it('events with U+FFFE and U+FFFF in their data arrive in a queue', async () => {
  const { outbox, ledger } = await setUpOutboxCloud()
  for (const text of ['\ufffe', '\uffff']) {
    const event = thingHappened.create({ aggregateId: '1', data: { text } })
    await outbox.transact((tx) => tx.publish(event))
    ledger.acknowledge(event.eventId)
  }
  await ledger.complete({ timeoutMs: 8_000 })
})

it('the example app delivers an order whose customer ID contains U+FFFF', async () => {
  const cloud = await startEnforcedCloud({ assembly: 'cdk.out' })
  onTestFinished(() => cloud.stop())
  const { OrdersUrl = '', AuditQueueUrl = '' } = cloud.outputs['Orders'] ?? {}
  const ledger = new Ledger(cloud, AuditQueueUrl)
  const order = { customerId: '\uffff', currency: 'EUR', lines: [{ sku: 's', quantity: 1, priceCents: 1 }] }
  const response = await fetch(new URL('orders', OrdersUrl), { method: 'POST', body: JSON.stringify(order) })
  expect(response.status).toBe(201)
  const { eventId } = (await response.json()) as { eventId: string }
  ledger.acknowledge(eventId)
  await ledger.complete()
})
