import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { settlements } from '../../lib/delivery/next-step.js'
import type { Outcome } from '../../lib/delivery/outcome.js'
import type { PendingRow } from '../../lib/delivery/pending-row.js'
import { OWNER } from '../../lib/store/layout.js'
import type { RowChange } from '../../lib/store/outbox-store.js'
import { fenceTime } from '../../lib/store/row.js'
import type { TransitionValues } from '../../lib/store/transitions.js'
import { makeRow, makeRows } from '../support/delivery/rows.js'
import { START } from '../support/fake-clock.js'

const ERROR = { code: 'InvalidArgument', message: 'Not this one' }
const ATTEMPT_FAILED: Outcome = { kind: 'attempt-failed', error: ERROR }
const DENIED: Outcome = { kind: 'denied', error: { code: 'AccessDeniedException', message: 'No' } }
const QUEUED_BEHIND: Outcome = { kind: 'queued-behind' }
const POSTPONED: Outcome = { kind: 'postponed', error: ERROR }
const REJECTED: Outcome = { kind: 'rejected', error: ERROR }

const SECOND = 1_000
const MINUTE = 60 * SECOND
const BACKOFF = { base: MINUTE, cap: 15 * MINUTE }

const valuesOf = (change: RowChange | undefined): Partial<TransitionValues> => change?.values ?? {}

function changeOf(row: PendingRow, outcome: Outcome, random = 0.5): RowChange | undefined {
  return settlements([row], () => outcome, {
    now: START,
    random: () => random,
    retentionSeconds: 3_600,
    backoff: BACKOFF,
  })[0]?.change
}

function dueTimes(
  rows: readonly PendingRow[],
  outcome: Outcome = QUEUED_BEHIND,
  dueAfter?: (row: PendingRow) => string | undefined,
): number[] {
  let calls = 0
  // The jitter differs at each call. The order holds only if each aggregate draws it once.
  const random = (): number => (calls++ % 2 === 0 ? 0.9 : 0)
  return settlements(
    rows,
    () => outcome,
    { now: START, random, retentionSeconds: 1, backoff: BACKOFF },
    dueAfter,
  ).map(({ change }) => fenceTime(String(valuesOf(change).newDue)))
}

