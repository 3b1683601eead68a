import { expect, it } from 'vitest'
import { METRIC } from '../../../../../lib/telemetry/names.js'
import { type Deployment, namedError, pendingAgeAlarm, runCheck } from '../set-up.js'

const sweepsFor = (minutes: number): number[] => Array(minutes).fill(1)

/** Checks an outbox that has alarms, and has swept every minute for an hour. */
async function checkMetrics(deployment: Deployment): Promise<string> {
  const findings = await runCheck('metrics', {
    sweeps: sweepsFor(60),
    alarms: [pendingAgeAlarm(5)],
    ...deployment,
  })
  return findings
    .map(({ result, isWarning, what, mend }) => `${isWarning ? 'warning' : result} ${what} → ${mend}`)
    .join('\n')
}

it.each<[string, Deployment]>([
  ['no metric arrives', {}],
  ['the metrics stopped 20 minutes ago', { metrics: { OldestPendingAge: [20, 21] } }],
  ['an hourly sweep left no metric', { sweeps: [1], silence: 50 }],
])('reports a problem if %s', async (_, deployment) => {
  expect(await checkMetrics(deployment)).toMatch(
    /^problem .*no OldestPendingAge.* → .*log class.*METRIC_EXTRACTION_POLICY/,
  )
})

it('blames the sweeps, and not the logs, if another metric says that they fail', async () => {
  expect(await checkMetrics({ metrics: { [METRIC.sweepIncomplete]: [1] } })).toMatch(
    /^problem .*cannot count.* → docs\/operations\.md#sweeps-incomplete$/,
  )
})

it.each<[string, Deployment]>([
  ['the metrics arrive', { metrics: { OldestPendingAge: [0] } }],
  ['the metrics are 14 minutes late', { metrics: { OldestPendingAge: [14] } }],
  ['the last sweep was long ago', { sweeps: [1], silence: 50, metrics: { OldestPendingAge: [50] } }],
  ['no sweep has run', { sweeps: [] }],
  ['every sweep crashed', { sweeps: [1, 1], silence: 30, metrics: { Errors: [30, 31] } }],
])('reports nothing if %s', async (_, deployment) => {
  expect(await checkMetrics(deployment)).toBe('')
})

it.each<[string, Deployment, RegExp]>([
  ['a new stack', { sweeps: sweepsFor(14) }, /^unknown None yet/],
  ['an outbox without alarms', { alarms: [pendingAgeAlarm(5, 'other')] }, /^ok .*has no alarms/],
  [
    'a role that cannot read alarms',
    { alarms: namedError('AccessDeniedException') },
    /^unknown .*no OldestPendingAge.*alarms cannot be read/,
  ],
])('does not fail %s for missing metrics', async (_, deployment, line) => {
  expect(await checkMetrics(deployment)).toMatch(line)
})
