import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { HOUR, IN_COMMIT_ORDER, MINUTE } from '../set-up.js'
import { arrivalDelay, expectSettled, RELAY_DELAY } from './expectations.js'
import { advanceTo, setUpOutage } from './set-up.js'

const INTERVAL = 30 * MINUTE

// An event that is at fault is given up after a day. InternalFailure is EventBridge's fault, so that must not happen
// here. A failed entry was not accepted, so there are no duplicates.
it('events that fail with InternalFailure for over a day never become dead letters, and do not delay other aggregates', async () => {
  const setup = await setUpOutage({
    props: () => ({ sweeper: { interval: Duration.millis(INTERVAL) } }),
    local: { streams: { shards: 1, ...IN_COMMIT_ORDER } },
  })
  const { cloud, writer, watch } = setup
  const begin = cloud.clock.now()
  const end = begin + 26 * HOUR
  cloud.faults.inject({
    service: 'events',
    operation: 'PutEvents',
    kind: 'partial',
    entries: ({ Detail: detail }) => String(detail).includes('unlucky'),
    code: 'InternalFailure',
    to: new Date(end),
  })
  const unlucky: string[] = []
  const behind: string[] = []
  const others: string[] = []
  for (const at of [begin, begin + 13 * HOUR, end - 5 * MINUTE]) {
    await advanceTo(cloud, at)
    const event = writer.event('unlucky', 'half')
    const later = writer.event('behind', 'half')
    const free = [writer.event(), writer.event(), writer.event()]
    await writer.commit(...free, event, later)
    unlucky.push(event.eventId)
    behind.push(later.eventId)
    others.push(...free.map(({ eventId }) => eventId))
    await cloud.clock.advance(MINUTE)
  }
  expect(watch.accepted.filter((eventId) => unlucky.includes(eventId))).toEqual([])
  // The relay retries their shared call for only about a second.
  for (const eventId of others) expect(arrivalDelay(setup, eventId)).toBeLessThan(RELAY_DELAY)

  // Waits for the longest backoff and one sweep.
  await advanceTo(cloud, end + 15 * MINUTE + INTERVAL)
  await expectSettled(setup)
  // The relay hands over an aggregate's later events with the failed one, and the next sweep sends them.
  for (const eventId of behind)
    expect(arrivalDelay(setup, eventId)).toBeLessThan(MINUTE + INTERVAL + RELAY_DELAY)
})
