import { expect, it } from 'vitest'
import { LossChecks } from './losses/checks.js'
import { byConsumer } from './protocol.js'

const effects = (eventIds: string) => [...eventIds].map((eventId) => ({ eventId, consumerName: '' }))

it('fails if verify overlooks a lost event, names another one, or exits with 0', () => {
  const checks = new LossChecks()
  const lost = byConsumer((name) => (name === 'Fifo' ? ['a', 'b'] : []))
  checks.verified('Now', lost, 0, {
    consumers: [{ name: 'Fifo', missing: effects('bcd') }],
    errors: [],
  } as never)
  expect(checks.result).toMatchObject({ lost: 2, overlooked: 1, accused: 2 })
  expect(checks.problems).toHaveLength(3)
})

it.each([
  ['abc', 0],
  ['ab', 1],
  ['abbc', 1],
  ['xabc', 1],
  ['acb', 1],
])('the effects %s of the events abc in an ordered consumer give %i problems', (had, problems) => {
  const checks = new LossChecks()
  checks.tookEffect('Hold', [...'abc'], [effects(had)])
  expect(checks.problems).toHaveLength(problems)
})

it('fails for a total that is not exact', () => {
  const checks = new LossChecks()
  checks.totalled(4, 30)
  expect([checks.result.totalOffBy, checks.problems.length]).toEqual([-26, 1])
})
