import { expect, it } from 'vitest'
import { MAX_OPEN_EVENTS, type OpenEvent } from '../../verifier/checkpoint.js'
import { nextCheckpoint, type Progress } from '../../verifier/next-checkpoint.js'
import { OpenEvents } from '../../verifier/open-events.js'

const WHOLE_RUN: Progress = {
  since: 1_000,
  until: 9_000,
  newSince: 1_000,
  rereadUntil: 1_000,
  readUntil: 9_000,
  hasUnreadConsumer: false,
  firstSurplus: Number.POSITIVE_INFINITY,
}

/** @param waiting how many events are open. They were published a millisecond apart, from the start of the run. */
function decide(progress: Partial<Progress>, waiting = 0) {
  const events = Array.from(
    { length: waiting },
    (_, at): OpenEvent => ({
      aggregateType: 'Order',
      aggregateId: '1',
      eventId: String(at),
      publishedAt: WHOLE_RUN.since + at,
      openFor: ['Mail'],
      missedBy: [],
    }),
  )
  const open = new OpenEvents(events)
  for (const event of events) open.carryOver(event, () => true)
  const { checkpoint, ...rest } = nextCheckpoint({ ...WHOLE_RUN, ...progress }, open)
  return { until: checkpoint.until, stored: checkpoint.open.length, ...rest }
}

it('moves to the end of the range, and stores the open events', () => {
  expect(decide({}, 3)).toEqual({ until: 9_000, stored: 3, hasCaughtUp: true, isHeldBack: false })
})

it('stays at the start if a consumer could not be read', () => {
  expect(decide({ hasUnreadConsumer: true })).toMatchObject({
    until: 1_000,
    hasCaughtUp: false,
    isHeldBack: false,
  })
})

it('stops after the rows that were read if the time was up', () => {
  expect(decide({ readUntil: 4_000 })).toMatchObject({ until: 4_000, hasCaughtUp: false, isHeldBack: false })
})

it('has caught up once it has read the new rows, even without time for the rest of a backlog', () => {
  const backlog = { newSince: 5_000, rereadUntil: 3_000 }
  expect(decide(backlog)).toMatchObject({ until: 3_000, hasCaughtUp: true })
  expect(decide({ ...backlog, rereadUntil: 5_000 })).toMatchObject({ until: 9_000, hasCaughtUp: true })
  expect(decide({ ...backlog, readUntil: 8_000 })).toMatchObject({ until: 3_000, hasCaughtUp: false })
})

it('stops at the first event that a reconciler had no room for', () => {
  expect(decide({ firstSurplus: 2_000 })).toMatchObject({
    until: 2_000,
    hasCaughtUp: true,
    isHeldBack: true,
  })
})

it('stops at the first open event that does not fit, although every event has a result', () => {
  const { until, stored, ...rest } = decide({}, MAX_OPEN_EVENTS + 1)
  expect(stored).toBeLessThanOrEqual(MAX_OPEN_EVENTS)
  expect({ until, ...rest }).toEqual({
    until: WHOLE_RUN.since + stored,
    hasCaughtUp: true,
    isHeldBack: true,
  })
})
