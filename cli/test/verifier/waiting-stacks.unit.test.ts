import { expect, it } from 'vitest'
import { ENVIRONMENT } from '../../../lib/environment.js'
import { listOverdueStacks } from '../../verifier/waiting-stacks.js'

const DAY = 86_400_000

it.each([
  [7, ['Old']],
  [1, ['Old', 'Team']],
])('with a retention of %i days, a stack may wait for half of it', (days, overdue) => {
  const environment = { [ENVIRONMENT.retentionSeconds]: String(days * 86_400) }
  expect(listOverdueStacks({ environment }, { Old: 0, Team: 3 * DAY }, 4 * DAY)).toEqual(overdue)
})
