import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { killCaller, RELAY, SWEEPER, setUpOutboxCloud } from '../../support/cloud/outbox-cloud.js'
import { readRows } from '../../support/cloud/rows.js'
import { thingHappened } from '../../support/events.js'
import { entriesOf, published } from '../calls.js'
import { IN_COMMIT_ORDER, writeDueEvents } from '../set-up.js'

it('an event that crashes every function delays its shard for a while, stays PENDING, and arrives after a fix', async () => {
  const setup = await setUpOutboxCloud(
    // The relay gets one minute and six retries, the fewest allowed. The sweeper takes over after 16 minutes.
    () => ({
      relay: { batchSize: 2, maxRecordAge: Duration.minutes(1), retryAttempts: 6 },
      sweeper: { interval: Duration.hours(1) },
    }),
    {},
    { streams: { shards: 1, ...IN_COMMIT_ORDER } },
  )
  const { cloud, outbox, ledger } = setup
  let crashingId: string | undefined
  cloud.intercept(async (call, next) => {
    const crashes = entriesOf(call).some(
      ({ Detail }) => crashingId !== undefined && Detail.includes(crashingId),
    )
    return crashes ? killCaller(cloud, call) : next()
  })
  // Four aggregates make two batches. The second event of the first batch causes the crashes.
  const events = Array.from({ length: 4 }, (_, index) =>
    thingHappened.create({ aggregateId: `${index}`, data: { text: `ünïcode 🚚 ${index}` } }),
  )
  const { eventId } = events[1] ?? {}
  crashingId = eventId
  await outbox.transact((tx) => tx.publish(...events))
  for (const event of events) ledger.acknowledge(event.eventId)
  const row = async () => (await readRows(setup)).find(({ sk }) => sk === eventId)

  // Lambda splits the batch, and the event uses up its six retries alone. Then the other events are delivered.
  await cloud.clock.advance('2m')
  expect(ledger.balance()).toMatchObject({ arrived: 3, lost: [eventId] })
  const errors = cloud.invocations(RELAY).flatMap(({ errorType }) => errorType ?? [])
  expect(errors).toEqual(Array(1 + 1 + 6).fill('Runtime.ExitError'))
  const givenUp = cloud
    .calls({ operation: 'SendMessage' })
    .map(({ input }) => JSON.parse(String(input['MessageBody'])) as GivenUp)
    .filter(({ DDBStreamBatchInfo: batch }) => batch !== undefined)
  expect(givenUp).toMatchObject([
    { requestContext: { condition: 'RetryAttemptsExhausted' }, DDBStreamBatchInfo: { batchSize: 1 } },
  ])

  // The sweeper takes over. After three crashes it sends the event last and alone, so other events get through.
  await cloud.clock.advance('15m')
  for (const claims of [1, 2, 3]) {
    expect(await cloud.invoke(SWEEPER, {})).toMatchObject({ errorType: 'Runtime.ExitError' })
    expect(await row()).toMatchObject({ obStatus: 'PENDING', obClaims: claims })
    await cloud.clock.advance('2m 1s')
  }
  for (const claims of [4, 5]) {
    const [bystander] = await writeDueEvents(setup, [`bystander ${claims}`])
    expect(await cloud.invoke(SWEEPER, {})).toMatchObject({ errorType: 'Runtime.ExitError' })
    await ledger.arrived(published(cloud).length)
    expect(ledger.arrivalsOf(String(bystander?.eventId))).toHaveLength(1)
    expect(await row()).toMatchObject({ obStatus: 'PENDING', obClaims: claims })
    await cloud.clock.advance('2m')
  }
  const still = await row()
  for (const name of ['obAttempts', 'obDeaths', 'obError']) expect(still).not.toHaveProperty(name)
  // The sweeps report the event and its age before they crash, or an operator would never find it.
  const suspected = await cloud.metrics({ name: 'EventsSuspected' })
  expect(suspected.map(({ value }) => value)).toEqual([1, 1])
  const ages = await cloud.metrics({ name: 'OldestPendingAge' })
  expect(ages.at(-1)?.value).toBeGreaterThan(20 * 60)

  crashingId = undefined
  expect(await cloud.invoke(SWEEPER, {})).toMatchObject({ kind: 'success' })
  await ledger.complete()
  await ledger.arrived(published(cloud).length)
  expect(await row()).toMatchObject({ obStatus: 'PUBLISHED' })
  // No accepted call was in flight during a crash, so there are no duplicates.
  expect(ledger.balance()).toMatchObject({ arrived: 6, lost: [], phantom: [], duplicates: 0, altered: [] })
})

/** The message that Lambda sends about stream records that it gave up on. */
interface GivenUp {
  readonly requestContext: { readonly condition: string }
  readonly DDBStreamBatchInfo?: { readonly batchSize: number }
}
