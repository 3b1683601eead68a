import { Duration } from 'aws-cdk-lib'
import { Outbox, type OutboxEvent } from 'serverless-outbox'
import { jsonResponse } from 'serverless-outbox/local'
import { expect, it, vi } from 'vitest'
import { type OutboxCloudSetup, RELAY, setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { readRows } from '../../support/cloud/rows.js'
import { thingHappened } from '../../support/events.js'
import { published } from '../calls.js'
import { expectEachArrivedOnce, IN_COMMIT_ORDER, MINUTE } from '../set-up.js'

const WRITERS = { behind: -10 * MINUTE, right: 0, ahead: 10 * MINUTE } as const

/** Each writer commits three events, and takes their IDs, times and fences from its clock. */
async function writeWithEachClock({
  cloud,
  documents,
  tableName,
  ledger,
}: OutboxCloudSetup): Promise<OutboxEvent[]> {
  const written: OutboxEvent[] = []
  for (const [name, offset] of Object.entries(WRITERS)) {
    const clock = { now: () => cloud.clock.now() + offset, sleep: cloud.clock.sleep }
    const outbox = new Outbox({ tableName, source: 'guarantees', client: documents, clock })
    const events = atTime(clock.now(), () =>
      [1, 2, 3].map((version) =>
        thingHappened.create({
          aggregateId: name,
          aggregateVersion: version,
          data: { text: `${name} ünïcode 🚚` },
        }),
      ),
    )
    await outbox.transact((tx) => tx.publish(...events))
    for (const { eventId } of events) ledger.acknowledge(eventId)
    written.push(...events)
  }
  return written
}

/** The callback is synchronous, so no other code sees the fake time. */
function atTime<Result>(time: number, make: () => Result): Result {
  vi.useFakeTimers({ toFake: ['Date'], now: time })
  try {
    return make()
  } finally {
    vi.useRealTimers()
  }
}

it("the relay delivers events immediately and in order when the writer's clock is ten minutes off", async () => {
  const setup = await setUpOutboxCloud(
    () => ({ sweeper: { interval: Duration.minutes(30) } }),
    {},
    { streams: IN_COMMIT_ORDER },
  )
  const { cloud, ledger } = setup
  const begin = cloud.clock.now()
  const events = await writeWithEachClock(setup)
  await ledger.complete()
  for (const { at } of ledger.arrivals()) expect(at - begin).toBeLessThan(MINUTE)
  // The sweeps must not send any of them again.
  await cloud.clock.advance('2h')
  await ledger.arrived(published(cloud).length)
  expect(ledger.balance()).toMatchObject({ arrived: 9, lost: [], phantom: [], duplicates: 0, altered: [] })
  for (const { eventId, occurredAt } of events) {
    const [arrival] = ledger.arrivalsOf(eventId)
    // The event keeps the writer's time. The envelope has it in whole seconds.
    expect(JSON.parse(arrival?.body ?? '{}')).toMatchObject({
      time: occurredAt.replace(/\.\d+Z$/, 'Z'),
      detail: { metadata: { occurredAt } },
    })
  }
  for (const name of Object.keys(WRITERS)) {
    const sent = published(cloud).map(({ detailText }) => detailOf(detailText).metadata)
    expect(
      sent.flatMap(({ aggregateId, aggregateVersion }) => (aggregateId === name ? [aggregateVersion] : [])),
    ).toEqual([1, 2, 3])
  }
  const rows = await readRows(setup)
  expect(rows.map(({ obStatus }) => obStatus)).toEqual(Array(9).fill('PUBLISHED'))
})

it("a writer's wrong clock shifts the sweeper's takeover by ten minutes, but never into the relay's time", async () => {
  const maxRecordAge = 10 * MINUTE
  // By default the grace period is 15 minutes longer than the record age.
  const grace = maxRecordAge + 15 * MINUTE
  const interval = 5 * MINUTE
  const setup = await setUpOutboxCloud(() => ({
    relay: { maxRecordAge: Duration.millis(maxRecordAge) },
    sweeper: { interval: Duration.millis(interval) },
  }))
  const { cloud, ledger } = setup
  // Only the relay's calls fail. The sweeper could deliver at any time.
  cloud.faults.inject({ service: 'events', caller: RELAY, kind: 'time-out', to: '12m' })
  const begin = cloud.clock.now()
  const events = await writeWithEachClock(setup)
  await cloud.clock.advance('45m')
  await expectEachArrivedOnce(setup, 9)
  for (const { aggregateId, eventId } of events) {
    const offset = WRITERS[aggregateId as keyof typeof WRITERS]
    const [arrival] = ledger.arrivalsOf(eventId)
    const age = (arrival?.at ?? 0) - begin
    // The relay can hold a record for its maximum age, plus one invocation of a minute.
    expect(age).toBeGreaterThan(maxRecordAge + MINUTE)
    expect(age).toBeGreaterThanOrEqual(grace + offset)
    expect(age).toBeLessThan(grace + offset + interval + MINUTE)
  }
  const ages = await cloud.metrics({ name: 'OldestPendingAge' })
  expect(ages.length).toBeGreaterThan(0)
  for (const { value } of ages) expect(value).toBeGreaterThanOrEqual(0)
})

interface Detail {
  readonly metadata: { readonly aggregateId: string; readonly aggregateVersion: number }
}

function detailOf(text: string): Detail {
  return JSON.parse(text) as Detail
}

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
