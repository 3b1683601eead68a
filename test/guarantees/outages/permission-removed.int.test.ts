import { Duration } from 'aws-cdk-lib'
import { expect, it } from 'vitest'
import { HOUR, MINUTE } from '../set-up.js'
import { denyUntil } from './admin-changes.js'
import { expectSettled } from './expectations.js'
import { advanceTo, CALM, setUpOutage } from './set-up.js'

/** With OUTBOX_LONG_TESTS the outage lasts longer than the stream keeps its records. */
const OUTAGE = (process.env['OUTBOX_LONG_TESTS'] === undefined ? 8 : 25) * HOUR

// A denied call sends nothing, so there are no duplicates. A record age of two minutes keeps the number of calls low.
it('every event is delivered when the permission to put events is restored after hours', async () => {
  const setup = await setUpOutage({
    props: () => ({
      relay: { maxRecordAge: Duration.minutes(2) },
      sweeper: { interval: Duration.minutes(30) },
    }),
    local: { streams: { shards: 1 } },
  })
  const { cloud, writer, watch, relay, sweeper } = setup
  const begin = cloud.clock.now()
  const end = begin + OUTAGE
  denyUntil(setup, end, { Action: 'events:PutEvents', Resource: '*' })
  // The mapping gives up on the early events, and still has the late ones when the permission returns.
  for (const at of [begin, end - 2 * MINUTE]) {
    await advanceTo(cloud, at)
    await writer.keepWriting(CALM, MINUTE)
  }
  expect(watch.accepted).toEqual([])
  for (const caller of [relay, sweeper]) {
    const refusals = cloud.calls({ operation: 'PutEvents', caller }).map(({ errorCode }) => errorCode)
    expect(new Set(refusals)).toEqual(new Set(['AccessDeniedException']))
  }

  await advanceTo(cloud, end + HOUR)
  await expectSettled(setup)
})
