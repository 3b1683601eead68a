import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { RELAY, SWEEPER, setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { readRows } from '../../support/cloud/rows.js'
import { thingHappened } from '../../support/events.js'
import { published } from '../calls.js'
import { IN_COMMIT_ORDER, untilAllPublished, writeDueEvents } from '../set-up.js'

it('the relay repeats only the call whose response was lost, once for each loss', async () => {
  const setup = await setUpOutboxCloud(undefined, {}, { streams: IN_COMMIT_ORDER })
  const { cloud, outbox, ledger } = setup
  const fault = { service: 'events', operation: 'PutEvents', caller: RELAY } as const
  cloud.faults.inject({ ...fault, kind: 'lost-answer', times: 2 })
  // One aggregate makes one batch, which takes two calls: ten entries, then two.
  const events = Array.from({ length: 12 }, (_, index) =>
    thingHappened.create({
      aggregateId: 'a',
      aggregateVersion: index,
      data: { text: `ünïcode 🚚 ${index}` },
    }),
  )
  await outbox.transact((tx) => tx.publish(...events))
  for (const { eventId } of events) ledger.acknowledge(eventId)
  await untilAllPublished(setup)
  await ledger.arrived(published(cloud).length)
  expect(cloud.faults.applied()).toHaveLength(2)
  const { lost, phantom, altered, duplicates } = ledger.balance()
  expect({ lost, phantom, altered }).toEqual({ lost: [], phantom: [], altered: [] })
  // The first call's ten entries were repeated twice.
  expect(duplicates).toBe(20)
  for (const row of await readRows(setup)) expect(row).not.toHaveProperty('obAttempts')
})

it('the sweeper repeats a call whose response was lost, under the same claim', async () => {
  const setup = await setUpOutboxCloud(() => ({ sweeper: { interval: Duration.hours(1) } }))
  const { cloud, ledger } = setup
  await writeDueEvents(setup, ['a', 'a', 'a', 'b'])
  // The first call of a sweep is the heartbeat.
  cloud.faults.inject({
    service: 'events',
    operation: 'PutEvents',
    caller: SWEEPER,
    kind: 'lost-answer',
    nth: 2,
  })
  expect(await cloud.invoke(SWEEPER, {})).toMatchObject({ kind: 'success' })
  await ledger.arrived(published(cloud).length)
  const { lost, phantom, altered, duplicates } = ledger.balance()
  expect({ lost, phantom, altered }).toEqual({ lost: [], phantom: [], altered: [] })
  // The call had the entries of one shard, either `a` or `b`.
  expect(duplicates).toBeGreaterThan(0)
  expect(duplicates).toBeLessThanOrEqual(3)
  const rows = await readRows(setup)
  expect(rows).toMatchObject(Array(4).fill({ obStatus: 'PUBLISHED', obClaims: 1 }))
  for (const row of rows) expect(row).not.toHaveProperty('obAttempts')
})
