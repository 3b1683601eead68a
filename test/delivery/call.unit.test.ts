import { describe, expect, it } from 'vitest'
import { CALL_TIMEOUT, deliver } from '../support/delivery/deliver.js'
import { idOf, makeRows } from '../support/delivery/rows.js'
import {
  ACCEPTED,
  DENIED,
  each,
  REFUSED,
  THROTTLED,
  UNAVAILABLE,
  untilHealthCheck,
} from '../support/delivery/scripted-destination.js'
import { FakeClock } from '../support/fake-clock.js'

const ENTRY_DENIED = { kind: 'denied', error: DENIED } as const

describe.each([
  ['refused', REFUSED, 'attempt-failed'],
  ['denied', ENTRY_DENIED, 'denied'],
])('sendCall, when an entry is %s', (_, failure, kind) => {
  const onlyA = each((event) => (idOf(event) === 'a1' ? failure : ACCEPTED))

  it('blames the event if the same response accepts another one', async () => {
    const { outcomes, requests } = await deliver(makeRows('ab'), { answer: onlyA })
    expect([...outcomes.values()]).toEqual([{ kind, error: failure.error }, { kind: 'published' }])
    expect(requests).toEqual(['a1 b1'])
  })

  it('blames the event if it fails between two health checks that pass', async () => {
    const { kinds, outage, requests } = await deliver(makeRows('ab'), { answer: each(() => failure) })
    expect([kinds, outage]).toEqual([{ a1: kind, b1: kind }, undefined])
    expect(requests).toEqual(['a1 b1', 'healthCheck', 'a1 b1', 'healthCheck'])
  })

  it('blames the event once a throttled event in the same call is accepted', async () => {
    const { kinds, requests } = await deliver(makeRows('ab'), {
      answer: each((event, tries) => (idOf(event) === 'a1' ? failure : tries === 0 ? THROTTLED : ACCEPTED)),
    })
    expect(kinds).toEqual({ a1: kind, b1: 'published' })
    expect(requests).toEqual(['a1 b1', 'a1 b1'])
  })

  it('publishes the event if an outage ended just before the health check', async () => {
    const { kinds, retried, requests } = await deliver(makeRows('a'), untilHealthCheck(onlyA))
    expect([kinds, retried]).toEqual([{ a1: 'published' }, 1])
    expect(requests).toEqual(['a1', 'healthCheck', 'a1'])
  })

  it('holds the event if the health check fails', async () => {
    const { kinds, outage } = await deliver(makeRows('a'), { answer: onlyA, healthCheck: () => DENIED })
    expect([kinds, outage]).toEqual([{ a1: 'held' }, DENIED])
  })

  it('holds the event if an outage starts again after the first health check', async () => {
    const healthChecks = [undefined, DENIED]
    const script = { answer: onlyA, healthCheck: () => healthChecks.shift() }
    const { kinds, outage } = await deliver(makeRows('a'), script, { retryFor: 0 })
    expect([kinds, outage]).toEqual([{ a1: 'held' }, DENIED])
  })

  it.each([
    [1, ['a1']],
    [2, ['a1', 'healthCheck']],
    [3, ['a1', 'healthCheck', 'a1']],
  ])(
    'holds the event without reporting an outage if there is time for only %i requests',
    async (count, expected) => {
      const { kinds, outage, requests } = await deliver(
        makeRows('a'),
        { answer: onlyA, lasts: CALL_TIMEOUT },
        { sendFor: count * CALL_TIMEOUT },
      )
      expect([kinds, outage, requests]).toEqual([{ a1: 'held' }, undefined, expected])
    },
  )
})

describe('sendCall, when a call with one event times out', () => {
  const silent = { answer: () => UNAVAILABLE, lasts: CALL_TIMEOUT }

  it('postpones the event after it fails between two health checks that pass', async () => {
    const { kinds, requests } = await deliver(makeRows('a'), silent, { retryFor: 0 })
    expect([kinds, requests]).toEqual([{ a1: 'postponed' }, ['a1', 'healthCheck', 'a1', 'healthCheck']])
  })

  it('keeps the order if the outage ended just before the health check', async () => {
    const script = { ...silent, ...untilHealthCheck(silent.answer) }
    const { destination } = await deliver(makeRows('aa'), script, { strictOrder: true })
    expect(destination.accepted.map(idOf)).toEqual(['a1', 'a2'])
  })

  it('postpones the event even with the shortest timeout that a relay can have', async () => {
    const clock = new FakeClock()
    const answer = () => {
      clock.advance(CALL_TIMEOUT)
      return UNAVAILABLE
    }
    const { kinds } = await deliver(makeRows('a'), { answer }, { clock, sendFor: 21_000 })
    expect(kinds).toEqual({ a1: 'postponed' })
  })

  it('reports an outage if there is no time for a health check', async () => {
    const { kinds, outage } = await deliver(makeRows('a'), silent, { sendFor: CALL_TIMEOUT })
    expect([kinds, outage?.code]).toEqual([{ a1: 'held' }, 'InternalException'])
  })
})

it('sendCall never blames an event for a throttled call, even if a health check would pass', async () => {
  const { kinds, outage } = await deliver(makeRows('a'), {
    answer: () => ({ kind: 'throttled', error: THROTTLED.error }),
  })
  expect([kinds, outage]).toEqual([{ a1: 'held' }, THROTTLED.error])
})
