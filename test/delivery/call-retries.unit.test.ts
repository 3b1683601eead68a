import { describe, expect, it } from 'vitest'
import { CALL_TIMEOUT, deliver } from '../support/delivery/deliver.js'
import { idOf, makeRows } from '../support/delivery/rows.js'
import {
  ACCEPTED,
  answered,
  BUSY,
  each,
  INTERNAL,
  UNKNOWN,
} from '../support/delivery/scripted-destination.js'
import { START } from '../support/fake-clock.js'

describe.each([
  ['an internal error', INTERNAL, 'postponed'],
  ['a throttled aggregate', BUSY, 'postponed'],
  ['an unknown error', UNKNOWN, 'attempt-failed'],
])('sendCall, when an entry fails with %s', (_, failure, kind) => {
  const failsA1 = (times = Number.POSITIVE_INFINITY) =>
    each((event, tries) => (idOf(event) === 'a1' && tries < times ? failure : ACCEPTED))
  const strictOrder = true

  it.each([1, 4, 6])('keeps the order through %i failures', async (times) => {
    const { destination, retried } = await deliver(
      makeRows('aab'),
      { answer: failsA1(times) },
      { strictOrder },
    )
    expect(destination.accepted.map(idOf)).toEqual(['b1', 'a1', 'a2'])
    expect([retried, destination.healthChecks]).toEqual([times, 0])
  })

  it('keeps the order late in an invocation, when an outage would no longer be retried', async () => {
    const { destination } = await deliver(
      makeRows('aab'),
      { answer: failsA1(4) },
      { strictOrder, retryFor: 0 },
    )
    expect(destination.accepted.map(idOf)).toEqual(['b1', 'a1', 'a2'])
  })

  it('keeps the order if the only failed response was slow', async () => {
    const script = { answer: failsA1(1), lasts: 4_000 }
    const { destination } = await deliver(makeRows('aab'), script, { strictOrder })
    expect(destination.accepted.map(idOf)).toEqual(['b1', 'a1', 'a2'])
  })

  it('leaves the event to the sweeper after a few seconds, so that it does not block the shard', async () => {
    const { kinds, outage, clock } = await deliver(makeRows('aabb'), { answer: failsA1() }, { strictOrder })
    expect(kinds).toEqual({ a1: kind, a2: 'queued-behind', b1: 'published', b2: 'published' })
    expect(outage).toBeUndefined()
    expect(clock.sleeps).toEqual([75, 150, 300, 600, 1_200, 2_400])
  })

  it('retries only briefly in the sweeper, unless it must outlast a rate limit', async () => {
    const { kinds, clock } = await deliver(makeRows('ab'), { answer: failsA1() }, { followers: 'overtake' })
    expect(kinds).toEqual({ a1: kind, b1: 'published' })
    expect(clock.sleeps).toEqual(failure === BUSY ? [75, 150, 300, 600] : [75, 150])
  })

  it('holds the event without reporting an outage if the invocation ends during the retries', async () => {
    const options = { strictOrder, sendFor: CALL_TIMEOUT + 1_000 }
    const { kinds, outage, clock } = await deliver(makeRows('aabb'), { answer: failsA1() }, options)
    expect(kinds).toEqual({ a1: 'held', a2: 'held', b1: 'published', b2: 'published' })
    expect([outage, clock.sleeps]).toEqual([undefined, [75, 150, 300]])
  })

  it('retries for the whole budget and holds the event while the health check fails too', async () => {
    const script = { answer: each(() => failure), healthCheck: () => failure.error }
    const { kinds, outage, clock } = await deliver(makeRows('ab'), script)
    expect([kinds, outage]).toEqual([{ a1: 'held', b1: 'held' }, failure.error])
    expect(clock.now() - START).toBeGreaterThan(10_000)
  })
})

it('sendCall retries an entry that is missing from the response', async () => {
  const { kinds, requests } = await deliver(makeRows('ab'), { answer: () => answered([ACCEPTED]) })
  expect([kinds, requests]).toEqual([{ a1: 'published', b1: 'published' }, ['a1 b1', 'b1']])
})
