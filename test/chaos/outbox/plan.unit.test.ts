import { describe, expect, it } from 'vitest'
import { makePlan } from './plan.js'

describe('makePlan', () => {
  it('makes the same plan for the same seed, and a different one for another seed', () => {
    const options = { events: 500, kills: 20, seed: 11 }
    expect(makePlan(options)).toEqual(makePlan(options))
    expect(makePlan({ ...options, seed: 12 })).not.toEqual(makePlan(options))
  })

  it.each([0, 1, 5, 20, 300])(
    'plans exactly %i kills, a repair within the run, and no writer crash in the wave of the broken row',
    (kills) => {
      for (let seed = 0; seed < 20; seed += 1) {
        const plan = makePlan({ events: 60, kills, seed })
        expect(plan.kills.length + plan.redriveKills.length).toBe(kills)
        expect(plan.repair).toBeLessThan(plan.waves)
        expect(plan.writerCrashes.has(plan.poison.broken)).toBe(false)
      }
    },
  )
})
