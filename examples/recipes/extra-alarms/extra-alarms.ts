import { MathExpression, Metric, TreatMissingData } from 'aws-cdk-lib/aws-cloudwatch'
import { SnsAction } from 'aws-cdk-lib/aws-cloudwatch-actions'
import type { ITopic } from 'aws-cdk-lib/aws-sns'
import { Construct } from 'constructs'
import type { OutboxConsumer } from 'serverless-outbox/cdk'

interface ExtraAlarmsProps {
  readonly consumer: OutboxConsumer
  /** The outbox's `monitoring.topic`, or another topic that CloudWatch may publish to. */
  readonly topic: ITopic
  /** How many events in five minutes are too many. Choose more than the consumer gets at its busiest. */
  readonly tooManyEvents: number
}

/** Alarms for a bad release and for a loop. Each fires after two five-minute periods in a row. */
export class ExtraAlarms extends Construct {
  constructor(scope: Construct, id: string, { consumer, topic, tooManyEvents }: ExtraAlarmsProps) {
    super(scope, id)
    const { queue, consumerName } = consumer
    const twice = { evaluationPeriods: 2, treatMissingData: TreatMissingData.NOT_BREACHING }
    const arrived = queue.metricNumberOfMessagesSent()
    const finished = queue.metricNumberOfMessagesDeleted()
    // The consumer reports this metric only while it retries an event.
    const retryAge = new Metric({
      namespace: 'ServerlessOutbox',
      metricName: 'ConsumerRetryAge',
      dimensionsMap: { service: queue.queueName },
      statistic: 'Maximum',
    })

    const mostlyFailing = new MathExpression({
      expression: 'IF(FILL(retryAge, 0) > 0, FILL(arrived, 0) - 2 * FILL(finished, 0), 0)',
      usingMetrics: { retryAge, arrived, finished },
    }).createAlarm(this, 'MostlyFailing', {
      ...twice,
      threshold: 1,
      alarmDescription: `Most new events of the consumer ${consumerName} fail. Check its log and its last release.`,
    })
    const tooMany = arrived.createAlarm(this, 'TooManyEvents', {
      ...twice,
      threshold: tooManyEvents,
      alarmDescription: `The consumer ${consumerName} gets unusually many events. If they share a correlationId, look for a loop.`,
    })
    for (const alarm of [mostlyFailing, tooMany]) alarm.addAlarmAction(new SnsAction(topic))
  }
}
