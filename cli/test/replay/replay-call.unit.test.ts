import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { archived } from '../../../test/support/archive/objects.js'
import { outages, play } from '../../../test/support/delivery/outages.js'
import {
  ACCEPTED,
  CALL_REFUSED,
  DENIED,
  INTERNAL,
  MALFORMED,
  REFUSED,
  THROTTLED,
  TOO_LARGE,
  UNAVAILABLE,
} from '../../../test/support/delivery/scripted-destination.js'
import { FakeClock, START } from '../../../test/support/fake-clock.js'
import { type ReplayCallOptions, replayCall, type SendOutcome } from '../../replay/replay-call.js'
import { each, ScriptedTarget, type TargetScript } from './scripted-target.js'

const EVENTS = ['a', 'b', 'c'].map((id) => archived(id))
const refused = (code: string) => ({ kind: 'refused', error: { code, message: 'No' } }) as const
const OUTAGE = { code: 'InternalException', message: 'Service Unavailable' }

interface Sent {
  readonly outcomes: readonly SendOutcome[]
  readonly target: ScriptedTarget
  readonly clock: FakeClock
  readonly waits: readonly string[]
}

async function send(
  script: TargetScript,
  change: Partial<ReplayCallOptions> = {},
  clock: FakeClock = new FakeClock(),
  events = EVENTS,
): Promise<Sent> {
  const target = new ScriptedTarget(script)
  const waits: string[] = []
  const outcomes = await replayCall(events, {
    target,
    clock,
    random: () => 0.5,
    onTry: async () => undefined,
    onWait: ({ code }) => waits.push(code),
    isInterrupted: () => false,
    skipDenied: false,
    skipFailing: false,
    ...change,
  })
  return { outcomes, target, clock, waits }
}

const kinds = ({ outcomes }: Sent): string[] => outcomes.map(({ kind }) => kind)

