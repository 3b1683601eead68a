import { expect, it } from 'vitest'
import { FakeClock, START } from '../../../../test/support/fake-clock.js'
import { MAX_TRANSIT_MS } from '../../../commands/shared/consumers/queue-backlog.js'
import type { CheckedEvent } from '../../../commands/verify/checked-event.js'
import { ConsumerReconciler, MAX_OPEN } from '../../../commands/verify/consumer-reconciler.js'
import { toConsumerResult } from '../../../commands/verify/consumer-result.js'
import type { ClassifiedEvent, SubscribedEvent } from '../../../commands/verify/consumer-snapshot.js'
import type { ReconciledConsumer } from '../../../commands/verify/reconciler.js'

const HOUR = 3_600_000

function eventOf(eventId: string, age: number = HOUR, more: Partial<CheckedEvent> = {}): SubscribedEvent {
  const publishedAt = START - age
  const names = { eventId, type: 'Placed', aggregateType: 'Order', aggregateId: eventId }
  const occurredAt = new Date(publishedAt).toISOString()
  return {
    event: { ...names, status: 'published', publishedAt, occurredAt, ...more },
    expectation: { kind: 'expected' },
  }
}

interface World {
  /** The events that an earlier hourly run found missing. */
  readonly known?: readonly string[]
  readonly cutoff?: number
  readonly backlog?: object
  /** After how many milliseconds each event is handled. @default - never */
  readonly handledAfter?: Readonly<Record<string, number>>
  readonly queued?: (elapsed: number) => number
  readonly soleReaderSince?: number
}

async function reconcile(
  events: readonly SubscribedEvent[],
  { handledAfter = {}, queued = () => 0, soleReaderSince = 0, cutoff, backlog, known }: World = {},
) {
  const clock = new FakeClock()
  const elapsed = (): number => clock.now() - START
  const classified = (one: SubscribedEvent): ClassifiedEvent =>
    elapsed() >= (handledAfter[one.event.eventId] ?? Number.POSITIVE_INFINITY)
      ? { ...one, record: { kind: 'handled' }, verdict: { kind: 'handled' } }
      : { ...one, record: { kind: 'absent' }, verdict: { kind: 'outstanding', isOvertaken: false } }
  const reconciler = new ConsumerReconciler({
    snapshot: () => ({ classify: async (batch) => batch.map(classified) }),
    backlog: async () => ({ queued: queued(elapsed()), undelivered: 0, isOnBus: false, ...backlog }),
    cutoff: async () => cutoff,
    wasMissing: known && (({ event }) => known.includes(event.eventId)),
    inboxUse: {
      addRecord: () => undefined,
      findRecordedSpan: async () => ({ from: 0, to: Number.POSITIVE_INFINITY }),
      soleReaderSince: async () => soleReaderSince,
    },
  })
  await reconciler.addEvents(events)
  const result = await reconciler.finish(clock, () => undefined)
  const { tally, missing, lostAtLeast } = result
  const { unknown } = toConsumerResult({ ...result, consumer: { name: 'Mail' } } as ReconciledConsumer)
  return {
    nextSteps: Object.fromEntries(unknown.map(({ code, next }) => [code, next])),
    counts: tally.counts,
    unknown,
    missing: missing.map(({ event }) => event.eventId),
    lostAtLeast,
    waited: elapsed(),
  }
}

it('does not wait for an old loss, or for a new event that is handled', async () => {
  expect(await reconcile([eventOf('old'), eventOf('new', 1)], { handledAfter: { new: 0 } })).toMatchObject({
    missing: ['old'],
    waited: 0,
  })
})

it.each([
  ['lists no waiting event if a known loss explains the count', 2, ['known']],
  ['lists all events if the count shows a further loss', 1, ['a', 'b', 'known']],
])('%s', async (_, queued, missing) => {
  const events = ['a', 'b', 'known'].map((id) => eventOf(id))
  expect(await reconcile(events, { known: ['known'], queued: () => queued })).toMatchObject({ missing })
})

it('lists no undelivered event if a known loss explains the ages', async () => {
  const events = ['a', 'b', 'known'].map((id) => eventOf(id))
  const world = { known: ['known'], queued: () => 9, backlog: { undelivered: 2 }, cutoff: START }
  expect(await reconcile(events, world)).toMatchObject({ missing: ['known'] })
})

it('lists every unknown event with its aggregate, oldest first', async () => {
  const events = Array.from({ length: 30 }, (_, at) => eventOf(`e${at}`, HOUR + at))
  const [{ entries, eventIds }] = (await reconcile(events, { queued: () => 30 })).unknown
  expect(eventIds).toEqual(events.map(({ event }) => event.eventId).reverse())
  expect(entries.map(({ aggregateId }) => aggregateId)).toEqual(eventIds)
  expect(entries[29]).toEqual({
    eventId: 'e0',
    type: 'Placed',
    aggregateType: 'Order',
    aggregateId: 'e0',
    aggregateVersion: null,
    publishedAt: new Date(START - HOUR).toISOString(),
  })
})

it('waits for a new event before it calls it missing', async () => {
  expect(await reconcile([eventOf('a', 1)])).toMatchObject({ missing: ['a'], waited: MAX_TRANSIT_MS })
})

it('stops waiting when the event arrives', async () => {
  expect(await reconcile([eventOf('a', 1)], { handledAfter: { a: 3_000 } })).toMatchObject({
    counts: { handled: 1, missing: 0 },
    waited: 3_000,
  })
})

it("is not fooled by SQS's counts while they are a minute behind", async () => {
  expect(await reconcile([eventOf('a', 1)], { queued: (elapsed) => Number(elapsed > 60_000) })).toMatchObject(
    {
      missing: [],
      unknown: [{ events: 1, eventIds: ['a'] }],
      waited: MAX_TRANSIT_MS,
    },
  )
})

