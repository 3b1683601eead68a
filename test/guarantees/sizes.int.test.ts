import { expect, it } from 'vitest'
import { setUpOutboxCloud } from '../support/cloud/outbox-cloud.js'
import { thingHappened } from '../support/events.js'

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
