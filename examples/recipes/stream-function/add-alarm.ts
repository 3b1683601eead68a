import { type Alarm, TreatMissingData } from 'aws-cdk-lib/aws-cloudwatch'
import { SnsAction } from 'aws-cdk-lib/aws-cloudwatch-actions'
import type { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda'
import type { ITopic } from 'aws-cdk-lib/aws-sns'

export function addIteratorAgeAlarm(fn: LambdaFunction, topic: ITopic): Alarm {
  const alarm = fn.metric('IteratorAge', { statistic: 'Maximum' }).createAlarm(fn, 'Behind', {
    threshold: 10 * 60_000, // milliseconds
    evaluationPeriods: 1,
    treatMissingData: TreatMissingData.NOT_BREACHING,
  })
  alarm.addAlarmAction(new SnsAction(topic))
  return alarm
}
