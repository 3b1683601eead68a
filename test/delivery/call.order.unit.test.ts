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

describe('sendCall, when order is kept', () => {
  it.each([
    ['is refused', REFUSED],
    ['has an internal error', INTERNAL],
  ])('queues later events behind one that %s, and still sends other aggregates', async (_, failure) => {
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

  it('lets no event overtake a failed one in strict order', async () => {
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

  it('does not make later events wait for a rejected one', async () => {
    const { kinds } = await deliver(
      makeRows('aaa'),
      { answer: each((event) => (idOf(event) === 'a1' ? MALFORMED : ACCEPTED)) },
      { strictOrder: true },
    )
    expect(kinds).toEqual({ a1: 'rejected', a2: 'published', a3: 'published' })
  })

  it('holds later events if one earlier event is held and another goes to the sweeper', async () => {
    // If the later events went to the sweeper, the retry of the held event would overtake them.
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

describe('sendCall, when one event is refused and another of its aggregate fails temporarily', () => {
  it.each([
    ['an internal failure', INTERNAL],
    ['throttling', THROTTLED],
  ])(
    'queues the later event after %s, because a retry would overtake the refused one',
    async (_, failure) => {
      const { kinds, destination } = await deliver(makeRows('aab'), { answer: refusesA1(failure) })
      expect(kinds).toEqual({ a1: 'attempt-failed', a2: 'queued-behind', b1: 'published' })
      expect(destination.accepted.map(idOf)).toEqual(['b1'])
    },
  )

  it('retries the later event if order is not kept', async () => {
    const answer = refusesA1(INTERNAL)
    const { kinds } = await deliver(makeRows('aab'), { answer }, { followers: 'overtake' })
    expect(kinds).toEqual({ a1: 'attempt-failed', a2: 'published', b1: 'published' })
  })

  it('retries the event that failed temporarily if it comes first', async () => {
    const { kinds } = await deliver(makeRows('aab'), {
      answer: each((event, tries) => {
        if (idOf(event) === 'a2') return REFUSED
        return tries === 0 ? INTERNAL : ACCEPTED
      }),
    })
    expect(kinds).toEqual({ a1: 'published', a2: 'attempt-failed', b1: 'published' })
  })
})

describe('sendCall, when later events may overtake', () => {
  it.each([REFUSED, INTERNAL, { kind: 'denied', error: DENIED } as const])(
    'sends the later events after a failure of kind $kind',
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

  it('sends the later events after splitting a call that one event makes fail', async () => {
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

  it('still holds the events behind a held one', async () => {
    const { kinds } = await deliver(
      makeRows(`${'a'.repeat(12)}b`),
      { answer: each((event) => (idOf(event) === 'a1' ? THROTTLED : ACCEPTED)) },
      { followers: 'overtake', retryFor: 0 },
    )
    expect(kinds).toMatchObject({ a1: 'held', a10: 'published', a11: 'held', a12: 'held', b1: 'published' })
  })
})
