import { describe, expect, it } from 'vitest'
import type { CommittedEvent, Observations, ObservedArrival, ObservedInvocation } from './checks.js'
import { checkOutbox, duplicateBounds } from './checks.js'

interface InvocationOptions {
  readonly begin?: number
  readonly end?: number
  readonly killed?: boolean
  readonly accepted: Readonly<Record<string, number>>
  readonly unanswered?: Readonly<Record<string, number>>
  readonly markTried?: readonly string[]
  readonly marked?: readonly string[]
}

/** By default, the invocation overlaps no other and marks nothing. */
function makeInvocation(options: InvocationOptions): ObservedInvocation {
  const { begin = 1, end = begin + 1, killed = false } = options
  const { accepted, unanswered = {}, markTried = options.marked ?? [], marked = [] } = options
  return {
    begin,
    end,
    killed,
    accepted: new Map(Object.entries(accepted)),
    unanswered: new Map(Object.entries(unanswered)),
    markTried: new Set(markTried),
    marked: new Set(marked),
  }
}

const event = (sequence: string, detail = `{"of":"${sequence}"}`): CommittedEvent => ({
  aggregate: 'OUTBOX#Account#1',
  sequence,
  detail,
})
const arrival = (eventId: string, detail: string, at = 0): ObservedArrival => ({
  eventId,
  at,
  body: `{"version":"0","detail":${detail}}`,
})
const A = event('1.0')
const B = event('1.1')

/** Two events of an account, which arrived in order. */
const HEALTHY_RUN: Observations = {
  committed: new Map([
    ['a', A],
    ['b', B],
  ]),
  arrivals: [arrival('a', A.detail), arrival('b', B.detail)],
  notices: new Map(),
  inDeadLetterQueue: new Set(),
  invocations: [],
  kills: 1,
  answers: new Map(),
  repeats: 0,
}

const check = (changed: Partial<Observations> = {}): ReturnType<typeof checkOutbox> =>
  checkOutbox({ ...HEALTHY_RUN, ...changed }, { events: 2, kills: 1, seed: 7 })

describe('checkOutbox', () => {
  it('reports no problems when every event arrived once', () => {
    expect(check()).toEqual({
      result: {
        committed: 2,
        delivered: 2,
        lost: 0,
        phantom: 0,
        duplicates: 0,
        duplicateBound: 0,
        reordered: 0,
        deadLettered: 0,
        redriven: 0,
        kills: 1,
        seed: 7,
        altered: 0,
        repeats: 0,
        notOnce: 0,
      },
      problems: [],
    })
  })

  it.each([
    [
      'one effect and the same response twice',
      [
        ['a', 'b'],
        ['b', 'a'],
      ],
      0,
    ],
    ['a second effect', [['a'], ['a']], 1],
    ['different responses', [['a', 'b'], ['c']], 1],
  ])('checks idempotency for a request with %s', (_, responses, notOnce) => {
    const detail = '{"correlationId":"request-1"}'
    const committed = new Map(['a', 'b'].map((eventId) => [eventId, event('1.0', detail)]))
    const arrivals = [arrival('a', detail), arrival('b', detail)]
    expect(check({ committed, arrivals, answers: new Map([['request-1', responses]]) })).toMatchObject({
      result: { notOnce },
      problems: Array(notOnce).fill('1 request had a second effect or a different response: request-1'),
    })
  })

  it('counts an event as lost if it neither arrived nor is in the dead-letter queue', () => {
    const arrivals = HEALTHY_RUN.arrivals.slice(0, 1)
    expect(check({ arrivals })).toMatchObject({
      result: { lost: 1, delivered: 1 },
      problems: ['1 event lost: b'],
    })
    // The event had a notice, but that is no longer in the queue.
    const notices = new Map([['b', 0]])
    expect(check({ arrivals, notices }).result).toMatchObject({ lost: 1, deadLettered: 1, redriven: 0 })
    const inDeadLetterQueue = new Set(['b'])
    expect(check({ arrivals, notices, inDeadLetterQueue })).toMatchObject({
      result: { lost: 0, delivered: 1, deadLettered: 1 },
      problems: [],
    })
  })

  it('counts an event as redriven if it arrived after its dead-letter notice', () => {
    const arrivals = [arrival('a', A.detail, 50), arrival('b', B.detail, 200)]
    const notices = new Map([
      ['a', 100],
      ['b', 100],
    ])
    expect(check({ arrivals, notices }).result).toMatchObject({ deadLettered: 2, redriven: 1 })
  })

  it('counts an event as a phantom if it arrived but was never committed', () => {
    const arrivals = [...HEALTHY_RUN.arrivals, arrival('x', '{}')]
    expect(check({ arrivals })).toMatchObject({
      result: { phantom: 1, delivered: 2 },
      problems: ['1 event arrived without being committed: x'],
    })
  })

  it('reports a single changed byte, even in a duplicate', () => {
    const arrivals = [...HEALTHY_RUN.arrivals, arrival('b', '{"of": "1.1"}')]
    const invocations = [makeInvocation({ accepted: { b: 1 }, killed: true })]
    expect(check({ arrivals, invocations })).toMatchObject({
      result: { altered: 1 },
      problems: ['1 event arrived with changed content: b'],
    })
  })

  it('accepts a duplicate only if that same event was in flight during a kill', () => {
    const arrivals = [...HEALTHY_RUN.arrivals, arrival('b', B.detail)]
    const killed = (eventId: string): Pick<Observations, 'invocations'> => ({
      invocations: [makeInvocation({ accepted: { [eventId]: 1 }, killed: true })],
    })
    expect(check({ arrivals, ...killed('b') })).toMatchObject({
      result: { duplicates: 1, duplicateBound: 1 },
      problems: [],
    })
    expect(check({ arrivals }).problems).toEqual(['1 event arrived more often than the faults explain: b'])
    // The totals match, but a different event was in flight.
    expect(check({ arrivals, ...killed('a') })).toMatchObject({
      result: { duplicates: 1, duplicateBound: 1 },
      problems: ['1 event arrived more often than the faults explain: b'],
    })
  })

  it('counts an event as reordered if it first arrived after a later event of its aggregate', () => {
    const committed = new Map([
      ...HEALTHY_RUN.committed,
      ['c', event('2.0')],
      ['other', { ...A, aggregate: 'OUTBOX#x#2' }],
    ])
    const inOrder = (...ids: string[]): readonly ObservedArrival[] =>
      ids.map((id) => arrival(id, committed.get(id)?.detail ?? ''))
    const reordered = (...ids: string[]): number =>
      check({ committed, arrivals: inOrder(...ids) }).result.reordered
    expect(reordered('a', 'b', 'c', 'a', 'other')).toBe(0)
    expect(reordered('c', 'a', 'other', 'b')).toBe(2)
    expect(reordered('b', 'a', 'c')).toBe(1)
  })

  it('reports a run with fewer events or kills than were requested', () => {
    expect(check({ kills: 0 }).problems).toEqual(['Expected 1 kills that hit a call, got 0'])
    const committed = new Map([['a', A]])
    const arrivals = HEALTHY_RUN.arrivals.slice(0, 1)
    expect(check({ committed, arrivals }).problems).toEqual(['Expected 2 events committed, got 1'])
  })
})

