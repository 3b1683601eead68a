import { describe, expect, it } from 'vitest'
import { planRounds } from './plan.js'

const SEEDS = Array.from({ length: 20 }, (_, seed) => seed)

describe('the plan of changes', () => {
  it('has every incident once in a full run, and one pause of delivery', () => {
    for (const seed of SEEDS) {
      const rounds = planRounds({ events: 500, kills: 0, seed })
      const names = rounds.flatMap(({ incidents }) => [...incidents.values()].map(({ name }) => name))
      expect([names.length, new Set(names).size]).toEqual([10, 10])
      expect(rounds.filter(({ isDeliveryPaused }) => isDeliveryPaused)).toHaveLength(1)
    }
  })

  it('has a deployment and a switch-off even in the shortest run', () => {
    for (const seed of SEEDS) {
      const kinds = planRounds({ events: 10, kills: 0, seed }).map(
        ({ incidents }) => new Set([...incidents.values()].map(({ kind }) => kind)),
      )
      expect(kinds).toEqual([new Set(['deployment', 'switch-off'])])
    }
  })
})
