import type { LocalCloud } from 'serverless-outbox/local'
import { AwsError, ConnectionReset } from 'serverless-outbox/local'
import { expect, it } from 'vitest'
import { setUpOutboxCloud } from '../support/cloud/outbox-cloud.js'
import { thingHappened } from '../support/events.js'
import { published } from './calls.js'
import { IN_COMMIT_ORDER, seededRandom } from './set-up.js'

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

interface BatchGetResponse {
  readonly Responses: Record<string, Record<string, unknown>[]>
  UnprocessedKeys: Record<string, unknown>
}

// No single event fails here. Whole calls fail, look-ups leave rows unprocessed, marks fail and the relay is killed.
it('keeps the order of an aggregate through failed calls, lost responses and kills', async () => {
  const random = seededRandom(11)
  const { cloud, outbox, ledger, relay } = await setUpOutboxCloud(
    () => ({ relay: { batchSize: 15 } }),
    {},
    { streams: IN_COMMIT_ORDER },
  )
  let faults = 40
  cloud.intercept(async (call, next) => {
    if (call.caller.kind !== 'function' || faults <= 0 || random() > 0.5) return next()
    faults -= 1
    const kind = Math.floor(random() * 6)
    if (kind === 0) throw new AwsError('ThrottlingException', 'x', 400)
    if (kind === 1) throw new AwsError('InternalFailure', 'x', 500)
    if (kind === 2) {
      await next()
      throw new ConnectionReset()
    }
    if (kind === 3 && random() > 0.7) {
      if (random() > 0.5) await next()
      await cloud.kill(relay)
      return call.idle(() => new Promise(() => undefined))
    }
    const response = await next()
    if (call.operation !== 'BatchGetItem') return response
    const body = JSON.parse(response.body.toString()) as BatchGetResponse
    const [table = '', items = []] = Object.entries(body.Responses)[0] ?? []
    const [unprocessed] = items.splice(Math.floor(random() * items.length), 1)
    if (unprocessed === undefined) return response
    body.UnprocessedKeys = { [table]: { Keys: [{ pk: unprocessed['pk'], sk: unprocessed['sk'] }] } }
    return {
      ...response,
      headers: { 'content-type': 'application/x-amz-json-1.0' },
      body: Buffer.from(JSON.stringify(body)),
    }
  })
  const expected = new Map<string, string[]>()
  for (let version = 0; version < 25; version += 1) {
    const events = ['a', 'b', 'c'].flatMap((aggregateId) =>
      [0, 1].map((index) =>
        thingHappened.create({
          aggregateId,
          aggregateVersion: version,
          correlationId: 'c',
          data: { text: `${index}` },
        }),
      ),
    )
    await outbox.transact((tx) => tx.publish(...events))
    for (const { eventId, aggregateId } of events) {
      ledger.acknowledge(eventId)
      expected.set(aggregateId, [...(expected.get(aggregateId) ?? []), eventId])
    }
  }
  await ledger.complete({ timeoutMs: 90_000 })
  // A fault can repeat an event, so only its first acceptance counts.
  const firstAccepted = [...acceptedByAggregate(cloud)].map(([id, eventIds]) => [id, [...new Set(eventIds)]])
  expect(Object.fromEntries(firstAccepted)).toEqual(Object.fromEntries(expected))
})
