// Detects other code that takes a consumer's messages.
//
// `createConsumer` reports every message in a metric, and SQS counts every receive and deletion. This file matches the two
// minute by minute, or by longer periods for an old span. If both receives and deletions are left over, some messages
// never reached `createConsumer`.

import { CONSUMER_METRIC } from '../../../lib/telemetry/names.js'
import {
  type Datapoint,
  type Metric,
  ownMetric,
  queueMetric,
  readMetrics,
  shortestPeriod,
  sumValues,
} from '../shared/aws/metrics.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import { queueName } from '../shared/deployment/consumer-queue.js'
import type { Span } from '../shared/rows/retention-periods.js'
import type { VerifyContext } from './options.js'

/** A FIFO message that fails, or gets no turn, holds back the rest of its batch, without a report. */
const FIFO_BATCH = 10

/** What the metrics say about the messages that left a consumer's queue. */
export interface QueueMetrics {
  /** False if the function had no message, or its log level drops the metrics. */
  readonly hasReports: boolean
  readonly hasUnreported: boolean
  /** Whether SQS gave any message to any reader. */
  readonly hasReceives: boolean
}

/**
 * @param formerQueueArns the queues that the consumer had before. Its own metrics count their messages too.
 * @throws the SDK's error
 */
export async function readQueueMetrics(
  { clients, clock }: VerifyContext,
  { name, queueUrl, isFifo }: Pick<Consumer, 'name' | 'queueUrl' | 'isFifo'>,
  span: Span,
  formerQueueArns: readonly string[] = [],
): Promise<QueueMetrics> {
  const period = shortestPeriod(span.from, clock.now())
  const [from, to] = [Math.floor(span.from / period) * period, Math.min(span.to, clock.now())]
  if (from > to) return { hasReports: false, hasUnreported: false, hasReceives: false }
  const range = { from: from - period, to: to + period, period }
  const { received, deleted, handled, duplicate, ignored, held, failed, dead } = await readMetrics(
    clients,
    range,
    {
      ...trafficMetrics(queueUrl),
      handled: ownMetric(name, CONSUMER_METRIC.handled, 'Sum'),
      duplicate: ownMetric(name, CONSUMER_METRIC.duplicate, 'Sum'),
      ignored: ownMetric(name, CONSUMER_METRIC.ignored, 'Sum'),
      held: ownMetric(name, CONSUMER_METRIC.held, 'Sum'),
      failed: ownMetric(name, CONSUMER_METRIC.failed, 'Sum'),
      dead: ownMetric(name, CONSUMER_METRIC.deadLetters, 'Sum'),
    },
  )
  for (const arn of formerQueueArns) {
    const former = await readMetrics(clients, range, trafficMetrics(arn))
    received.push(...former.received)
    deleted.push(...former.deleted)
  }
  const done = [...handled, ...duplicate, ...ignored]
  const stayed = [...held, ...failed].map(({ at, value }) => ({
    at,
    value: value * (isFifo ? FIFO_BATCH : 1),
  }))
  // A receive can count in the period before the span: its poll begins before the event is marked as published.
  const receives = received.filter(({ at }) => at <= to)
  const deletions = deleted.filter(({ at }) => at >= from && at <= to)
  // Either alone has other causes. A crash adds receives. A FIFO retry adds deletions, and so does a dropped response.
  const hasUnreported =
    countUnreported(receives, [...done, ...stayed], period) > 0 &&
    countUnreported(deletions, [...done, ...dead], period) > 0
  return { hasReports: done.length + stayed.length > 0, hasUnreported, hasReceives: sumValues(receives) > 0 }
}

/** @param queue its URL or ARN */
function trafficMetrics(queue: string): Record<'received' | 'deleted', Metric> {
  return {
    received: queueMetric(queueName(queue), 'NumberOfMessagesReceived', 'Sum'),
    deleted: queueMetric(queueName(queue), 'NumberOfMessagesDeleted', 'Sum'),
  }
}

/** What is left of SQS's counts once each report has explained one. The two can be a period apart. */
export function countUnreported(
  counts: readonly Datapoint[],
  reports: readonly Datapoint[],
  period: number,
): number {
  const unused = new Map<number, number>()
  for (const { at, value } of reports) unused.set(at, (unused.get(at) ?? 0) + value)
  let total = 0
  for (const { at, value } of counts.toSorted((a, b) => a.at - b.at)) {
    let rest = value
    for (const start of [at - period, at, at + period]) {
      const available = unused.get(start) ?? 0
      unused.set(start, Math.max(0, available - rest))
      rest = Math.max(0, rest - available)
    }
    total += rest
  }
  return total
}
