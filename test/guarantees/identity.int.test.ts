import { Ledger } from 'serverless-outbox/local'
import { expect, it, onTestFinished } from 'vitest'
import { startEnforcedCloud } from '../../local/test/support/enforced-cloud.js'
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

// EventBridge has a formula for an entry's size, and refuses a call whose entries add up to 1 MB or more.
// https://docs.aws.amazon.com/eventbridge/latest/userguide/eb-putevents.html#eb-putevent-size
interface Entry {
  readonly Source: string
  readonly DetailType: string
  readonly Detail: string
}

it('events of every allowed size arrive unchanged, in calls below the limits of PutEvents', async () => {
  const { cloud, outbox, ledger } = await setUpOutboxCloud()
  const texts = [
    'x',
    '',
    '€'.repeat(100_000),
    'x'.repeat(389_000),
    ...Array.from({ length: 10 }, () => 'y'.repeat(99_000)),
  ]
  const events = texts.map((text, index) =>
    thingHappened.create({ aggregateId: `thing-${index % 3}`, data: { text } }),
  )
  // The ten events of 99 KB are one transaction. The others are committed one by one.
  for (const event of events.slice(0, 4)) await outbox.transact((tx) => tx.publish(event))
  await outbox.transact((tx) => tx.publish(...events.slice(4)))
  for (const { eventId } of events) ledger.acknowledge(eventId)
  await ledger.complete()

  expect(ledger.balance()).toMatchObject({ lost: [], phantom: [], altered: [], duplicates: 0 })
  for (const event of events) {
    const [arrival] = ledger.arrivalsOf(event.eventId)
    expect(JSON.parse(arrival?.body ?? '{}').detail.data).toEqual(event.data)
  }
  const calls = cloud.calls().filter(({ operation }) => operation === 'PutEvents')
  expect(calls.filter(({ errorCode }) => errorCode !== undefined)).toEqual([])
  for (const { input } of calls) {
    const entries = input['Entries'] as Entry[]
    const bytes = entries.reduce(
      (sum, { Source, DetailType, Detail }) => sum + 14 + Buffer.byteLength(Source + DetailType + Detail),
      0,
    )
    expect(entries.length).toBeLessThanOrEqual(10)
    expect(bytes).toBeLessThan(1_000_000)
  }
})
