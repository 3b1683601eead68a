import { describe, expect, it } from 'vitest'
import type { ArchivedEvent } from '../../../lib/archive/archived-event.js'
import { PublishPace } from '../../../lib/delivery/publish-pace.js'
import { archived } from '../../../test/support/archive/objects.js'
import {
  ACCEPTED,
  DENIED,
  INTERNAL,
  MALFORMED,
  REFUSED,
  UNAVAILABLE,
} from '../../../test/support/delivery/scripted-destination.js'
import { FakeClock } from '../../../test/support/fake-clock.js'
import {
  type FailedEvent,
  NO_PROGRESS,
  type ReplayProgress,
  type RowCounts,
} from '../../replay/replay-plan.js'
import {
  EVENTS_PER_CHECKPOINT,
  type ReplayEnd,
  ReplayRun,
  TIME_PER_CHECKPOINT,
} from '../../replay/replay-run.js'
import type { ReplaySource, SourceItem } from '../../replay/source.js'
import { each, ScriptedTarget, type TargetScript } from './scripted-target.js'

/** A source whose positions are the items' numbers, starting at 1. */
class ListedSource implements ReplaySource {
  readonly #items: readonly SourceItem[]
  constructor(items: readonly SourceItem[]) {
    this.#items = items
  }
  async *read(after = '0'): AsyncGenerator<SourceItem, void, undefined> {
    yield* this.#items.slice(Number(after))
  }
}

const itemsOf = (...events: readonly ArchivedEvent[]): SourceItem[] =>
  events.map((event, index) => ({ kind: 'event', event, position: String(index + 1) }))

const numbered = (count: number): ArchivedEvent[] =>
  Array.from({ length: count }, (_, index) => archived(`e${index + 1}`))

interface SetupOptions extends Partial<ConstructorParameters<typeof ReplayRun>[0]> {
  readonly script?: TargetScript
  readonly rate?: number
  /** The number of calls after which the run is interrupted. */
  readonly interruptedAfter?: number
  readonly clock?: FakeClock
}

function setUp(
  items: readonly SourceItem[],
  {
    script = {},
    rate = 1_000_000,
    interruptedAfter = Number.POSITIVE_INFINITY,
    clock = new FakeClock(),
    ...options
  }: SetupOptions = {},
) {
  const target = new ScriptedTarget(script)
  const checkpoints: ReplayProgress[] = []
  const failed: FailedEvent[] = []
  const denied: string[] = []
  const malformed: string[] = []
  const run = (progress?: ReplayProgress): Promise<ReplayEnd> =>
    new ReplayRun({
      source: new ListedSource(items),
      filters: {},
      target,
      pace: new PublishPace(clock, rate),
      clock,
      random: () => 0.5,
      skipMalformed: false,
      skipDenied: false,
      skipFailing: false,
      progress,
      isInterrupted: () => target.calls.length >= interruptedAfter,
      checkpoint: async (saved) => void checkpoints.push(saved),
      onFailed: (event) => failed.push(event),
      onDenied: ({ eventId }) => denied.push(eventId),
      onWait: () => undefined,
      onMalformed: ({ place }) => malformed.push(place),
      ...options,
    }).run()
  return { run, target, clock, checkpoints, failed, denied, malformed }
}

const MALFORMED_LINE: SourceItem = {
  kind: 'malformed',
  place: 'line 3 of x',
  reason: 'it is cut',
  position: '3',
}

const LAST: SourceItem = { kind: 'event', event: archived('d'), position: '4' }

