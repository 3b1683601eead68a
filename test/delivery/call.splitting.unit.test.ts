import { describe, expect, it } from 'vitest'
import { Sender } from '../../lib/delivery/sender.js'
import { CALL_TIMEOUT, deliver } from '../support/delivery/deliver.js'
import { idOf, makeRows } from '../support/delivery/rows.js'
import {
  ACCEPTED,
  answered,
  CALL_REFUSED,
  DENIED,
  ScriptedDestination,
  TOO_LARGE,
  UNAVAILABLE,
} from '../support/delivery/scripted-destination.js'
import { FakeClock, START } from '../support/fake-clock.js'

describe('sendCall, when the whole call is refused', () => {
  it('halves the call until the bad event is alone, and publishes the others', async () => {
    const { kinds, outage, destination } = await deliver(makeRows('abcdefghij'), {
      answer: (events) =>
        events.some((event) => idOf(event) === 'd1') ? CALL_REFUSED : answered(events.map(() => ACCEPTED)),
    })
    const { d1, ...others } = kinds
    expect(d1).toBe('attempt-failed')
    expect(Object.values(others)).toEqual(Array.from({ length: 9 }, () => 'published'))
    expect(outage).toBeUndefined()
    expect(destination.calls.map((call) => call.map(idOf).join(''))).toEqual([
      'a1b1c1d1e1f1g1h1i1j1',
      'a1b1c1d1e1',
      'f1g1h1i1j1',
      'a1b1c1',
      'd1e1',
      'd1',
      'e1',
    ])
  })

  it('holds all events if the health check fails too', async () => {
    const { kinds, outage, destination, clock } = await deliver(makeRows('abc'), {
      answer: () => CALL_REFUSED,
      healthCheck: () => DENIED,
    })
    expect([kinds, outage]).toEqual([{ a1: 'held', b1: 'held', c1: 'held' }, DENIED])
    // It retries for as long as there is time, which slows down Lambda's own retries of the batch.
    expect(destination.calls.length).toBeGreaterThan(1)
    expect(destination.healthChecks).toBe(destination.calls.length)
    expect(clock.now() - START).toBeGreaterThan(10_000)
  })

  it('sends the call again when the outage ends', async () => {
    let isOut = true
    const { kinds, outage, destination } = await deliver(makeRows('aab'), {
      answer: (events) => (isOut ? CALL_REFUSED : answered(events.map(() => ACCEPTED))),
      healthCheck: () => {
        if (!isOut) return undefined
        isOut = false
        return DENIED
      },
    })
    expect([kinds, outage]).toEqual([{ a1: 'published', a2: 'published', b1: 'published' }, undefined])
    expect(destination.calls).toHaveLength(2)
  })

  it('blames a single event only if the health check passes', async () => {
    const passed = await deliver(makeRows('a'), { answer: () => CALL_REFUSED })
    expect([passed.kinds, passed.destination.healthChecks]).toEqual([{ a1: 'attempt-failed' }, 2])
    const failed = await deliver(makeRows('a'), { answer: () => CALL_REFUSED, healthCheck: () => DENIED })
    expect([failed.kinds, failed.outage]).toEqual([{ a1: 'held' }, DENIED])
  })

  it('holds all events if the health check starts to fail during the splitting', async () => {
    let healthChecks = 0
    const { kinds, outage } = await deliver(makeRows('abcd'), {
      answer: (events) =>
        events.some((event) => idOf(event) !== 'a1') ? CALL_REFUSED : answered([ACCEPTED]),
      healthCheck: () => {
        healthChecks += 1
        return healthChecks > 2 ? DENIED : undefined
      },
    })
    // The calls are abcd, ab and cd. The health check after cd fails.
    expect(kinds).toEqual({ a1: 'held', b1: 'held', c1: 'held', d1: 'held' })
    expect(outage).toEqual(DENIED)
  })

  it('lets no later event of the aggregate overtake the bad one', async () => {
    const { kinds, destination } = await deliver(makeRows('aaab'), {
      answer: (events) =>
        events.some((event) => idOf(event) === 'a1') ? CALL_REFUSED : answered(events.map(() => ACCEPTED)),
    })
    expect(kinds).toMatchObject({ a1: 'attempt-failed', a3: 'queued-behind', b1: 'published' })
    expect(destination.accepted.map(idOf)).toEqual(['b1'])
    expect(kinds['a2']).toBe('queued-behind')
  })

  it('also holds the later events of an aggregate if the failure turns out to be an outage', async () => {
    let healthChecks = 0
    const { kinds } = await deliver(makeRows('aa'), {
      answer: () => CALL_REFUSED,
      healthCheck: () => {
        healthChecks += 1
        return healthChecks > 1 ? DENIED : undefined
      },
    })
    expect(kinds).toEqual({ a1: 'held', a2: 'held' })
  })

  it('starts no call or health check that could end after the deadline', async () => {
    const { kinds, outage, destination } = await deliver(
      makeRows('abcdefgh'),
      { answer: () => CALL_REFUSED, lasts: 2_000 },
      { sendFor: 14_000 },
    )
    // The call and a health check end at 4 s, and the first half and its health check at 8 s. Another pair could last until 18 s.
    expect([destination.calls.length, destination.healthChecks]).toEqual([2, 2])
    expect(new Set(Object.values(kinds))).toEqual(new Set(['held']))
    expect([Object.keys(kinds).length, outage]).toEqual([8, undefined])
  })

  it('publishes the other events if a Deny in the bus policy fails every call with one source', async () => {
    const { kinds, outage } = await deliver(makeRows('abbcd'), {
      answer: (events) =>
        events.some((event) => /b1|d1/.test(idOf(event)))
          ? { kind: 'denied', error: DENIED }
          : answered(events.map(() => ACCEPTED)),
    })
    expect(kinds).toEqual({
      a1: 'published',
      b1: 'denied',
      b2: 'queued-behind',
      c1: 'published',
      d1: 'denied',
    })
    expect(outage).toBeUndefined()
  })
})

