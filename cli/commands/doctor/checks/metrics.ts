// The outbox's metrics are log lines, and a log group's class or an account's policy can make CloudWatch ignore them.
// Operators may read neither setting. So this compares Lambda's own count of sweeps with a metric that each sweep logs.

import { METRIC } from '../../../../lib/telemetry/names.js'
import { functionMetric, ownMetric, readMetrics, sumValues } from '../../shared/aws/metrics.js'
import { ageText } from '../../text.js'
import { type Check, ok, problem, unknown } from '../check.js'
import { LONGEST_INTERVAL } from './functions.js'

const MINUTE = 60_000
/** How late a metric may arrive. Minutes. */
const LONGEST_DELAY = 15

const UNCOUNTED = { cause: 'the sweeper cannot count its rows', fix: 'docs/operations.md#sweeps-incomplete' }
const IGNORED = {
  cause: 'CloudWatch gets no metrics from its log',
  fix: "check the functions' log class and log level, and the account's METRIC_EXTRACTION_POLICY; docs/deploying.md#log-levels-and-classes",
}

/** Reports nothing while the metrics arrive, or if no sweep has succeeded. `sweeps` reports a sweeper that does not run. */
export const missingMetrics: Check = {
  name: 'metrics',
  run: async ({ clients, outbox, clock, alarms }) => {
    const { sweeperFunctionName: sweeper } = outbox
    if (sweeper === undefined) return []
    const name = outbox.name
    const now = clock.now()
    const span = { from: now - (LONGEST_INTERVAL + LONGEST_DELAY) * MINUTE, to: now }
    const { invocations, errors, ages, incomplete } = await readMetrics(clients, span, {
      invocations: functionMetric(sweeper, 'Invocations', 'Sum'),
      errors: functionMetric(sweeper, 'Errors', 'Sum'),
      ages: ownMetric(name, METRIC.oldestPendingAge, 'Maximum'),
      incomplete: ownMetric(name, METRIC.sweepIncomplete, 'Sum'),
    })
    // The sweeps that succeeded after the metric's newest point, newest first.
    const unreported = invocations.filter(
      ({ at, value }) =>
        at > (ages[0]?.at ?? 0) && value > sumValues(errors.filter((error) => error.at === at)),
    )
    const since = unreported.at(-1)?.at
    if (since === undefined) return []
    if (now - since < LONGEST_DELAY * MINUTE)
      return ages.length > 0
        ? []
        : unknown(`None yet: they can arrive ${LONGEST_DELAY} minutes after the first sweep`)
    const { cause, fix } = incomplete.some(({ at, value }) => at >= since && value > 0) ? UNCOUNTED : IGNORED
    const what = `The sweeper runs, but there has been no ${METRIC.oldestPendingAge} for ${ageText(Math.round((now - since) / 1_000))}: ${cause}`
    // The check `alarms` says why they cannot be read.
    const watching = (await alarms().catch(() => undefined))?.ofOutbox(name)
    if (watching === undefined) return unknown(`${what}. The outbox's alarms cannot be read`, fix)
    return watching.length === 0
      ? ok(`${what}. The outbox has no alarms that need it`)
      : problem(`${what}. Alarms that lack their metric cannot fire`, fix)
  },
}
