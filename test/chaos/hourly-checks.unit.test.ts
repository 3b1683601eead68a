import { expect, it } from 'vitest'
import { HOUR } from '../../local/cloud/time/clock.js'
import { LossChecks } from './losses/checks.js'
import { HourlyChecks, type HourlyReading } from './losses/hourly-checks.js'
import { byConsumer } from './protocol.js'

const forHold = (eventIds: string) => byConsumer((name) => (name === 'Hold' ? [...eventIds] : []))
const alarm = (isRinging: boolean, since = 0, section = 'events-missing') => ({
  alarms: [{ section, isRinging, since }],
})
const run = (missing: number, completed = true) => ({
  runs: [{ events: 9, missing, completed, unchecked: [] }],
})

function reading(hours: number, named: string, changes: Partial<HourlyReading> = {}): HourlyReading {
  return {
    at: hours * HOUR,
    missing: forHold(named),
    ...run(named.length),
    ...alarm(named !== ''),
    ...changes,
  }
}

/** `Hold` loses the event `a` at time 0. */
function setUp(readings: readonly HourlyReading[]) {
  const checks = new LossChecks()
  const hourly = new HourlyChecks(checks)
  hourly.addLosses(forHold('a'), 0)
  for (const one of readings) hourly.judgeHour('Now', one)
  return { checks, hourly }
}

it('accepts an alarm from the second run until the repair, and no longer', () => {
  const { checks, hourly } = setUp([reading(0.5, ''), reading(1.5, 'a'), reading(2.5, 'a')])
  hourly.markRepaired('Hold')
  hourly.judgeHour('Now', reading(3.5, ''))
  hourly.judgeHour('Later', reading(4.5, '', alarm(true)))
  expect(checks.problems).toEqual(['Later, events-missing rang'])
  expect(checks.result).toMatchObject({ hours: 4, byHourlyAlarm: 1, slowestMinutes: 90 })
})

it.each([
  ['a loss that the next run would report too late', [reading(1.1, '')], 'did not name for Hold: a'],
  ['a loss that is forgotten', [reading(0.1, 'a'), reading(0.9, '')], 'did not name for Hold: a'],
  ['an accused event', [reading(1, 'ab')], 'wrongly named for Hold: b'],
  ['a loss without an alarm', [reading(1, 'a', alarm(false))], 'events-missing did not ring'],
  [
    'an alarm that was off in between',
    [reading(1, 'a'), reading(2, 'a', alarm(true, 1.5 * HOUR))],
    'for a while',
  ],
  ['the other alarm', [reading(1, 'a', alarm(true, 0, 'verify-failing'))], 'verify-failing rang'],
  ['a wrong count', [reading(1, 'a', run(2))], 'the check gave'],
  ['a run that is not completed', [reading(1, 'a', run(1, false))], 'the check gave'],
  ['an hour without a run', [reading(1, 'a', { runs: [] })], 'the check gave'],
])('fails for %s', (_, readings, problem) => {
  expect(setUp(readings).checks.problems[0]).toContain(problem)
})