describe('the change for an outcome', () => {
  const row = makeRow({ aggregateId: 'a', id: 'a1' })
  const shard = row.shard.slice(1)

  it('leaves a held row unchanged', () => {
    expect(changeOf(row, { kind: 'held', error: ERROR })).toBeUndefined()
  })

  it('marks a published row with the time, and a TTL in epoch seconds', () => {
    expect(changeOf(row, { kind: 'published' })).toEqual({
      key: row.key,
      transition: 'publish',
      values: { publishedAt: '2026-03-01T12:00:00.000Z', expiresAt: START / SECOND + 3_600 },
    })
  })

  it('makes a rejected row dead under its fence, with a notice still to send', () => {
    const change = changeOf(row, REJECTED)
    expect(change).toEqual({
      key: row.key,
      transition: 'die',
      values: {
        seenDue: row.due,
        newShard: `${OWNER.notice}${shard}`,
        newDue: expect.stringMatching(/^2026-03-01T12:00:00\.000Z#[0-9a-f]{8}$/),
        diedAt: valuesOf(change).newDue,
        deaths: 1,
        attempts: 1,
        failedAt: '2026-03-01T12:00:00.000Z',
        error: 'InvalidArgument: Not this one',
      },
    })
  })

  it('hands a row over after a failed attempt, and records the failure', () => {
    expect(changeOf(row, ATTEMPT_FAILED)).toEqual({
      key: row.key,
      transition: 'handOverFailed',
      values: {
        seenDue: row.due,
        newShard: `${OWNER.retry}${shard}`,
        newDue: expect.stringMatching(/^2026-03-01T12:00:45\.000Z#[0-9a-f]{8}$/),
        attempts: 1,
        failedAt: '2026-03-01T12:00:00.000Z',
        error: 'InvalidArgument: Not this one',
      },
    })
  })

  it.each([POSTPONED, QUEUED_BEHIND, DENIED])(
    'hands a $kind row over without counting an attempt',
    (outcome) => {
      expect(changeOf(row, outcome)).toEqual({
        key: row.key,
        transition: 'handOver',
        values: {
          seenDue: row.due,
          newShard: `${OWNER.retry}${shard}`,
          newDue: expect.stringMatching(/^2026-03-01T12:00:45/),
        },
      })
    },
  )

  it('adds to the earlier counts, and keeps the time of the first failure', () => {
    const item = { obAttempts: 3, obDeaths: 2, obFailedAt: '2026-02-28T00:00:00.000Z' }
    const before = makeRow({ aggregateId: 'a', id: 'a1', item })
    const kept = { attempts: 4, failedAt: '2026-02-28T00:00:00.000Z' }
    expect(changeOf(before, ATTEMPT_FAILED)?.values).toMatchObject(kept)
    expect(changeOf(before, REJECTED)?.values).toMatchObject({ ...kept, deaths: 3 })
  })

  it('writes a unique fence each time', () => {
    const fences = Array.from({ length: 100 }, () => valuesOf(changeOf(row, QUEUED_BEHIND)).newDue)
    expect(new Set(fences).size).toBe(100)
  })

  it('shortens the error and removes its control characters', () => {
    const error = { code: 'Odd', message: `line\n\u0000break ${'é'.repeat(600)}` }
    const text = String(valuesOf(changeOf(row, { kind: 'attempt-failed', error })).error)
    expect(text).toMatch(/^Odd: line break é+$/)
    expect(Buffer.byteLength(text)).toBeLessThanOrEqual(512)
  })
})

describe('giving up', () => {
  const HOUR = 60 * MINUTE
  const settle = (outcome: Outcome, obFailedAt: string | undefined, obAttempts = 5): RowChange | undefined =>
    settlements([makeRow({ id: 'a1', item: { obAttempts, obFailedAt } })], () => outcome, {
      now: START,
      random: () => 0.5,
      retentionSeconds: 1,
      backoff: BACKOFF,
      giveUpAfter: 24 * HOUR,
    })[0]?.change

  const dayAgo = new Date(START - 24 * HOUR).toISOString()

  it('makes an event a dead letter if it still fails a day after its first failure', () => {
    expect(settle(ATTEMPT_FAILED, dayAgo)).toMatchObject({
      transition: 'die',
      values: { attempts: 6, failedAt: dayAgo, deaths: 1, error: 'InvalidArgument: Not this one' },
    })
  })

  it.each([undefined, new Date(START - 24 * HOUR + 1).toISOString(), new Date(START + HOUR).toISOString()])(
    'keeps retrying if the time of the first failure is %s',
    (obFailedAt) => {
      expect(settle(ATTEMPT_FAILED, obFailedAt)?.transition).toBe('handOverFailed')
    },
  )

  it('needs five failed attempts, because an outage may have taken up the day', () => {
    expect(settle(ATTEMPT_FAILED, dayAgo, 3)?.transition).toBe('handOverFailed')
    expect(settle(ATTEMPT_FAILED, dayAgo, 4)?.transition).toBe('die')
  })

  it.each([POSTPONED, QUEUED_BEHIND, DENIED])(
    'never happens after the outcome $kind, however old the first failure is',
    (outcome) => {
      expect(settle(outcome, dayAgo)?.transition).toBe('handOver')
    },
  )

  it('never happens without giveUpAfter', () => {
    const row = makeRow({ id: 'a1', item: { obFailedAt: '2020-01-01T00:00:00.000Z' } })
    expect(changeOf(row, ATTEMPT_FAILED)?.transition).toBe('handOverFailed')
  })
})

describe('the backoff with waitsByAge', () => {
  const wait = (outcome: Outcome, ageMinutes: number, obAttempts = 0): number => {
    const obTime = new Date(START - ageMinutes * MINUTE).toISOString()
    const row = makeRow({ id: 'a1', item: { obTime, obAttempts } })
    const [settled] = settlements([row], () => outcome, {
      now: START,
      random: () => 0,
      retentionSeconds: 1,
      backoff: BACKOFF,
      waitsByAge: true,
    })
    return (2 * (fenceTime(String(valuesOf(settled?.change).newDue)) - START)) / MINUTE
  }

  it.each([
    [0, 1],
    [1, 1],
    [2, 2],
    [3, 2],
    [5, 4],
    [100, 15],
    [-5, 1],
  ])('makes a %i-minute-old event without attempts wait up to %i minutes', (age, minutes) => {
    expect(wait(DENIED, age)).toBe(minutes)
    expect(wait(POSTPONED, age)).toBe(minutes)
  })

  it('ignores the age if the event has counted attempts', () => {
    expect(wait(ATTEMPT_FAILED, 100, 1)).toBe(2)
  })
})

describe('the backoff', () => {
  const waits = (attempts: number, random: number): number => {
    const row = makeRow({ id: 'a1', item: { obAttempts: attempts } })
    return fenceTime(String(valuesOf(changeOf(row, ATTEMPT_FAILED, random)).newDue)) - START
  }

  it.each([
    [0, 1],
    [1, 2],
    [2, 4],
    [3, 8],
    [4, 15],
    [5, 15],
    [60, 15],
    [2_000, 15],
  ])('after %i failures is between half and all of %i minutes', (attempts, minutes) => {
    expect(waits(attempts, 0)).toBe((minutes * MINUTE) / 2)
    const longest = waits(attempts, 1 - Number.EPSILON)
    expect(longest).toBeLessThanOrEqual(minutes * MINUTE)
    expect(longest).toBeGreaterThan(minutes * MINUTE - 2)
  })
})

describe('events of one aggregate that are handed over together', () => {
  it('become due in order, a millisecond apart', () => {
    const first = START + 57 * SECOND
    const second = START + 30 * SECOND
    expect(dueTimes(makeRows('abaab'))).toEqual([first, second, first + 1, first + 2, second + 1])
  })

  it('become due in order for any mix of outcomes and earlier attempts', async () => {
    await fc.assert(
      fc.property(
        fc.array(
          fc.record({
            aggregateId: fc.constantFrom('a', 'b', 'c'),
            attempts: fc.nat(20),
            outcome: fc.constantFrom<Outcome>(ATTEMPT_FAILED, POSTPONED, QUEUED_BEHIND, REJECTED, {
              kind: 'published',
            }),
            /** When an earlier event of the aggregate is due, in milliseconds from now. */
            before: fc.option(fc.integer({ min: -MINUTE, max: 20 * MINUTE }), { nil: undefined }),
          }),
          { maxLength: 30 },
        ),
        fc.float({ min: 0, max: Math.fround(0.99), noNaN: true }),
        (parts, random) => {
          const rows = parts.map(({ aggregateId, attempts }, index) =>
            makeRow({ aggregateId, id: String(index), item: { obAttempts: attempts } }),
          )
          const before = new Map(
            rows.flatMap((row, index) => {
              const offset = parts[index]?.before
              return offset === undefined ? [] : [[row, START + offset] as const]
            }),
          )
          const outcomes = new Map(rows.map((row, index) => [row, parts[index]?.outcome ?? QUEUED_BEHIND]))
          const fence = (row: PendingRow): string | undefined => {
            const time = before.get(row)
            return time === undefined ? undefined : `${new Date(time).toISOString()}#00000000`
          }
          const last = new Map<string, number>()
          const settled = settlements(
            rows,
            (row) => outcomes.get(row) ?? QUEUED_BEHIND,
            { now: START, random: () => random, retentionSeconds: 1, backoff: BACKOFF },
            fence,
          )
          for (const { row, change } of settled) {
            if (change?.transition !== 'handOver' && change?.transition !== 'handOverFailed') continue
            const due = fenceTime(String(change.values.newDue))
            expect(due).toBeGreaterThan(last.get(row.identity.aggregateId) ?? 0)
            expect(due).toBeGreaterThan(before.get(row) ?? 0)
            last.set(row.identity.aggregateId, due)
          }
        },
      ),
    )
  })

  it('become due after an earlier event that was already handed over', () => {
    const [a1, a2, b1] = makeRows('aab')
    if (a1 === undefined || a2 === undefined || b1 === undefined) throw new TypeError('three rows')
    const after = '2026-03-01T12:10:00.000Z#0badcafe'
    const times = dueTimes([a1, a2, b1], QUEUED_BEHIND, (row) => (row === b1 ? undefined : after))
    const ten = START + 10 * MINUTE
    expect(times).toEqual([ten + 1, ten + 2, START + 57 * SECOND])
  })

  it('use the normal backoff if the earlier event has an invalid fence', () => {
    expect(dueTimes(makeRows('a'), QUEUED_BEHIND, () => 'soon')).toEqual([START + 57 * SECOND])
  })
})
