import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { setUpOutboxCloud } from '../support/cloud/outbox-cloud.js'
import { readRows } from '../support/cloud/rows.js'
import { thingHappened } from '../support/events.js'
import { published } from './calls.js'

it('the sweeper takes over an event that keeps failing with InternalFailure, and delivers it later', async () => {
  const setup = await setUpOutboxCloud(() => ({ sweeper: { interval: Duration.minutes(5) } }))
  const { cloud, outbox, ledger } = setup
  cloud.faults.inject({
    service: 'events',
    operation: 'PutEvents',
    kind: 'partial',
    entries: ({ Detail: detail }) => String(detail).includes('unlucky'),
    code: 'InternalFailure',
    to: '30m',
  })
  for (const text of ['lucky', 'unlucky', 'lucky too']) {
    const event = thingHappened.create({ aggregateId: text, data: { text } })
    await outbox.transact((tx) => tx.publish(event))
    ledger.acknowledge(event.eventId)
  }
  await cloud.clock.advance('20m')
  const status = async (): Promise<unknown[]> =>
    (await readRows(setup)).map(({ obStatus, obShard }) => [obStatus, String(obShard).slice(0, 1)]).sort()
  expect(await status()).toEqual([
    ['PENDING', 'R'],
    ['PUBLISHED', 'u'],
    ['PUBLISHED', 'u'],
  ])

  await cloud.clock.advance('40m')
  await ledger.complete()
  const rows = await readRows(setup)
  expect(rows.map(({ obStatus }) => obStatus)).toEqual(['PUBLISHED', 'PUBLISHED', 'PUBLISHED'])
  // A server error does not count as an attempt.
  for (const row of rows) expect(row).not.toHaveProperty('obAttempts')
  expect(ledger.balance()).toMatchObject({ lost: [], phantom: [], duplicates: 0 })
})

it('the sweeper sends a scheduled event when it is due, and not before', async () => {
  const setup = await setUpOutboxCloud(() => ({ sweeper: { interval: Duration.minutes(10) } }))
  const { cloud, outbox, ledger } = setup
  const availableAt = new Date(cloud.clock.now() + 3 * 60 * 60_000)
  const event = thingHappened.create({ aggregateId: 'later', data: { text: 'later' }, availableAt })
  await outbox.transact((tx) => tx.publish(event))
  ledger.acknowledge(event.eventId)
  await cloud.clock.advance('2h 55m')
  expect(published(cloud)).toEqual([])
  await cloud.clock.advance('25m')
  await ledger.complete()
  expect(ledger.balance()).toMatchObject({ arrived: 1, lost: [], phantom: [], duplicates: 0 })
})
