import { describe, expect, it } from 'vitest'
import { TRANSITIONS, type TransitionName } from '../../lib/store/transitions.js'
import { explore, report } from './explore.js'
import { MUTATIONS, withoutClause } from './mutations.js'
import { COMPETING_WORKERS } from './runs.js'

// Each run takes seconds on an idle machine.
const TIMEOUT = 60_000

describe('the model with a deliberate bug', () => {
  it.each(Object.entries(MUTATIONS))(
    'finds a violation when %s',
    (_, { settings, breaks }) => {
      const { violation } = explore(settings)
      expect(violation && report(violation)).toMatch(breaks)
    },
    TIMEOUT,
  )

  it.each(Object.entries(MUTATIONS))(
    'finds no violation after undoing: %s',
    (_, { settings }) => {
      const { transitions: __, protocol: ___, ...withoutBug } = settings
      const { violation } = explore(withoutBug)
      expect(violation && report(violation)).toBeUndefined()
    },
    TIMEOUT,
  )
})

// The conditions of `archive` only guard against manual edits of a PUBLISHED row, which the model does not include.
const clauses = (Object.keys(TRANSITIONS) as TransitionName[])
  .filter((name) => name !== 'archive')
  .flatMap((name) => TRANSITIONS[name].when.map(({ attribute }) => [name, attribute] as const))

describe('the conditions of the transitions', () => {
  it.each(clauses)(
    '%s breaks an invariant without its condition on %s',
    (name, attribute) => {
      const transitions = withoutClause(attribute, name)
      const { violation } = explore({
        ...COMPETING_WORKERS,
        verifier: name === 'publishForVerify',
        transitions,
      })
      expect(violation).toBeDefined()
    },
    TIMEOUT,
  )

  it(
    'competing workers break no invariant with every condition in place',
    () => {
      const { violation } = explore({ ...COMPETING_WORKERS, faults: 2, redrives: 1 })
      expect(violation && report(violation)).toBeUndefined()
    },
    TIMEOUT,
  )
})
