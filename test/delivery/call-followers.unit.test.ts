import { describe, expect, it } from 'vitest'
import { deliver } from '../support/delivery/deliver.js'
import { idOf, makeRows } from '../support/delivery/rows.js'
import {
  ACCEPTED,
  answered,
  CALL_REFUSED,
  DENIED,
  each,
  INTERNAL,
  MALFORMED,
  REFUSED,
  type Script,
  THROTTLED,
} from '../support/delivery/scripted-destination.js'

describe('the later events of an aggregate', () => {
  it.each([
    ['is refused', REFUSED],
    ['fails inside the destination', INTERNAL],
  ])('go along with one that %s; other aggregates do not', async (_, failure) => {
    const { kinds, destination } = await deliver(makeRows(`${'a'.repeat(12)}${'b'.repeat(12)}`), {
      answer: each((event) => (idOf(event) === 'a2' ? failure : ACCEPTED)),
    })
    expect(kinds).toMatchObject({
      a1: 'published',
      a10: 'published',
      a11: 'queued-behind',
      a12: 'queued-behind',
    })
    expect(kinds).toMatchObject({ b11: 'published', b12: 'published' })
    expect(destination.calls.flat().map(idOf)).not.toContain('a11')
  })

  it('go along with the first one in strict order: nothing passes it', async () => {
    const { kinds, destination } = await deliver(
      makeRows('aaabb'),
      { answer: each((event) => (idOf(event) === 'a1' ? REFUSED : ACCEPTED)) },
      { strictOrder: true },
    )
    expect(kinds).toEqual({
      a1: 'attempt-failed',
      a2: 'queued-behind',
      a3: 'queued-behind',
      b1: 'published',
      b2: 'published',
    })
    expect(destination.accepted.map(idOf)).toEqual(['b1', 'b2'])
  })

  it('do not wait for one that is rejected', async () => {
    const { kinds } = await deliver(
      makeRows('aaa'),
      { answer: each((event) => (idOf(event) === 'a1' ? MALFORMED : ACCEPTED)) },
      { strictOrder: true },
    )
    expect(kinds).toEqual({ a1: 'rejected', a2: 'published', a3: 'published' })
  })

  it('are held behind one that is held, even if another one of the call left', async () => {
    // Held rows come again, and find in the look-up what has left before them; the other way round they would be passed.
    const { kinds } = await deliver(makeRows(`${'a'.repeat(12)}b`), {
      answer: each((event) => {
        if (idOf(event) === 'a1') return THROTTLED
        return idOf(event) === 'a2' ? REFUSED : ACCEPTED
      }),
    })
    expect(kinds).toMatchObject({
      a1: 'held',
      a2: 'attempt-failed',
      a3: 'published',
      a11: 'held',
      a12: 'held',
    })
  })
})

/** `a1` is always refused, and `a2` fails at its first try. */
function refusesA1(failure: typeof INTERNAL | typeof THROTTLED): Script['answer'] {
  return each((event, tries) => {
    if (idOf(event) === 'a1') return REFUSED
    return idOf(event) === 'a2' && tries === 0 ? failure : ACCEPTED
  })
}

describe('an entry that fails for a moment in the call in which an earlier one of its aggregate is refused', () => {
  it.each([
    ['an internal failure', INTERNAL],
    ['a throttle', THROTTLED],
  ])('waits with it after %s, because a retry would overtake it', async (_, failure) => {
    const { kinds, destination } = await deliver(makeRows('aab'), { answer: refusesA1(failure) })
    expect(kinds).toEqual({ a1: 'attempt-failed', a2: 'queued-behind', b1: 'published' })
    expect(destination.accepted.map(idOf)).toEqual(['b1'])
  })

  it('is sent again if the caller keeps no order', async () => {
    const answer = refusesA1(INTERNAL)
    const { kinds } = await deliver(makeRows('aab'), { answer }, { followers: 'overtake' })
    expect(kinds).toEqual({ a1: 'attempt-failed', a2: 'published', b1: 'published' })
  })

  it('is sent again when it is the earlier one', async () => {
    const { kinds } = await deliver(makeRows('aab'), {
      answer: each((event, tries) => {
        if (idOf(event) === 'a2') return REFUSED
        return tries === 0 ? INTERNAL : ACCEPTED
      }),
    })
    expect(kinds).toEqual({ a1: 'published', a2: 'attempt-failed', b1: 'published' })
  })
})

describe('where followers are sent', () => {
  it.each([REFUSED, INTERNAL, { kind: 'denied', error: DENIED } as const])(
    'an event that fails ($kind) stops nobody',
    async (failure) => {
      const { kinds } = await deliver(
        makeRows(`${'a'.repeat(12)}b`),
        { answer: each((event) => (idOf(event) === 'a1' ? failure : ACCEPTED)) },
        { followers: 'overtake' },
      )
      const { a1, ...others } = kinds
      expect(a1).not.toBe('published')
      expect(new Set(Object.values(others))).toEqual(new Set(['published']))
    },
  )

  it('a call that is refused as a whole for one entry delays the others for its halving only', async () => {
    const { kinds, destination } = await deliver(
      makeRows('aaaa'),
      {
        answer: (events) =>
          events.some((event) => idOf(event) === 'a1') ? CALL_REFUSED : answered(events.map(() => ACCEPTED)),
      },
      { followers: 'overtake' },
    )
    expect(kinds).toEqual({ a1: 'attempt-failed', a2: 'published', a3: 'published', a4: 'published' })
    expect(destination.accepted.map(idOf).toSorted()).toEqual(['a2', 'a3', 'a4'])
  })

  it('what is held still holds those behind it: an outage is no failure of its own', async () => {
    const { kinds } = await deliver(
      makeRows(`${'a'.repeat(12)}b`),
      { answer: each((event) => (idOf(event) === 'a1' ? THROTTLED : ACCEPTED)) },
      { followers: 'overtake', retryFor: 0 },
    )
    expect(kinds).toMatchObject({ a1: 'held', a10: 'published', a11: 'held', a12: 'held', b1: 'published' })
  })
})
