import { expect, it } from 'vitest'
import { setUpOutboxCloud } from '../support/cloud/outbox-cloud.js'
import { thingHappened } from '../support/events.js'
import { published } from './calls.js'
import { untilAllPublished } from './set-up.js'

it('a relay that is killed halfway through its marks does not repeat the events that it had marked', async () => {
  const setup = await setUpOutboxCloud()
  const { cloud, outbox, ledger, relay } = setup
  let marked: Promise<unknown> | undefined
  let kills = 0
  let killed = 0
  cloud.intercept(async (call, next) => {
    if (call.operation !== 'BatchExecuteStatement' || kills > 0) return next()
    if (marked === undefined) {
      marked = next()
      await marked
      // The first 25 rows are marked, but the process dies before it gets the response.
      return new Promise(() => undefined)
    }
    await marked
    if (kills > 0) return next()
    kills += 1
    await cloud.kill(relay)
    killed += 1
    return new Promise(() => undefined)
  })

  // One aggregate uses one shard, and a batch of 60 rows needs three calls to mark them.
  const events = Array.from({ length: 60 }, (_, index) =>
    thingHappened.create({ aggregateId: 'one', aggregateVersion: 1, data: { text: String(index) } }),
  )
  await outbox.transact((tx) => tx.publish(...events))
  for (const { eventId } of events) ledger.acknowledge(eventId)
  await untilAllPublished(setup)
  await ledger.arrived(published(cloud).length)

  const { lost, altered, duplicates } = ledger.balance()
  expect(killed).toBe(1)
  expect({ lost, altered }).toEqual({ lost: [], altered: [] })
  expect(duplicates).toBeLessThanOrEqual(60 - 25)
})
