// `createConsumer` reports every message in a metric. So if one leaves the queue without a report, other code took it.

import { GetMetricDataCommand, type Metric } from '@aws-sdk/client-cloudwatch'
import { paginate } from '../../../lib/aws/paginate.js'
import { CONSUMER_METRIC, METRICS_DIMENSION, METRICS_NAMESPACE } from '../../../lib/telemetry/names.js'
import type { Consumer } from '../shared/consumers/consumer.js'
import { queueName } from '../shared/consumers/consumer-queue.js'
import type { Span } from '../shared/rows/retention-periods.js'
import type { VerifyContext } from './options.js'

const MINUTE = 60_000
const { handled, duplicate, ignored, held, failed, deadLetters } = CONSUMER_METRIC
const REPORTS: readonly string[] = [handled, duplicate, ignored, held, failed, deadLetters]

/** Whether messages were deleted from its queue in a minute around which it reported none. @throws the SDK's error */
export async function hasUnreportedMessages(
  context: VerifyContext,
  { name, queueUrl }: Pick<Consumer, 'name' | 'queueUrl'>,
  { from, to }: Span,
): Promise<boolean> {
  const span = { from, to: Math.min(to, context.clock.now()) }
  if (span.from > span.to) return false
  const deleted = await activeMinutes(context, span, [
    {
      Namespace: 'AWS/SQS',
      MetricName: 'NumberOfMessagesDeleted',
      Dimensions: [{ Name: 'QueueName', Value: queueName(queueUrl) }],
    },
  ])
  if (deleted.size === 0) return false
  const Dimensions = [{ Name: METRICS_DIMENSION, Value: name }]
  const reported = await activeMinutes(
    context,
    { from: span.from - MINUTE, to: span.to + MINUTE },
    REPORTS.map((MetricName) => ({ Namespace: METRICS_NAMESPACE, MetricName, Dimensions })),
  )
  // A report and its deletion can fall on different sides of a minute's end.
  return [...deleted].some((minute) => [-1, 0, 1].every((offset) => !reported.has(minute + offset)))
}

/** The minutes since the epoch in which one of the metrics was above 0. */
async function activeMinutes(
  { clients }: VerifyContext,
  { from, to }: Span,
  metrics: readonly Metric[],
): Promise<Set<number>> {
  const query = {
    StartTime: new Date(Math.floor(from / MINUTE) * MINUTE),
    EndTime: new Date((Math.floor(to / MINUTE) + 1) * MINUTE),
    MetricDataQueries: metrics.map((metric, at) => ({
      Id: `m${at}`,
      MetricStat: { Metric: metric, Period: 60, Stat: 'Sum' },
    })),
  }
  const pages = paginate('NextToken', (NextToken?: string) =>
    clients.cloudWatch.send(new GetMetricDataCommand({ ...query, NextToken })),
  )
  const minutes = new Set<number>()
  for await (const { MetricDataResults = [] } of pages)
    for (const { Timestamps = [], Values = [] } of MetricDataResults)
      for (const [at, time] of Timestamps.entries())
        if (Values[at]) minutes.add(Math.floor(time.getTime() / MINUTE))
  return minutes
}
