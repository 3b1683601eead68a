import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { aggregateOfRow } from '../../lib/delivery/pending-row.js'
import type {
  EntryResult,
  OutgoingEvent,
  SendError,
  SendResult,
} from '../../lib/destination/event-destination.js'
import { CALL_TIMEOUT, deliver } from '../support/delivery/deliver.js'
import { idOf, makeRow, makeRows } from '../support/delivery/rows.js'
import {
  ACCEPTED,
  answered,
  CALL_REFUSED,
  DENIED,
  INTERNAL,
  MALFORMED,
  REFUSED,
  THROTTLED,
  TOO_LARGE,
  UNAVAILABLE,
} from '../support/delivery/scripted-destination.js'
import { START } from '../support/fake-clock.js'

const entryResults = fc.constantFrom<EntryResult>(
  ACCEPTED,
  ACCEPTED,
  ACCEPTED,
  THROTTLED,
  INTERNAL,
  REFUSED,
  MALFORMED,
)

/** One response, either for the whole call or for its entries. Some entries may be missing. */
const answers = fc.oneof(
  { weight: 1, arbitrary: fc.constantFrom<SendResult>(UNAVAILABLE, CALL_REFUSED, TOO_LARGE) },
  { weight: 4, arbitrary: fc.array(entryResults, { minLength: 0, maxLength: 10 }) },
)

const runs = fc.record({
  aggregates: fc.array(fc.constantFrom(...'abcdefg'), { maxLength: 40 }),
  /** Rows that can never be sent. */
  faults: fc.array(fc.nat(39), { maxLength: 3 }),
  answers: fc.array(answers, { maxLength: 30 }),
  healthChecks: fc.array(fc.constantFrom<SendError | undefined>(undefined, DENIED), { maxLength: 20 }),
  lasts: fc.integer({ min: 0, max: CALL_TIMEOUT }),
  sendFor: fc.integer({ min: 0, max: 60_000 }),
  strictOrder: fc.boolean(),
})

interface Script {
  readonly answers: readonly (SendResult | readonly EntryResult[])[]
  readonly healthChecks: readonly (SendError | undefined)[]
}

/** Plays the listed responses. After the last one, every request succeeds. */
function scripted({ answers: list, healthChecks }: Script) {
  let calls = 0
  let checks = 0
  return {
    answer: (events: readonly OutgoingEvent[]): SendResult => {
      const next = list[calls]
      calls += 1
      if (next === undefined) return answered(events.map(() => ACCEPTED))
      return 'kind' in next ? next : answered(next.slice(0, events.length))
    },
    healthCheck: (): SendError | undefined => {
      checks += 1
      return healthChecks[checks - 1]
    },
  }
}

function rowsOf(aggregates: readonly string[], faults: readonly number[]) {
  return makeRows(aggregates).map((row, index) =>
    faults.includes(index)
      ? makeRow({
          aggregateId: row.identity.aggregateId,
          id: row.identity.eventId,
          item: { obDetail: 'no JSON' },
        })
      : row,
  )
}

describe('Sender, with random responses', () => {
  it('gives each row one outcome, and reports it as published exactly if it was accepted', async () => {
    await fc.assert(
      fc.property(runs, async ({ aggregates, faults, lasts, sendFor, strictOrder, ...script }) => {
        const rows = rowsOf(aggregates, faults)
        const run = await deliver(rows, { ...scripted(script), lasts }, { strictOrder, sendFor })
        expect(new Set(run.outcomes.keys())).toEqual(new Set(rows))

        const accepted = new Set(run.destination.accepted.map(idOf))
        const published = rows.filter((row) => run.outcomes.get(row)?.kind === 'published')
        expect(new Set(published.map(({ identity }) => identity.eventId))).toEqual(accepted)
        // No accepted event was sent twice.
        expect(run.destination.accepted).toHaveLength(accepted.size)
      }),
      { numRuns: 500 },
    )
  })

  it('finishes every call and health check before the deadline', async () => {
    await fc.assert(
      fc.property(runs, async ({ aggregates, faults, lasts, sendFor, strictOrder, ...script }) => {
        // This needs a single lane, because the fake clock adds up the time of concurrent calls. A `too-large` response
        // would create more lanes.
        const rows = rowsOf(aggregates, faults).slice(0, 10)
        const answers = script.answers.filter((answer) => !('kind' in answer && answer.kind === 'too-large'))
        const run = await deliver(
          rows,
          { ...scripted({ ...script, answers }), lasts },
          { strictOrder, sendFor },
        )
        expect(Math.max(START, ...run.destination.endedAt)).toBeLessThanOrEqual(START + sendFor)
      }),
      { numRuns: 500 },
    )
  })

  it('holds every row and reports an outage while nothing is accepted', async () => {
    await fc.assert(
      fc.property(runs, async ({ aggregates, strictOrder, answers: list }) => {
        const rows = makeRows(aggregates)
        const failing = list.map((answer) =>
          'kind' in answer ? answer : answer.map((entry) => (entry === REFUSED ? REFUSED : INTERNAL)),
        )
        const nextAnswer = scripted({ answers: failing, healthChecks: [] }).answer
        const run = await deliver(
          rows,
          {
            answer: (events) => {
              const answer = nextAnswer(events)
              const passes =
                answer.kind === 'answered' && answer.entries.some(({ kind }) => kind === 'accepted')
              return passes ? UNAVAILABLE : answer
            },
            healthCheck: () => DENIED,
          },
          { strictOrder },
        )
        expect([...run.outcomes.values()].filter(({ kind }) => kind !== 'held')).toEqual([])
        if (rows.length > 0) expect(run.outage).toBeDefined()
      }),
      { numRuns: 200 },
    )
  })

  it('keeps the order of each aggregate if calls only fail as a whole', async () => {
    await fc.assert(
      fc.property(runs, async ({ aggregates, answers: list, healthChecks, lasts, sendFor, strictOrder }) => {
        const rows = makeRows(aggregates)
        const whole = list.map((answer) => ('kind' in answer ? answer : UNAVAILABLE))
        const run = await deliver(
          rows,
          { ...scripted({ answers: whole, healthChecks }), lasts },
          { strictOrder, sendFor },
        )
        expectOrder(rows, run.destination.accepted)
      }),
      { numRuns: 300 },
    )
  })

  it('keeps strict order even if calls fail in part, and skips only rejected events', async () => {
    await fc.assert(
      fc.property(runs, async ({ aggregates, faults, lasts, sendFor, ...script }) => {
        const rows = rowsOf(aggregates, faults)
        const run = await deliver(rows, { ...scripted(script), lasts }, { strictOrder: true, sendFor })
        expectOrder(rows, run.destination.accepted)
        const stopped = new Set<string>()
        for (const row of rows) {
          const kind = run.outcomes.get(row)?.kind
          if (kind === 'published') expect(stopped.has(aggregateOfRow(row))).toBe(false)
          else if (kind !== 'rejected') stopped.add(aggregateOfRow(row))
        }
      }),
      { numRuns: 500 },
    )
  })
})

function expectOrder(rows: ReturnType<typeof makeRows>, accepted: readonly OutgoingEvent[]): void {
  const place = new Map(rows.map(({ identity }, index) => [identity.eventId, index]))
  const last = new Map<string, number>()
  for (const event of accepted) {
    const index = place.get(idOf(event)) ?? Number.NaN
    const row = rows[index]
    const key = row === undefined ? '' : aggregateOfRow(row)
    expect(index).toBeGreaterThan(last.get(key) ?? -1)
    last.set(key, index)
  }
}