describe('ReplayRun', () => {
  it('sends the events in order, in as few calls as possible', async () => {
    const { run, target } = setUp(itemsOf(...numbered(25)))
    const end = await run()
    expect(end).toMatchObject({ kind: 'done', progress: { sent: 25, failed: 0, position: '25' } })
    expect(target.calls.map(({ length }) => length)).toEqual([10, 10, 5])
    expect(target.accepted).toEqual(numbered(25).map(({ eventId }) => eventId))
  })

  it('starts a new call when the next event exceeds the size limit or may not join it', async () => {
    const large = numbered(4).map((event) => ({ ...event, detail: `{"x":"${'y'.repeat(400)}"}` }))
    expect(await callSizes(setUp(itemsOf(...large), { script: { maxBytes: 1_000 } }))).toEqual([2, 2])
    const alone = setUp(itemsOf(...numbered(3)), { script: { mayJoin: () => false } })
    expect(await callSizes(alone)).toEqual([1, 1, 1])
  })

  it('filters events, and counts duplicates and unpublished rows', async () => {
    const items: SourceItem[] = [
      ...itemsOf(archived('a'), archived('b', { eventType: 'OrderPlaced' })),
      { kind: 'duplicate', position: '3' },
      { kind: 'unpublished', position: '4' },
      { kind: 'event', event: archived('c'), position: '5' },
      { kind: 'event', event: archived('d', { eventType: 'OrderPlaced' }), position: '6' },
    ]
    const { run, target } = setUp(items, { filters: { eventTypes: ['OrderPaid'] } })
    const { progress } = await run()
    expect(target.accepted).toEqual(['a', 'c'])
    expect(progress).toMatchObject({ sent: 2, duplicates: 1, unpublished: 1, position: '6' })
  })

  it('keeps to the rate', async () => {
    const { run, target, clock } = setUp(itemsOf(...numbered(30)), { rate: 5 })
    const began = clock.now()
    await run()
    expect(target.calls.every(({ length }) => length <= 5)).toBe(true)
    // The first five are sent immediately, then five per second.
    expect(clock.now() - began).toBe(5_000)
  })

  it('reports a permanent failure, and continues', async () => {
    const script = { answer: each(({ eventId }) => (eventId === 'e2' ? MALFORMED : ACCEPTED)) }
    const { run, failed } = setUp(itemsOf(...numbered(3)), { script })
    expect(await run()).toMatchObject({ kind: 'done', progress: { sent: 2, failed: 1 } })
    expect(failed).toEqual([
      {
        eventId: 'e2',
        eventType: 'OrderPaid',
        errorCode: MALFORMED.error.code,
        errorMessage: MALFORMED.error.message,
      },
    ])
  })

  it('stops before the first unaccepted event in an outage, and a resumed run sends the rest', async () => {
    const items = itemsOf(...numbered(30))
    const duringOutage = setUp(items, {
      script: {
        answer: (events) =>
          events.some(({ eventId }) => eventId === 'e15') ? UNAVAILABLE : each(() => ACCEPTED)(events),
        healthCheck: () => ({ code: 'InternalException', message: 'Service Unavailable' }),
      },
    })
    const end = await duringOutage.run()
    expect(end).toMatchObject({ kind: 'stopped', progress: { sent: 10, position: '10' } })
    expect(end.kind === 'stopped' && end.reason).toBe(
      'Stopped before event e11: InternalException: Service Unavailable',
    )
    expect(duringOutage.checkpoints.at(-1)).toEqual(end.progress)
    const afterOutage = setUp(items)
    expect(await afterOutage.run(end.progress)).toMatchObject({ kind: 'done', progress: { sent: 30 } })
    expect(duringOutage.target.accepted.concat(afterOutage.target.accepted)).toEqual(
      numbered(30).map(({ eventId }) => eventId),
    )
  })

  it('does not resend events that were accepted in the same call as the one that stopped it', async () => {
    const items = itemsOf(...numbered(30))
    const answer = each(({ eventId }) =>
      ['e3', 'e7'].includes(eventId) ? { kind: 'denied', error: DENIED } : ACCEPTED,
    )
    const accepted: string[] = []
    let progress: ReplayProgress | undefined
    for (let run = 0; run < 3; run += 1) {
      const stopped = setUp(items, { script: { answer } })
      const end = await stopped.run(progress)
      expect(end.kind === 'stopped' && end.reason).toBe(
        `Stopped before event e3: AccessDeniedException: No. Use --skip-denied to skip such events`,
      )
      expect(end.progress).toMatchObject({ sent: 8, position: '2' })
      expect(end.progress.taken).toEqual(['e4', 'e5', 'e6', 'e8', 'e9', 'e10'])
      accepted.push(...stopped.target.accepted)
      progress = end.progress
    }
    const skipping = setUp(items, { script: { answer }, skipDenied: true })
    const end = await skipping.run(progress)
    expect(end).toMatchObject({ kind: 'done', progress: { sent: 28, denied: 2, failed: 0, position: '30' } })
    expect(end.progress).not.toHaveProperty('taken')
    expect(skipping.denied).toEqual(['e3', 'e7'])
    accepted.push(...skipping.target.accepted)
    const others = numbered(30).flatMap(({ eventId }) => (['e3', 'e7'].includes(eventId) ? [] : [eventId]))
    expect(accepted).toEqual(others)
  })

  it('sends the event that stopped it alone on resume, then full calls again', async () => {
    const items = itemsOf(...numbered(30))
    const first = setUp(items, {
      script: { answer: each(({ eventId }) => (eventId === 'e3' ? INTERNAL : ACCEPTED)) },
    })
    const second = setUp(items)
    await second.run((await first.run()).progress)
    expect(second.target.calls.map(({ length }) => length)).toEqual([1, 10, 10])
  })

  it.each([9, 10])(
    'remembers the other accepted events when interrupted while it retries event %i',
    async (place) => {
      const items = itemsOf(...numbered(10))
      const first = setUp(items, {
        script: { answer: each(({ eventId }) => (eventId === `e${place}` ? INTERNAL : ACCEPTED)) },
        interruptedAfter: 3,
      })
      const end = await first.run()
      expect(end).toMatchObject({ kind: 'interrupted', progress: { sent: 9, position: String(place - 1) } })
      const second = setUp(items)
      expect(await second.run(end.progress)).toMatchObject({ kind: 'done', progress: { sent: 10 } })
      expect(second.target.accepted).toEqual([`e${place}`])
    },
  )

  const failing = (...places: readonly number[]): TargetScript => ({
    answer: each(({ eventId }) => (places.includes(Number(eventId.slice(1))) ? REFUSED : ACCEPTED)),
  })
  const places = (from: number, to: number): number[] =>
    Array.from({ length: to - from + 1 }, (_, index) => from + index)

  it('stops before ten events in a row that fail with the same code, and skips none of them', async () => {
    const items = itemsOf(...numbered(40))
    const stopped = setUp(items, { script: failing(...places(5, 14)) })
    const end = await stopped.run()
    expect(end).toMatchObject({ kind: 'stopped', progress: { failed: 0, position: '4' } })
    expect(end.kind === 'stopped' && end.reason).toBe(
      'Stopped before event e5: it and the next 9 failed with InvalidArgument: Not this one. If the events themselves are the cause, use --skip-failing to skip them',
    )
    expect(stopped.failed).toEqual([])
    const resumed = setUp(items)
    expect(await resumed.run(end.progress)).toMatchObject({ kind: 'done', progress: { sent: 40, failed: 0 } })
    const accepted = [...stopped.target.accepted, ...resumed.target.accepted]
    expect(accepted.toSorted()).toEqual(items.map((_, index) => `e${index + 1}`).toSorted())
  })

  it('skips a long streak of failures with --skip-failing', async () => {
    const skipping = setUp(itemsOf(...numbered(40)), {
      script: failing(...places(5, 25)),
      skipFailing: true,
    })
    expect(await skipping.run()).toMatchObject({
      kind: 'done',
      progress: { sent: 19, failed: 21, position: '40' },
    })
    expect(skipping.failed).toHaveLength(21)
  })

  it.each([
    ['an accepted event', ACCEPTED, 15],
    ['a failure with another code', MALFORMED, 16],
  ])('starts a new streak of failures after %s', async (_, result, failed) => {
    const others = failing(...places(5, 13), ...places(15, 20))
    const answer: TargetScript['answer'] = (events, tries) => {
      const answered = others.answer?.(events, tries)
      if (answered?.kind !== 'answered') throw new TypeError('Expected a response with entries')
      const at = events.findIndex(({ eventId }) => eventId === 'e14')
      return { kind: 'answered', entries: at < 0 ? answered.entries : answered.entries.with(at, result) }
    }
    const ran = setUp(itemsOf(...numbered(25)), { script: { answer } })
    expect(await ran.run()).toMatchObject({ kind: 'done', progress: { failed } })
  })

  it('reports failures at the end of the source', async () => {
    const ran = setUp(itemsOf(...numbered(12)), { script: failing(11, 12) })
    expect(await ran.run()).toMatchObject({ kind: 'done', progress: { sent: 10, failed: 2, position: '12' } })
    expect(ran.failed.map(({ eventId }) => eventId)).toEqual(['e11', 'e12'])
  })

  describe('with rows that were counted at planning time', () => {
    const counted: RowCounts = { events: 5, last: '5' }
    const left = itemsOf(...numbered(7)).filter(({ position }) => !['3', '4'].includes(position))
    const reason =
      '2 of the 5 planned events are no longer in the table, because they were archived or have expired. If you have an archive, replay them with --from archive. Use --skip-malformed to continue without them'

    it('stops before later rows if some planned rows are missing', async () => {
      const end = await setUp(left, { counted }).run()
      expect(end).toMatchObject({ kind: 'stopped', reason, progress: { sent: 3, position: '5' } })
    })

    it('stops at the end if the last planned rows are missing', async () => {
      const first = itemsOf(...numbered(3))
      expect(await setUp(first, { counted }).run()).toMatchObject({ kind: 'stopped', reason })
    })

    it('counts the missing rows and continues with --skip-malformed', async () => {
      const end = await setUp(left, { counted, skipMalformed: true }).run()
      expect(end).toMatchObject({ kind: 'done', progress: { sent: 5, malformed: 2 } })
    })

    it('does not count missing rows again on resume', async () => {
      const progress = { ...NO_PROGRESS, sent: 4, malformed: 2, position: '6' }
      const end = await setUp(itemsOf(...numbered(7)), { counted, skipMalformed: true }).run(progress)
      expect(end).toMatchObject({ kind: 'done', progress: { sent: 5, malformed: 2 } })
    })

    it('also sends rows that were delivered after planning, with or without a resume', async () => {
      const items = itemsOf(...numbered(7))
      expect(await setUp(items, { counted }).run()).toMatchObject({ kind: 'done', progress: { sent: 7 } })
      const progress = { ...NO_PROGRESS, sent: 6, position: '6' }
      expect(await setUp(items, { counted }).run(progress)).toMatchObject({
        kind: 'done',
        progress: { sent: 7 },
      })
    })
  })

  it.each([1, 2, 3])('loses nothing when it is interrupted after %i calls and resumed', async (calls) => {
    const items = itemsOf(...numbered(35))
    const first = setUp(items, { interruptedAfter: calls })
    const end = await first.run()
    expect(end).toMatchObject({ kind: 'interrupted', progress: { sent: calls * 10 } })
    expect(first.checkpoints.at(-1)).toEqual(end.progress)
    const second = setUp(items)
    await second.run(end.progress)
    expect([...first.target.accepted, ...second.target.accepted]).toEqual(
      numbered(35).map(({ eventId }) => eventId),
    )
  })

  it('sends nothing more when interrupted while it waits for the rate limit', async () => {
    const clock = new FakeClock()
    const isInterrupted = () => clock.sleeps.length > 0
    const { run, target } = setUp(itemsOf(...numbered(30)), { clock, rate: 10, isInterrupted })
    const end = await run()
    expect(end).toMatchObject({ kind: 'interrupted', progress: { sent: 10, position: '10' } })
    expect(target.calls).toHaveLength(1)
  })

  it('sends everything before an invalid line, and stops there', async () => {
    const items = [...itemsOf(...numbered(2)), MALFORMED_LINE, LAST]
    const { run, target } = setUp(items)
    const end = await run()
    expect(end).toMatchObject({ kind: 'stopped', progress: { sent: 2, position: '2', malformed: 0 } })
    expect(end.kind === 'stopped' && end.reason).toContain('line 3 of x is not a valid event: it is cut')
    expect(target.accepted).toEqual(['e1', 'e2'])
  })

  it('skips and counts an invalid line with --skip-malformed', async () => {
    const items = [...itemsOf(...numbered(2)), MALFORMED_LINE, LAST]
    const { run, target, malformed } = setUp(items, { skipMalformed: true })
    expect(await run()).toMatchObject({ kind: 'done', progress: { sent: 3, malformed: 1, position: '4' } })
    expect(target.accepted).toEqual(['e1', 'e2', 'd'])
    expect(malformed).toEqual(['line 3 of x'])
  })

  it('saves its position at least every EVENTS_PER_CHECKPOINT events', async () => {
    const { run, checkpoints } = setUp(itemsOf(...numbered(3 * EVENTS_PER_CHECKPOINT)))
    await run()
    const sent = [0, ...checkpoints.map((checkpoint) => checkpoint.sent)]
    const repeated = sent.slice(1).map((count, index) => count - (sent[index] ?? 0))
    expect(Math.max(...repeated)).toBeLessThanOrEqual(EVENTS_PER_CHECKPOINT)
  })

  it('also saves its position every few seconds, when it is slow or no event matches', async () => {
    const slow = setUp(itemsOf(...numbered(40)), { rate: 1 })
    await slow.run()
    expect(slow.checkpoints.length).toBeGreaterThanOrEqual(Math.floor(39_000 / (TIME_PER_CHECKPOINT + 1_000)))

    const clock = new FakeClock()
    const items = itemsOf(...numbered(10))
    const { run, checkpoints } = setUp([], {
      clock,
      rate: 1,
      source: {
        read: async function* () {
          for (const item of items) {
            clock.advance(2_500)
            yield item
          }
        },
      },
      filters: { eventId: 'none of them' },
    })
    await run()
    expect(checkpoints.map(({ position }) => position)).toEqual(['2', '4', '6', '8', '10', '10'])
  })

  it('stops when another run has taken over', async () => {
    const { run, target } = setUp(itemsOf(...numbered(3 * EVENTS_PER_CHECKPOINT)), {
      checkpoint: () => Promise.reject(new Error('resumed elsewhere')),
    })
    await expect(run()).rejects.toThrow('resumed elsewhere')
    expect(target.accepted).toHaveLength(EVENTS_PER_CHECKPOINT)
  })
})

async function callSizes({ run, target }: ReturnType<typeof setUp>): Promise<number[]> {
  await run()
  return target.calls.map(({ length }) => length)
}
