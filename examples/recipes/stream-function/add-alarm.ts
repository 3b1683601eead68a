import { Duration } from 'aws-cdk-lib'
import { type Alarm, MathExpression, TreatMissingData } from 'aws-cdk-lib/aws-cloudwatch'
import { SnsAction } from 'aws-cdk-lib/aws-cloudwatch-actions'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { ITopic } from 'aws-cdk-lib/aws-sns'

/**
 * Fires when the function is ten minutes behind its stream. Lambda reports `IteratorAge` only after a batch has run, so
 * the alarm also fires after ten minutes of throttles without an invocation. It cannot see a disabled event source.
 */
export function addIteratorAgeAlarm(fn: LambdaFunction, topic: ITopic): Alarm {
  const period = Duration.minutes(10)
  const isBehind = `FILL(age, 0) > ${period.toMilliseconds()}`
  const isThrottled = 'FILL(throttles, 0) > 1 AND FILL(invocations, 0) == 0'
  // A value minus its DIFF is the value of the period before. Throttles in that period began over ten minutes ago.
  const wasThrottled = 'FILL(throttles, 0) - DIFF(FILL(throttles, 0)) > 0'
  const isStuck = new MathExpression({
    label: 'Stuck',
    expression: `IF(${isBehind} OR (${isThrottled} AND ${wasThrottled}), 1, 0)`,
    usingMetrics: {
      age: fn.metric('IteratorAge', { statistic: 'Maximum' }),
      throttles: fn.metricThrottles(),
      invocations: fn.metricInvocations(),
    },
    period,
  })
  const alarm = isStuck.createAlarm(fn, 'Behind', {
    alarmDescription:
      `The stream function ${fn.functionName} is over 10 minutes behind, or has been throttled for that long. ` +
      'The stream deletes each record after 24 hours, and its events are then lost. ' +
      'The steps are in the package serverless-outbox, at docs/operations.md#a-stream-function-is-stuck',
    threshold: 1,
    evaluationPeriods: 1,
    treatMissingData: TreatMissingData.NOT_BREACHING,
  })
  alarm.addAlarmAction(new SnsAction(topic))
  return alarm
}
