import { afterAll, describe, expect, it } from 'vitest'
import { ALL_TRANSITIONS } from './config.js'
import { explore, report } from './explore.js'
import { BOUNDED_RUNS } from './runs.js'

const covered = new Set<string>()

describe('the invariants hold in every interleaving', () => {
  it.each(Object.entries(BOUNDED_RUNS))(
    '%s',
    (_, settings) => {
      const { violation, covered: situations, states } = explore(settings)
      expect(violation && report(violation)).toBeUndefined()
      // A run that explores nothing proves nothing.
      expect(states).toBeGreaterThan(1_000)
      for (const situation of situations.keys()) covered.add(situation)
    },
    60_000,
  )

  afterAll(() => {
    const names = Object.keys(ALL_TRANSITIONS)
    const missed = names.flatMap((name) => [name, `${name}: lost`]).filter((what) => !covered.has(what))
    expect(missed, 'every transition must both succeed and lose its condition in some run').toEqual([])
    expect(covered).toContain('a DEAD row is marked PUBLISHED')
    expect(covered).toContain('two workers have one event in flight')
  })
})
