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

describe('published', () => {
  it('is what the destination accepted', async () => {
    const { kinds, retried, outage, destination } = await deliver(makeRows('aab'), { answer: accept })
    expect(kinds).toEqual({ a1: 'published', a2: 'published', b1: 'published' })
    expect([retried, outage, destination.healthChecks]).toEqual([0, undefined, 0])
    expect(destination.calls.map((call) => call.map(idOf))).toEqual([['a1', 'a2', 'b1']])
  })

  it('needs no call when there is nothing to send', async () => {
    const { kinds, destination } = await deliver([], { answer: accept })
    expect([kinds, destination.calls]).toEqual([{}, []])
  })
})

describe('rejected', () => {
  it('is what the destination calls malformed; its aggregate goes on', async () => {
    const { kinds, destination } = await deliver(makeRows('a'.repeat(12)), {
      answer: each((event) => (idOf(event) === 'a2' ? MALFORMED : ACCEPTED)),
    })
    expect(kinds).toMatchObject({ a1: 'published', a2: 'rejected', a11: 'published', a12: 'published' })
    expect(destination.healthChecks).toBe(0)
  })

  it('is what can never be sent: it is not sent', async () => {
    const bad = makeRow({ id: 'bad', item: { obDetail: 'no JSON' } })
    const { outcomes, destination } = await deliver([bad, ...makeRows('a')], { answer: accept })
    expect(outcomes.get(bad)).toMatchObject({ kind: 'rejected', error: { code: 'InvalidRow' } })
    expect(destination.calls.map((call) => call.map(idOf))).toEqual([['a1']])
  })

  it('holds during an outage, too: the event itself says so', async () => {
    const bad = makeRow({ id: 'bad', item: { obDetail: '[]' } })
    const { kinds } = await deliver([bad, ...makeRows('a')], {
      answer: () => UNAVAILABLE,
      healthCheck: () => DENIED,
    })
    expect(kinds).toEqual({ bad: 'rejected', a1: 'held' })
  })
})

describe('held by an outage', () => {
  it.each([
    ['the whole call is unavailable', () => UNAVAILABLE, DENIED.code],
    ['every entry is throttled', each(() => THROTTLED), 'ThrottlingException'],
  ])('when %s until the budget ends', async (_, answer, code) => {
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

  it('is over when the destination recovers within the budget', async () => {
    let calls = 0
    const { kinds, outage, retried } = await deliver(makeRows('ab'), {
      answer: (events) => {
        calls += 1
        return calls < 4 ? UNAVAILABLE : answered(events.map(() => ACCEPTED))
      },
    })
    expect([kinds, outage, retried]).toEqual([{ a1: 'published', b1: 'published' }, undefined, 6])
  })

  it('covers one throttled entry beside accepted ones; what was accepted stays so', async () => {
    const { kinds, outage, destination } = await deliver(makeRows('ab'), {
      answer: each((event) => (idOf(event) === 'a1' ? THROTTLED : ACCEPTED)),
    })
    expect([kinds, outage]).toEqual([{ a1: 'held', b1: 'published' }, THROTTLED.error])
    expect(destination.calls.slice(1).every((call) => call.map(idOf).join() === 'a1')).toBe(true)
  })

  it('stops the other lanes and what is left of its own', async () => {
    // Twenty lanes of two calls, twelve of which run at once.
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

  it('takes no attempt of a refused neighbour: nothing passed, and the destination was down', async () => {
    const { kinds } = await deliver(makeRows('ab'), {
      answer: each((event) => (idOf(event) === 'a1' ? REFUSED : THROTTLED)),
    })
    expect(kinds).toEqual({ a1: 'held', b1: 'held' })
  })
})

describe('out of time', () => {
  it('nothing is sent when a call could end too late', async () => {
    const { kinds, outage, destination } = await deliver(
      makeRows('ab'),
      { answer: accept },
      { sendFor: CALL_TIMEOUT - 1 },
    )
    expect([kinds, outage, destination.calls]).toEqual([{ a1: 'held', b1: 'held' }, undefined, []])
  })

  it('what is left of a lane is held and what was sent stays so', async () => {
    const { kinds, outage, destination } = await deliver(
      makeRows('a'.repeat(25)),
      { answer: accept, lasts: 4_000 },
      { sendFor: 4_000 + CALL_TIMEOUT },
    )
    expect(Object.values(kinds).filter((kind) => kind === 'published')).toHaveLength(20)
    expect(kinds).toMatchObject({ a20: 'published', a21: 'held', a25: 'held' })
    expect([outage, destination.calls.length]).toEqual([undefined, 2])
  })

  it('no try begins that could end too late', async () => {
    const { destination, clock } = await deliver(
      makeRows('a'),
      { answer: () => UNAVAILABLE, lasts: 1_000 },
      { sendFor: 7_000 },
    )
    // Tries at 0, 1.1, and none after 2 s.
    expect(destination.calls).toHaveLength(2)
    expect(clock.sleeps).toEqual([75])
  })
})
