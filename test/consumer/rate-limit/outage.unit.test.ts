import { expect, it } from 'vitest'
import { Outage } from '../../../lib/consumer/rate-limit/outage.js'
import { LAMBDA_MAX_TIMEOUT_SECONDS } from '../../../lib/limits.js'

/** The seconds of the outage after three failures, each of which took `took` seconds and ended `apart` seconds after the last. */
function afterThreeFailures({ took, apart }: { took: number; apart: number }) {
  let now = Date.UTC(2040, 0)
  const outage = new Outage({ now: () => now })
  const seconds = [1, 2, 3].map(() => {
    now += apart * 1000
    return outage.noteFailedTry(took * 1000)
  })
  return seconds.at(-1)
}

it("tries that each hang until Lambda's longest timeout are one outage", () => {
  const took = LAMBDA_MAX_TIMEOUT_SECONDS
  expect(afterThreeFailures({ took, apart: took })).toBe(3 * took)
})

it('failures that are an hour apart are no outage', () => {
  expect(afterThreeFailures({ took: 1, apart: 3_600 })).toBe(0)
})
