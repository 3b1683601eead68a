import { describe, expect, it } from 'vitest'
import type { SendResult } from '../../lib/destination/event-destination.js'
import { idOf, makeRows } from '../support/make-row.js'
import {
  ACCEPTED,
  answered,
  BUSY,
  CALL_REFUSED,
  DENIED,
  each,
  INTERNAL,
  type Script,
  UNAVAILABLE,
  untilProbe,
} from '../support/scripted-destination.js'
import { deliver } from './deliver.js'

/** The first call gets `first`. Then an outage begins, and it ends just before the probe. */
function outageAfter(first: SendResult, outage: SendResult): Script {
  let calls = 0
  return untilProbe(() => {
    calls += 1
    return calls === 1 ? first : outage
  })
}

describe('an outage that begins after a neighbour was accepted', () => {
  const first = answered([INTERNAL, ACCEPTED])

  it('does not send the remaining event to the sweeper', async () => {
    const { kinds } = await deliver(makeRows('aab'), outageAfter(first, UNAVAILABLE), { strictOrder: true })
    expect(kinds).toEqual({ a1: 'published', a2: 'published', b1: 'published' })
  })
})

describe('an outage that begins after an aggregate was throttled', () => {
  const first = answered([BUSY])

  it('counts no failed attempt', async () => {
    const { kinds } = await deliver(makeRows('a'), outageAfter(first, CALL_REFUSED))
    expect(kinds).toEqual({ a1: 'published' })
  })

  it('does not send the event to the sweeper', async () => {
    const { kinds } = await deliver(makeRows('a'), outageAfter(first, UNAVAILABLE))
    expect(kinds).toEqual({ a1: 'published' })
  })
})

describe('the second try', () => {
  it('does not hold two bad events that the first try had told apart', async () => {
    const { kinds } = await deliver(
      makeRows('ab'),
      {
        lasts: 300,
        answer: (events) =>
          events.map(idOf).includes('a1') ? { kind: 'denied', error: DENIED } : UNAVAILABLE,
      },
      // A relay with the shortest timeout, 29 seconds.
      { sendFor: 21_000 },
    )
    expect(kinds['b1']).toBe('isolated')
  })

  it('does not overtake a held event of the same aggregate', async () => {
    const script = untilProbe(
      each((event) => (idOf(event) === 'a1' ? BUSY : INTERNAL)),
      each((event) => (idOf(event) === 'a1' ? BUSY : ACCEPTED)),
    )
    const { destination } = await deliver(makeRows('aa'), script, { retryFor: 0 })
    expect(destination.accepted.map(idOf)).toEqual([])
  })
})