it('counts a message that enters the queue during a round', async () => {
  const counts = [0]
  expect(await reconcile([eventOf('a')], { queued: () => counts.pop() ?? 1 })).toMatchObject({ missing: [] })
})

it('counts a message that leaves the queue just after the inbox was read', async () => {
  const counts = [1]
  expect(
    await reconcile([eventOf('a')], { queued: () => counts.pop() ?? 0, handledAfter: { a: 1 } }),
  ).toMatchObject({ counts: { handled: 1, missing: 0 } })
})

it('finds a loss in a quiet moment of a busy queue', async () => {
  expect(
    await reconcile([eventOf('a')], { queued: (elapsed) => (elapsed === 7_000 ? 0 : 20) }),
  ).toMatchObject({
    missing: ['a'],
  })
})

const BUSY = { queued: () => 20, cutoff: START - 2 * HOUR }

it('names only the events that are older than everything in a busy queue', async () => {
  expect(await reconcile([eventOf('lost', 3 * HOUR), eventOf('waits')], BUSY)).toMatchObject({
    missing: ['lost'],
    lostAtLeast: 1,
    unknown: [{ code: 'queued', eventIds: ['waits'] }],
  })
})

it('also lists the queued events if the count proves the loss, and says how many are certainly lost', async () => {
  const events = [eventOf('lost', 3 * HOUR), eventOf('waits')]
  expect(await reconcile(events, { ...BUSY, queued: () => 1 })).toMatchObject({
    missing: ['lost', 'waits'],
    lostAtLeast: 1,
  })
})

it('lets an undelivered message explain only one of the old events', async () => {
  const events = [eventOf('a', 4 * HOUR), eventOf('b', 3 * HOUR), eventOf('waits')]
  expect(await reconcile(events, { ...BUSY, backlog: { undelivered: 1 } })).toMatchObject({
    missing: ['a', 'b'],
    lostAtLeast: 1,
  })
})

it.each([
  ['paused', { backlog: { isPaused: true } }],
  ['subscriberBehind', { backlog: { isOnBus: true } }],
  ['undelivered', { backlog: { undelivered: 1 } }],
  ['otherReader', { soleReaderSince: START }],
])('does not go by age if the reason is %s', async (code, world) => {
  expect(await reconcile([eventOf('old', 3 * HOUR)], { ...BUSY, ...world })).toMatchObject({
    missing: [],
    unknown: [{ code }],
  })
})

it('withdraws the losses from the time of another reader, and counts the rest again', async () => {
  const [events, soleReaderSince] = [[eventOf('before', 3 * HOUR), eventOf('after')], START - 2 * HOUR]
  expect(await reconcile(events, { soleReaderSince })).toMatchObject({
    missing: ['after'],
    unknown: [{ code: 'otherReader', eventIds: ['before'] }],
  })
  expect(await reconcile(events, { soleReaderSince, queued: () => 1 })).toMatchObject({ missing: [] })
})

it('does not blame another reader for events that may still wait', async () => {
  const { unknown } = await reconcile([eventOf('a')], { soleReaderSince: START, queued: () => 1 })
  expect(unknown).toMatchObject([{ code: 'queued' }])
})

it.each([
  ['an earlier run', { known: ['taken'], queued: (): number => 1 }],
  ['its age', { cutoff: START - 2 * HOUR, queued: (): number => 9 }],
])('blames another reader only for the event that %s proves lost', async (_, world) => {
  const events = [eventOf('taken', 3 * HOUR), eventOf('waiting')]
  expect(await reconcile(events, { ...world, soleReaderSince: START })).toMatchObject({
    missing: [],
    unknown: [
      { code: 'otherReader', eventIds: ['taken'] },
      { code: 'queued', eventIds: ['waiting'] },
    ],
  })
})

it("sorts by time, but by version if the writers' clocks disagree", async () => {
  const version = (number: number, age: number) =>
    eventOf(`v${number}`, HOUR + age, {
      aggregateId: 'one',
      position: { version: number, index: 0, count: 1 },
    })
  expect((await reconcile([version(1, 1), eventOf('other', HOUR + 2), version(2, 3)])).missing).toEqual([
    'v1',
    'other',
    'v2',
  ])
})

function tooManyEvents(): SubscribedEvent[] {
  return Array.from({ length: MAX_OPEN + 2 }, (_, number) => eventOf(`e${number}`, HOUR + number))
}

it('remembers only the oldest of a huge loss, counts the rest, and advises a resend', async () => {
  const { counts, unknown, nextSteps } = await reconcile(tooManyEvents())
  expect(nextSteps).toEqual({ tooMany: 'Resend those, and verify again' })
  expect(counts).toMatchObject({ missing: MAX_OPEN, unknown: 2 })
  expect(unknown).toMatchObject([{ eventIds: ['e1', 'e0'] }])
})

it.each<[string, World, number]>([
  ['wait in the queue', { queued: () => MAX_OPEN + 2 }, 0],
  [
    'wait in the queue, apart from one old loss',
    { queued: () => 2 * MAX_OPEN, cutoff: START - HOUR - MAX_OPEN },
    1,
  ],
])('does not advise resending more events than it can check if they %s', async (_, world, missing) => {
  const { counts, nextSteps } = await reconcile(tooManyEvents(), world)
  expect(counts).toMatchObject({ missing, unknown: MAX_OPEN + 2 - missing })
  expect(nextSteps).toHaveProperty('tooMany')
  expect(Object.values(nextSteps).join()).not.toMatch(/resend|replay/i)
})