describe('replayCall', () => {
  it('makes one call when every event is accepted', async () => {
    const sent = await send({})
    expect(kinds(sent)).toEqual(['sent', 'sent', 'sent'])
    expect(sent.target.calls).toEqual([['a', 'b', 'c']])
    expect(sent.clock.sleeps).toEqual([])
  })

  it.each([
    ['throttled', THROTTLED],
    ['failing with an internal error', INTERNAL],
  ])('retries only the entry that is %s, with backoff', async (_, result) => {
    const sent = await send({
      answer: (events, tries) =>
        each(({ eventId }) => (eventId === 'b' && tries < 3 ? result : ACCEPTED))(events),
    })
    expect(kinds(sent)).toEqual(['sent', 'sent', 'sent'])
    expect(sent.target.calls).toEqual([['a', 'b', 'c'], ['b'], ['b'], ['b']])
    expect(sent.clock.sleeps).toEqual([150, 300, 600])
  })

  const MINUTE = 60_000
  const ALWAYS_INTERNAL: TargetScript = {
    answer: each(({ eventId }) => (eventId === 'b' ? INTERNAL : ACCEPTED)),
  }

  it.each([
    ['throttled', THROTTLED],
    ['failing with an internal error', INTERNAL],
    [
      'throttled by its group',
      { kind: 'aggregate-throttled', error: { code: 'GROUP_LIMIT', message: 'Rate exceeded.' } } as const,
    ],
    ['refused by an unavailable service', refused('ServiceUnavailable')],
    ['refused by a throttled KMS key', refused('KmsThrottled')],
  ])('waits out ten seconds in which every entry is %s', async (_, result) => {
    const clock = new FakeClock()
    const answer = each(() => (clock.now() < START + 10_000 ? result : ACCEPTED))
    const sent = await send({ answer }, {}, clock)
    expect(kinds(sent)).toEqual(['sent', 'sent', 'sent'])
    expect(sent.waits).toEqual([result.error.code])
  })

  it('retries a failing entry for three minutes while the target is healthy, then stops without skipping it', async () => {
    const sent = await send(ALWAYS_INTERNAL)
    expect(sent.outcomes[1]).toEqual({
      kind: 'stopped',
      error: INTERNAL.error,
      skipFlag: '--skip-failing',
    })
    expect(kinds(sent)).toEqual(['sent', 'stopped', 'sent'])
    const waited = sent.clock.now() - START
    expect(waited).toBeGreaterThanOrEqual(3 * MINUTE)
    expect(waited).toBeLessThan(4 * MINUTE)
    // Short sleeps keep Ctrl-C responsive and the replay's record up to date.
    expect(Math.max(...sent.clock.sleeps)).toBeLessThanOrEqual(5_000)
  })

  it('skips a failing entry with --skip-failing, unless the health check fails too', async () => {
    const healthy = await send(ALWAYS_INTERNAL, { skipFailing: true })
    expect(healthy.outcomes[1]).toEqual({ kind: 'failed', error: INTERNAL.error })
    const unhealthy = await send({ ...ALWAYS_INTERNAL, healthCheck: () => OUTAGE }, { skipFailing: true })
    expect(unhealthy.outcomes[1]).toEqual({ kind: 'stopped', error: OUTAGE })
  })

  it.each([
    ['its call', () => ({ kind: 'throttled', error: THROTTLED.error }) as const],
    ['its entry', each(() => THROTTLED)],
    ['its key', each(() => refused('KmsThrottled'))],
  ])('never skips an event because %s is throttled, even if the health check passes', async (_, answer) => {
    const { outcomes } = await send({ answer }, { skipFailing: true }, new FakeClock(), EVENTS.slice(0, 1))
    expect(outcomes).toEqual([
      { kind: 'stopped', error: expect.objectContaining({ code: expect.stringMatching(/Throttl/) }) },
    ])
  })

  it('stops quickly if the bus does not exist', async () => {
    const GONE = { code: 'ResourceNotFoundException', message: 'Event bus shop does not exist.' }
    const sent = await send({ answer: () => ({ kind: 'unavailable', error: GONE }), healthCheck: () => GONE })
    expect(sent.outcomes).toEqual(EVENTS.map(() => ({ kind: 'stopped', error: GONE })))
    expect(sent.clock.now() - START).toBeLessThan(10_000)
  })

  it('stops waiting when interrupted', async () => {
    const clock = new FakeClock()
    const sent = await send(ALWAYS_INTERNAL, { isInterrupted: () => clock.now() >= START + MINUTE }, clock)
    expect(kinds(sent)).toEqual(['sent', 'unsent', 'sent'])
    expect(clock.now() - START).toBeLessThan(MINUTE + 5_000)
    const immediately = await send(ALWAYS_INTERNAL, { isInterrupted: () => true })
    expect(immediately.clock.sleeps).toEqual([])
  })

  it('skips no event during an outage', async () => {
    const sent = await send({ answer: () => UNAVAILABLE, healthCheck: () => OUTAGE })
    expect(sent.outcomes).toEqual(EVENTS.map(() => ({ kind: 'stopped', error: OUTAGE })))
  })

  it('does not blame the failed entries when an outage starts in the middle of a call', async () => {
    const sent = await send({
      answer: each(({ eventId }) => (eventId === 'a' ? ACCEPTED : INTERNAL)),
      healthCheck: () => OUTAGE,
    })
    expect(kinds(sent)).toEqual(['sent', 'stopped', 'stopped'])
  })

  it.each([
    ['malformed', MALFORMED],
    ['refused', REFUSED],
  ])('fails only the entry that is %s, and does not retry it', async (_, result) => {
    const sent = await send({ answer: each(({ eventId }) => (eventId === 'c' ? result : ACCEPTED)) })
    expect(sent.outcomes).toEqual([
      { kind: 'sent' },
      { kind: 'sent' },
      { kind: 'failed', error: result.error },
    ])
    expect(sent.target.calls).toHaveLength(1)
  })

  const NOT_B: TargetScript = {
    answer: each(({ eventId }) => (eventId === 'b' ? { kind: 'denied', error: DENIED } : ACCEPTED)),
  }
  const CALL_WITHOUT_B: TargetScript = {
    answer: (events) =>
      events.some(({ eventId }) => eventId === 'b')
        ? { kind: 'denied', error: DENIED }
        : each(() => ACCEPTED)(events),
  }

  it.each([
    ['an entry', NOT_B],
    ['the call', CALL_WITHOUT_B],
  ])('stops at the denied event when %s is denied', async (_, script) => {
    const sent = await send(script)
    expect(kinds(sent)).toEqual(['sent', 'stopped', 'sent'])
    expect(sent.outcomes[1]).toEqual({ kind: 'stopped', error: DENIED, skipFlag: '--skip-denied' })
    expect(sent.clock.sleeps).toEqual([])
  })

  it.each([
    ['as an entry', NOT_B],
    ['with its whole call', CALL_WITHOUT_B],
  ])('with --skip-denied, skips an event that is denied %s', async (_, script) => {
    const sent = await send(script, { skipDenied: true })
    expect(sent.outcomes).toEqual([{ kind: 'sent' }, { kind: 'denied', error: DENIED }, { kind: 'sent' }])
  })

  it('ignores --skip-denied if everything is denied, or the target cannot deny single events', async () => {
    const all: TargetScript = { answer: () => ({ kind: 'denied', error: DENIED }), healthCheck: () => DENIED }
    expect(kinds(await send(all, { skipDenied: true }))).toEqual(['stopped', 'stopped', 'stopped'])
    const queue = await send({ ...CALL_WITHOUT_B, mayDenyOne: false }, { skipDenied: true })
    expect(queue.outcomes[1]).toEqual({ kind: 'stopped', error: DENIED })
  })

  it.each([
    ['call', (code: string) => ({ kind: 'refused', error: { code, message: 'No' } }) as const],
    ['entry', (code: string) => each(() => refused(code))(EVENTS)],
  ])('stops immediately, without blaming an event, if a KMS error refuses the %s', async (_, answer) => {
    for (const code of ['KmsAccessDenied', 'KmsDisabled', 'KMS.DisabledException', 'KmsInvalidState']) {
      const sent = await send({ answer: () => answer(code) }, { skipDenied: true })
      expect(sent.outcomes).toEqual(EVENTS.map(() => ({ kind: 'stopped', error: { code, message: 'No' } })))
      expect(sent.clock.sleeps).toEqual([])
    }
  })

  it.each([
    ['refused', CALL_REFUSED],
    ['too large', TOO_LARGE],
  ])('splits a call that is %s, and fails only the event that caused it', async (_, result) => {
    const sent = await send({
      answer: (events) =>
        events.some(({ eventId }) => eventId === 'b') ? result : each(() => ACCEPTED)(events),
    })
    expect(kinds(sent)).toEqual(['sent', 'failed', 'sent'])
    expect(sent.target.calls).toEqual([['a', 'b', 'c'], ['a'], ['b'], ['c']])
  })

  it('splits a call that keeps failing because of one entry', async () => {
    const sent = await send({
      answer: (events) =>
        events.some(({ eventId }) => eventId === 'b') ? UNAVAILABLE : each(() => ACCEPTED)(events),
    })
    expect(kinds(sent)).toEqual(['sent', 'stopped', 'sent'])
    expect(sent.target.accepted).toEqual(['a', 'c'])
  })

  it('still retries a healthy event after another one has used up all the time', async () => {
    const throttles = [THROTTLED, THROTTLED]
    const sent = await send(
      {
        answer: (events) =>
          events[0]?.eventId === 'a' ? UNAVAILABLE : each(() => throttles.pop() ?? ACCEPTED)(events),
      },
      { skipFailing: true },
    )
    expect(kinds(sent)).toEqual(['failed', 'sent', 'sent'])
    expect(sent.target.accepted).toEqual(['b', 'c'])
  })

  it('retries an event that is missing from the response', async () => {
    const sent = await send({ answer: () => ({ kind: 'answered', entries: [ACCEPTED, ACCEPTED] }) })
    // The first response has no entry for `c`, so `c` is sent again.
    expect(kinds(sent)).toEqual(['sent', 'sent', 'sent'])
    expect(sent.target.calls).toEqual([['a', 'b', 'c'], ['c']])
  })
})

it('skips no healthy event, whenever outages of two or more requests start, end or relapse', async () => {
  // Three minutes of retries take about fifty requests.
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 3 }), outages(70), async (count, responses) => {
      const flags = { skipFailing: true, skipDenied: true }
      const sent = await send(play(responses), flags, new FakeClock(), EVENTS.slice(0, count))

      expect(kinds(sent).filter((kind) => kind !== 'sent' && kind !== 'stopped')).toEqual([])
    }),
    { numRuns: 2_000 },
  )
})