const accepted = { e: 1 }

describe('duplicateBounds', () => {
  it.each([
    [
      'allows no duplicate of an event that was sent and marked',
      makeInvocation({ accepted, marked: ['e'] }),
      0,
    ],
    ['allows no duplicate if the invocation never tried to mark the row', makeInvocation({ accepted }), 0],
    [
      'allows no duplicate if the invocation was killed after marking the row',
      makeInvocation({ accepted, marked: ['e'], killed: true }),
      0,
    ],
    [
      'allows one duplicate if the invocation was killed before marking the row',
      makeInvocation({ accepted, killed: true }),
      1,
    ],
    ['allows one duplicate if marking the row failed', makeInvocation({ accepted, markTried: ['e'] }), 1],
    [
      'allows one duplicate if a response was lost and the event was sent again',
      makeInvocation({ accepted: { e: 2 }, unanswered: { e: 1 }, marked: ['e'] }),
      1,
    ],
    [
      'allows only one duplicate if a kill caused the lost response',
      makeInvocation({ accepted, unanswered: { e: 1 }, killed: true }),
      1,
    ],
    [
      'allows no duplicate if the event was sent twice for no reason',
      makeInvocation({ accepted: { e: 2 }, marked: ['e'] }),
      0,
    ],
  ])('%s', (_, invocation, bound) => {
    expect(duplicateBounds([invocation]).get('e') ?? 0).toBe(bound)
  })

  it('allows one duplicate if two invocations had the event at the same time', () => {
    const one = makeInvocation({ begin: 1, end: 4, accepted, marked: ['e'] })
    const other = makeInvocation({ begin: 3, end: 6, accepted, marked: ['e'] })
    expect(duplicateBounds([other, one])).toEqual(new Map([['e', 1]]))
  })

  it('allows no duplicate from consecutive invocations, unless the first was killed', () => {
    const after = makeInvocation({ begin: 3, end: 4, accepted, marked: ['e'] })
    expect(duplicateBounds([makeInvocation({ accepted, marked: ['e'] }), after]).size).toBe(0)
    expect(duplicateBounds([makeInvocation({ accepted, killed: true }), after])).toEqual(new Map([['e', 1]]))
  })

  it('counts each event separately', () => {
    const killed = makeInvocation({ accepted: { a: 1, b: 1, c: 1 }, marked: ['b'], killed: true })
    expect(duplicateBounds([killed, killed])).toEqual(
      new Map([
        ['a', 2],
        ['c', 2],
      ]),
    )
  })
})
