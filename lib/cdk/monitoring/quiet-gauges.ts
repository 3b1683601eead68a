// CloudWatch charges for each hour in which a metric has a value, even if it is 0. But an alarm on a gauge ends only on a 0.

import { Lazy } from 'aws-cdk-lib'
import { CfnAlarm } from 'aws-cdk-lib/aws-cloudwatch'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import { ENVIRONMENT } from '../../environment.js'
import { METRIC } from '../../telemetry/names.js'
import { finalProperty } from '../synth/final-values.js'
import { resourcesIn } from '../synth/resource-type.js'
import type { OutboxMetrics } from './metrics.js'

/** The sweeper's gauges that the recommended alarms don't read. */
const GAUGES: readonly string[] = [METRIC.pending, METRIC.scheduled, METRIC.noticesWaiting]

/** Tells the sweeper to report no 0 for these gauges, unless an alarm of the app reads them: ours, or the user's. */
export function quietUnreadGauges(outbox: OutboxMetrics, sweeper: LambdaFunction): void {
  const produce = (): string | undefined => {
    const read = resourcesIn(outbox.node.root, CfnAlarm)
      .map(metricsOf)
      .filter((metrics) => metrics.includes(`"${outbox.outboxName}"`))
      .join()
    return GAUGES.filter((name) => !read.includes(`"${name}"`)).join(',') || undefined
  }
  sweeper.addEnvironment(ENVIRONMENT.quietGauges, Lazy.uncachedString({ produce }))
}

/** The names and dimensions of the alarm's metrics, as JSON. */
function metricsOf(alarm: CfnAlarm): string {
  return JSON.stringify(['metricName', 'dimensions', 'metrics'].map((name) => finalProperty(alarm, name)))
}
