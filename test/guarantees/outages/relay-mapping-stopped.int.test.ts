import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { lookedUpIds } from '../calls.js'
import { HOUR, MINUTE } from '../set-up.js'
import { RelayMapping } from './admin-changes.js'
import { arrivalDelay, expectSettled, RELAY_DELAY } from './expectations.js'
import { advanceTo, CALM, type OutageSetup, setUpOutage } from './set-up.js'

const INTERVAL = 10 * MINUTE

/**
 * When the relay has stopped, an event waits until two sweeps have noticed that, then until it is two minutes old, and
 * then for the next sweep. With the normal grace period it would wait 75 minutes.
 */
const SHORT_GRACE = 2 * MINUTE
const FIRST_WITHIN = 2 * INTERVAL + SHORT_GRACE + RELAY_DELAY
const LATER_WITHIN = SHORT_GRACE + INTERVAL + RELAY_DELAY

interface MappingSetup extends OutageSetup {
  readonly mapping: RelayMapping
}

async function setUp(maxRecordAge = Duration.hours(1)): Promise<MappingSetup> {
  const setup = await setUpOutage({
    props: () => ({ relay: { maxRecordAge }, sweeper: { interval: Duration.millis(INTERVAL) } }),
    local: { streams: { shards: 2 } },
  })
  const mapping = new RelayMapping(setup)
  await writeAndExpectWithin(setup, RELAY_DELAY)
  return { ...setup, mapping }
}

/** Writes for a minute, and checks that the events arrive in time. Returns their IDs. */
async function writeAndExpectWithin(setup: OutageSetup, within: number): Promise<string[]> {
  const { cloud, writer } = setup
  const before = writer.written.length
  await writer.keepWriting(CALM, MINUTE)
  await cloud.clock.advance(within)
  const ids = writer.written.slice(before).map(({ eventId }) => eventId)
  for (const eventId of ids) expect(arrivalDelay(setup, eventId)).toBeLessThan(within)
  return ids
}

/** Returns the IDs of the events that the relay has looked up since a time. */
function lookedUpSince({ cloud, relay }: OutageSetup, time: number): string[] {
  const calls = cloud.calls({ operation: 'BatchGetItem', caller: relay })
  return calls.filter(({ at }) => at.getTime() >= time).flatMap(lookedUpIds)
}

// The sweeper takes nothing until the relay's last invocation has ended, and the relay skips the rows that the sweeper
// has marked. So there are no duplicates.
it('the sweeper delivers while the mapping is disabled for over a day, and the relay takes over again afterwards', async () => {
  // This is the longest record age allowed, so the mapping skips almost no record that is still in the stream.
  const setup = await setUp(Duration.hours(23))
  const { cloud, mapping } = setup
  await mapping.setEnabled(false)
  const begin = cloud.clock.now()
  const first = await writeAndExpectWithin(setup, FIRST_WITHIN)
  await advanceTo(cloud, begin + 12 * HOUR)
  const second = await writeAndExpectWithin(setup, LATER_WITHIN)
  await advanceTo(cloud, begin + 25 * HOUR)
  const enabledAt = cloud.clock.now()
  await mapping.setEnabled(true)
  // The stream keeps records for 24 hours. The first ones are gone, but the sweeper has delivered their events.
  const lookedUp = lookedUpSince(setup, enabledAt)
  expect(lookedUp).toEqual(expect.arrayContaining(second))
  expect(lookedUp.filter((eventId) => first.includes(eventId))).toEqual([])
  await writeAndExpectWithin(setup, RELAY_DELAY)
  await expectSettled(setup)
})

it('the sweeper delivers for as long as the mapping is deleted', async () => {
  const setup = await setUp()
  const { cloud, mapping } = setup
  await mapping.delete()
  const begin = cloud.clock.now()
  await writeAndExpectWithin(setup, FIRST_WITHIN)
  await advanceTo(cloud, begin + 24 * HOUR)
  await writeAndExpectWithin(setup, LATER_WITHIN)
  await expectSettled(setup)
})

it('a recreated mapping reads the stream again from its start, and repeats no event', async () => {
  const setup = await setUp()
  const { cloud, mapping, watch, relay, sweeper } = setup
  await mapping.delete()
  const first = await writeAndExpectWithin(setup, FIRST_WITHIN)
  const createdAt = cloud.clock.now()
  await mapping.create()
  await mapping.updateSweeper()
  expect(lookedUpSince(setup, createdAt)).toEqual(expect.arrayContaining(first))
  await writeAndExpectWithin(setup, RELAY_DELAY)
  // The sweeper sees that the relay is back, so it waits for the relay's hour, even while the relay's calls fail.
  watch.forgetSent()
  cloud.faults.inject({ service: 'events', caller: relay, kind: 'time-out', to: '15m' })
  await writeAndExpectWithin(setup, 16 * MINUTE)
  expect(watch.sentBy(sweeper).size).toBe(0)
  await expectSettled(setup)
})
