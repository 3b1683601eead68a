// A stuck event raises an alarm within two hours, unless its row names an exception, and a healthy consumer raises none.
//
// Each row runs with each of its kinds of consumer. Other events trickle in beside it, because they can hide an alarm.
// `npm run test:long` tries every combination of conditions. Otherwise each kind gets one of them, in rotation.
//
// A row that stops all events also runs on a busy consumer, whose new events get stuck too. Which message then makes the
// first call after a pause is chance, so those cells have several seeds.

import { beforeEach, describe, expect, it, vi } from 'vitest'
import { decideRetryAge } from '../../../lib/consumer/settle/retry-age.js'
import { HEALTHY, KINDS, type Row, STUCK } from './rows.js'
import { type Conditions, type Kind, simulateAlarms } from './simulate-alarms.js'

vi.mock('../../../lib/consumer/settle/retry-age.js', { spy: true })
beforeEach(() => void vi.mocked(decideRetryAge).mockClear())

const isLong = process.env['OUTBOX_LONG_TESTS'] !== undefined

const OUTCOMES = ['succeed', 'are skipped', 'are duplicates'] as const

function conditionsOf(row: Row, { rate = [1, 1] }: Kind): Conditions[] {
  // A faster trickle would be a backlog of its own.
  const rates = [4 * 60, Math.max(30, (3 * rate[1]) / rate[0])]
  const trickles: Conditions['trickle'][] = row.hasBacklog
    ? ['raises' in row ? ['are skipped', 4 * 60] : undefined]
    : [undefined, ...rates.flatMap((seconds) => OUTCOMES.map((outcome) => [outcome, seconds] as const))]
  return trickles.flatMap((trickle) => [false, true].map((isCold) => ({ trickle, isCold })))
}

const BUSY: readonly Conditions[] = [
  { isBusy: true, isCold: false, seed: 1 },
  { isBusy: true, isCold: false, seed: 2, trickle: ['are skipped', 4 * 60] },
  { isBusy: true, isCold: false, seed: 3, trickle: ['are skipped', 4 * 60] },
  { isBusy: true, isCold: false, seed: 4, trickle: ['are duplicates', 4 * 60] },
  { isBusy: true, isCold: true, seed: 5, trickle: ['are skipped', 4 * 60] },
]

function titleOf({ trickle, isCold, isBusy, seed }: Conditions): string {
  const others = trickle ? `others ${trickle[0]} every ${trickle[1]} seconds` : 'no trickle'
  return `${isCold ? 'cold' : 'warm'}, ${others}${isBusy ? `, busy, seed ${seed}` : ''}`
}

let cellsSoFar = 0

function cellsOf(row: Row) {
  return Object.entries<Kind>(row.kinds ?? KINDS).flatMap(([name, kind]) => {
    const holds = (conditions: Conditions) => !row.isException?.(kind, conditions)
    const quiet = conditionsOf(row, kind).filter(holds)
    const busy = row.stopsAll ? BUSY.filter(holds) : []
    cellsSoFar += 1
    // The step of 5 shares no factor with the number of combinations, so all of them get their turn.
    const some = [
      ...quiet.filter((_, index) => row.hasBacklog || index === (5 * cellsSoFar) % quiet.length),
      ...busy.filter((_, index) => index === cellsSoFar % busy.length),
    ]
    return (isLong ? [...quiet, ...busy] : some).map(
      (conditions) => [`${name}, ${titleOf(conditions)}`, kind, conditions] as const,
    )
  })
}

for (const [reason, rows] of Object.entries(STUCK))
  for (const row of rows)
    describe(`a stuck event raises ${row.raises} within ${row.minutes} minutes if ${row.title}`, () => {
      it.each(cellsOf(row))('%s', async (_, kind, conditions) => {
        const { waiting, dead, fired } = await simulateAlarms(kind, row, conditions, row.minutes)
        if (row.raises === 'dead letter') expect(dead).toEqual(['stuck'])
        else {
          expect(waiting).toContain('stuck')
          expect(fired).toContainEqual(row.raises === 'an alarm' ? expect.anything() : row.raises)
        }
        const reasons = vi.mocked(decideRetryAge).mock.calls.map(([, returned]) => returned.reason)
        if (reason !== 'notSettled') expect(new Set(reasons)).toContain(reason)
      })
    })

for (const row of HEALTHY.filter((one) => isLong || !one.isLong))
  describe(`no alarm fires if ${row.title}`, () => {
    it.each(cellsOf(row))('%s', async (_, kind, conditions) => {
      const { waiting, dead, fired } = await simulateAlarms(kind, row, conditions, row.minutes)
      expect({ fired, dead }).toEqual({ fired: [], dead: [] })
      expect(waiting.filter((id) => !id.startsWith('other'))).toEqual([])
    })
  })
