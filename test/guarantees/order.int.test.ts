import type { LocalCloud } from 'serverless-outbox/local'
import { expect, it } from 'vitest'
import { setUpOutboxCloud } from '../support/cloud/outbox-cloud.js'
import { thingHappened } from '../support/events.js'
import { published } from './calls.js'
import { IN_COMMIT_ORDER } from './set-up.js'

/**
 * Returns each aggregate's event IDs in the order in which the bus accepted them. Its targets get them in any order.
 */
function acceptedByAggregate(cloud: LocalCloud): Map<string, string[]> {
  const accepted = new Map<string, string[]>()
  for (const { detailText } of published(cloud)) {
    const { aggregateId, eventId } = JSON.parse(detailText).metadata
    accepted.set(aggregateId, [...(accepted.get(aggregateId) ?? []), eventId])
  }
  return accepted
}

it('sends the events of an aggregate in the order of their versions', async () => {
  // The relay keeps the stream's order. Here that is the commit order, which AWS does not promise for transactions.
  const { cloud, outbox, ledger } = await setUpOutboxCloud(undefined, {}, { streams: IN_COMMIT_ORDER })
  const aggregates = ['a', 'b', 'c']
  const expected = new Map<string, string[]>(aggregates.map((id) => [id, []]))
  for (let version = 0; version < 12; version += 1) {
    const events = aggregates.flatMap((aggregateId) =>
      [0, 1].map((index) =>
        thingHappened.create({
          aggregateId,
          aggregateVersion: version,
          data: { text: `${version}.${index}` },
        }),
      ),
    )
    await outbox.transact((tx) => tx.publish(...events))
    for (const { eventId, aggregateId } of events) {
      ledger.acknowledge(eventId)
      expected.get(aggregateId)?.push(eventId)
    }
  }
  await ledger.complete()

  expect(ledger.balance()).toMatchObject({ lost: [], duplicates: 0 })
  expect(acceptedByAggregate(cloud)).toEqual(expected)
})
