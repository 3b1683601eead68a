import { describe, expect, it } from 'vitest'
import { CALL_TIMEOUT, deliver } from '../support/delivery/deliver.js'
import { idOf, makeRow, makeRows } from '../support/delivery/rows.js'
import {
  ACCEPTED,
  answered,
  DENIED,
  each,
  MALFORMED,
  REFUSED,
  THROTTLED,
  UNAVAILABLE,
} from '../support/delivery/scripted-destination.js'
import { START } from '../support/fake-clock.js'

const accept = each(() => ACCEPTED)

describe('Sender, when the destination is healthy', () => {
  it('publishes the events in one call, without a health check', async () => {
    const { kinds, retried, outage, destination } = await deliver(makeRows('aab'), { answer: accept })
    expect(kinds).toEqual({ a1: 'published', a2: 'published', b1: 'published' })
    expect([retried, outage, destination.healthChecks]).toEqual([0, undefined, 0])
    expect(destination.calls.map((call) => call.map(idOf))).toEqual([['a1', 'a2', 'b1']])
  })

  it('makes no call when there is nothing to send', async () => {
    const { kinds, destination } = await deliver([], { answer: accept })
    expect([kinds, destination.calls]).toEqual([{}, []])
  })
})

describe('Sender, with an event that can never be delivered', () => {
  it('rejects an event that the destination calls malformed, and sends the rest of its aggregate', async () => {
    const { kinds, destination } = await deliver(makeRows('a'.repeat(12)), {
      answer: each((event) => (idOf(event) === 'a2' ? MALFORMED : ACCEPTED)),
    })
    expect(kinds).toMatchObject({ a1: 'published', a2: 'rejected', a11: 'published', a12: 'published' })
    expect(destination.healthChecks).toBe(0)
  })

  it('rejects an invalid row without sending it', async () => {
    const bad = makeRow({ id: 'bad', item: { obDetail: 'no JSON' } })
    const { outcomes, destination } = await deliver([bad, ...makeRows('a')], { answer: accept })
    expect(outcomes.get(bad)).toMatchObject({ kind: 'rejected', error: { code: 'InvalidRow' } })
    expect(destination.calls.map((call) => call.map(idOf))).toEqual([['a1']])
  })

  it('rejects an event whose source is not allowed, and sends the others', async () => {
    const bad = makeRow({ id: 'bad', item: { obSource: 'Shop' } })
    const { outcomes, destination } = await deliver(
      [bad, ...makeRows('a')],
      { answer: accept },
      { allowedSources: ['billing', 'shop'] },
    )
    expect(outcomes.get(bad)).toMatchObject({
      kind: 'rejected',
      error: { code: 'UnlistedSource', message: expect.stringContaining('`Shop`') },
    })
    expect(destination.calls.map((call) => call.map(idOf))).toEqual([['a1']])
  })

  it('rejects an invalid row even during an outage', async () => {
    const bad = makeRow({ id: 'bad', item: { obDetail: '[]' } })
    const { kinds } = await deliver([bad, ...makeRows('a')], {
      answer: () => UNAVAILABLE,
      healthCheck: () => DENIED,
    })
    expect(kinds).toEqual({ bad: 'rejected', a1: 'held' })
  })
})

describe('Sender, during an outage', () => {
  it.each([
    ['the whole call fails', () => UNAVAILABLE, DENIED.code],
    ['every entry is throttled', each(() => THROTTLED), 'ThrottlingException'],
  ])('retries until the budget ends and then holds the events if %s', async (_, answer, code) => {
    const { kinds, outage, destination, clock } = await deliver(makeRows('ab'), {
      answer,
      healthCheck: () => DENIED,
    })
    expect(kinds).toEqual({ a1: 'held', b1: 'held' })
    expect(outage).toMatchObject({ code })
    expect(destination.calls.length).toBeGreaterThan(4)
    // No try may end after the budget.
    expect(Math.max(...destination.endedAt)).toBeLessThanOrEqual(START + 20_000)
    expect(clock.sleeps.every((delay) => delay <= 5_000)).toBe(true)
  })

  it('publishes the events if the destination recovers within the budget', async () => {
    let calls = 0
    const { kinds, outage, retried } = await deliver(makeRows('ab'), {
      answer: (events) => {
        calls += 1
        return calls < 4 ? UNAVAILABLE : answered(events.map(() => ACCEPTED))
      },
    })
    expect([kinds, outage, retried]).toEqual([{ a1: 'published', b1: 'published' }, undefined, 6])
  })

  it('retries and holds only the throttled entry of a partly accepted call', async () => {
    const { kinds, outage, destination } = await deliver(makeRows('ab'), {
      answer: each((event) => (idOf(event) === 'a1' ? THROTTLED : ACCEPTED)),
    })
    expect([kinds, outage]).toEqual([{ a1: 'held', b1: 'published' }, THROTTLED.error])
    expect(destination.calls.slice(1).every((call) => call.map(idOf).join() === 'a1')).toBe(true)
  })

  it('holds all remaining events and starts no more lanes', async () => {
    // Twenty lanes of two calls, twelve of which run concurrently.
    const rows = makeRows('abcdefghijklmnopqrst'.repeat(20))
    const { kinds, outage, destination } = await deliver(rows, {
      answer: () => UNAVAILABLE,
      healthCheck: () => DENIED,
    })
    expect(new Set(Object.values(kinds))).toEqual(new Set(['held']))
    expect(Object.keys(kinds)).toHaveLength(400)
    expect(outage).toEqual(DENIED)
    const tried = new Set(destination.calls.flat().map(idOf))
    expect(tried.size).toBeLessThanOrEqual(120)
  })

  it('counts no attempt for a refused event if the rest of its call was throttled', async () => {
    const { kinds } = await deliver(makeRows('ab'), {
      answer: each((event) => (idOf(event) === 'a1' ? REFUSED : THROTTLED)),
    })
    expect(kinds).toEqual({ a1: 'held', b1: 'held' })
  })
})

describe('Sender, when time runs out', () => {
  it('sends nothing if a call could end after the deadline', async () => {
    const { kinds, outage, destination } = await deliver(
      makeRows('ab'),
      { answer: accept },
      { sendFor: CALL_TIMEOUT - 1 },
    )
    expect([kinds, outage, destination.calls]).toEqual([{ a1: 'held', b1: 'held' }, undefined, []])
  })

  it('holds the rest of a lane, and reports the sent events as published', async () => {
    const { kinds, outage, destination } = await deliver(
      makeRows('a'.repeat(25)),
      { answer: accept, lasts: 4_000 },
      { sendFor: 4_000 + CALL_TIMEOUT },
    )
    expect(Object.values(kinds).filter((kind) => kind === 'published')).toHaveLength(20)
    expect(kinds).toMatchObject({ a20: 'published', a21: 'held', a25: 'held' })
    expect([outage, destination.calls.length]).toEqual([undefined, 2])
  })

  it('starts no retry that could end after the deadline', async () => {
    const { destination, clock } = await deliver(
      makeRows('a'),
      { answer: () => UNAVAILABLE, lasts: 1_000 },
      { sendFor: 7_000 },
    )
    // The tries start at 0 s and 1.1 s. None may start after 2 s.
    expect(destination.calls).toHaveLength(2)
    expect(clock.sleeps).toEqual([75])
  })
})
