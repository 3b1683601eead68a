import { describe, expect, it } from 'vitest'
import { settlements } from '../../lib/delivery/next-step.js'
import type { Outcome } from '../../lib/delivery/outcome.js'
import { makeRow } from '../support/delivery/rows.js'
import { STAGE_OF_OUTCOME, TRANSITION_FOR } from './actions/settle.js'
import { compileTransition } from './compile-transition.js'
import { STAGE } from './state.js'

const error = { code: 'InvalidArgument', message: 'No' }
const OUTCOMES: { readonly [Kind in Outcome['kind']]: Extract<Outcome, { kind: Kind }> } = {
  published: { kind: 'published' },
  rejected: { kind: 'rejected', error },
  'attempt-failed': { kind: 'attempt-failed', error },
  postponed: { kind: 'postponed', error },
  denied: { kind: 'denied', error },
  'queued-behind': { kind: 'queued-behind' },
  held: { kind: 'held', error },
}

function changeAfter(outcome: Outcome, giveUpAfter?: number, failedAt?: string) {
  const row = makeRow({
    id: 'e1',
    item: failedAt === undefined ? {} : { obFailedAt: failedAt, obAttempts: 4 },
  })
  const now = Date.parse('2026-03-01T12:00:00.000Z')
  const backoff = { base: 60_000, cap: 900_000 }
  const options = { now, random: () => 0.5, retentionSeconds: 60, backoff, giveUpAfter }
  return settlements([row], () => outcome, options)[0]?.change
}

describe('the model and lib/delivery', () => {
  it.each(Object.entries(OUTCOMES))(
    'choose the same transition and owner for the outcome %s',
    (kind, outcome) => {
      const stage = STAGE_OF_OUTCOME[kind as Outcome['kind']]
      const change = changeAfter(outcome)
      if (stage === STAGE.held) expect(change).toBeUndefined()
      else expect(change?.transition).toBe(TRANSITION_FOR[stage])
      const owner =
        change !== undefined && 'newShard' in change.values ? change.values.newShard.slice(0, 1) : ''
      expect(owner).toBe(
        stage === STAGE.accepted || stage === STAGE.held ? '' : stage === STAGE.rejected ? 'N' : 'R',
      )
    },
  )

  it('make a dead letter after repeated failures, but not after the first', () => {
    const dayBefore = '2026-02-28T11:00:00.000Z'
    expect(changeAfter(OUTCOMES['attempt-failed'], 24 * 3_600_000, dayBefore)?.transition).toBe(
      TRANSITION_FOR[STAGE.rejected],
    )
    expect(changeAfter(OUTCOMES['attempt-failed'], 24 * 3_600_000)?.transition).toBe(
      TRANSITION_FOR[STAGE.attemptFailed],
    )
  })
})

describe('compileTransition', () => {
  const status = { attribute: 'status', equals: { literal: 'DEAD' } } as const

  it('throws on a condition on an attribute that is not modelled', () => {
    const transition = { set: {}, when: [{ attribute: 'claims', equals: { parameter: 'claims' } }] } as const
    expect(() => compileTransition(transition)).toThrow('The model does not know the attribute `claims`')
  })

  it('throws on an unknown status', () => {
    const transition = { set: {}, when: [{ attribute: 'status', equals: { literal: 'LOST' } }] } as const
    expect(() => compileTransition(transition)).toThrow(
      'The model does not know the value `LOST` of `status`',
    )
  })

  it('throws on a missing value, and on a write to an attribute that is not modelled', () => {
    const transition = compileTransition({ set: { due: { parameter: 'newDue' } }, when: [] })
    expect(() => transition.apply(new Uint8Array(100), 0, {})).toThrow('The transition needs `newDue`')
    expect(() => compileTransition({ set: { source: { literal: 'x' } }, when: [status] })).toThrow('`source`')
  })
})