describe('sendCall, when a call times out and there is no time to send all its parts', () => {
  it('postpones only the part that failed between two health checks', async () => {
    const { kinds, requests } = await deliver(
      makeRows('abcd'),
      { answer: () => UNAVAILABLE, lasts: CALL_TIMEOUT },
      { retryFor: 0, sendFor: 4 * CALL_TIMEOUT },
    )
    expect(requests).toEqual(['a1 b1 c1 d1', 'healthCheck', 'a1 b1', 'healthCheck'])
    expect(kinds).toEqual({ a1: 'postponed', b1: 'postponed', c1: 'held', d1: 'held' })
  })
})

describe('sendCall, when the call is too large', () => {
  const big = { obDetail: JSON.stringify({ metadata: { eventId: 'x' }, data: 'x'.repeat(100_000) }) }
  const limitedTo = (limit: number) => {
    const sizes: number[] = []
    return {
      sizes,
      answer: (events: readonly { detail: string }[]) => {
        const bytes = events.reduce((sum, { detail }) => sum + detail.length, 0)
        sizes.push(bytes)
        return bytes >= limit ? TOO_LARGE : answered(events.map(() => ACCEPTED))
      },
    }
  }

  it('halves the call, and later calls stay below the size that failed', async () => {
    const script = limitedTo(262_144)
    const clock = new FakeClock()
    const destination = new ScriptedDestination(clock, script)
    const sender = new Sender({
      destination,
      clock,
      random: () => 0.5,
      strictOrder: false,
      callTimeout: 1,
    })
    const times = { retryUntil: clock.now() + 20_000, sendUntil: clock.now() + 50_000 }
    const refused = (): number => script.sizes.filter((bytes) => bytes >= 262_144).length

    const first = await sender.deliver(makeRows('abcdefghi', big), times)
    expect([...first.outcomes.values()].map(({ kind }) => kind)).toEqual(Array(9).fill('published'))
    expect(refused()).toBeGreaterThan(0)
    const learned = refused()
    const second = await sender.deliver(makeRows('abcdefghijklmnopqrstuvwxyz', big), times)
    expect([...second.outcomes.values()].map(({ kind }) => kind)).toEqual(Array(26).fill('published'))
    expect(refused()).toBe(learned)
    expect([first.outage, second.outage]).toEqual([undefined, undefined])
  })

  it('counts an attempt for an event that is too large by itself, if the health check passes', async () => {
    const { kinds, destination } = await deliver(makeRows('a', big), limitedTo(50_000))
    expect([kinds, destination.healthChecks]).toEqual([{ a1: 'attempt-failed' }, 2])
  })
})
