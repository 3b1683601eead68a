import type { Duration } from 'aws-cdk-lib'
import { type IMetric, MathExpression, Metric, type MetricOptions, Stats } from 'aws-cdk-lib/aws-cloudwatch'
import type { IQueue, Queue } from 'aws-cdk-lib/aws-sqs'
import { Construct } from 'constructs'
import { DETAIL_TYPE_MAX_CHARACTERS } from '../../limits.js'
import {
  EVENT_TYPE_DIMENSION,
  METRIC,
  METRICS_DIMENSION,
  METRICS_NAMESPACE,
  type MetricByEventType,
} from '../../telemetry/names.js'

/** The CloudWatch metrics of an outbox. */
export abstract class OutboxMetrics extends Construct {
  /** The dimension value of all metrics. It is unique, and stays the same unless you move the construct. */
  abstract readonly outboxName: string

  /**
   * Returns one of this outbox's metrics by name.
   * @default - the sum of a counter or the maximum of a gauge, over 5 minutes
   */
  metric(name: OutboxMetricName, props?: MetricOptions): Metric {
    return outboxMetric(this.outboxName, name, props)
  }

  /**
   * Returns a metric for one event type. It only has values if the type is in `metricsByEventType`.
   * @default - the sum of counts, the 99th percentile of the latency, over 5 minutes
   */
  metricOfType(eventType: string, name: MetricByEventType, props?: MetricOptions): Metric {
    const metric = this.metric(name, props)
    return metric.with({ dimensionsMap: { ...metric.dimensions, [EVENT_TYPE_DIMENSION]: eventType } })
  }

  // To add a metric, name it in `METRIC` (lib/telemetry/names.ts) and give it a method here. A gauge also goes into `GAUGES`
  // below. Graphs are in dashboard.ts, and alarms in alarms.ts.

  /** Events that EventBridge accepted and that are marked PUBLISHED. @default - the sum, over 5 minutes */
  metricPublished(props?: MetricOptions): Metric {
    return this.metric(METRIC.published, props)
  }

  /**
   * Milliseconds from an event's `occurredAt` to PUBLISHED. That includes a scheduled event's planned delay.
   * @default - the 99th percentile, over 5 minutes
   */
  metricPublishLatency(props?: MetricOptions): Metric {
    return this.metric(METRIC.publishLatency, props)
  }

  /** Entries that were sent again within an invocation. @default - the sum, over 5 minutes */
  metricRetried(props?: MetricOptions): Metric {
    return this.metric(METRIC.retried, props)
  }

  /** Repeated events that a v2 bus dropped. @default - the sum, over 5 minutes */
  metricDeduplicated(props?: MetricOptions): Metric {
    return this.metric(METRIC.deduplicated, props)
  }

  /** The sweeper's heartbeats that a v2 bus accepted. @default - the sum, over 5 minutes */
  metricHeartbeats(props?: MetricOptions): Metric {
    return this.metric(METRIC.heartbeats, props)
  }

  /** Events that can never be delivered. @default - the sum, over 5 minutes */
  metricRejected(props?: MetricOptions): Metric {
    return this.metric(METRIC.rejected, props)
  }

  /** Events that the relay handed over to the sweeper. @default - the sum, over 5 minutes */
  metricHandedOver(props?: MetricOptions): Metric {
    return this.metric(METRIC.handedOver, props)
  }

  /** Accepted events whose row could not be marked: possible duplicates. @default - the sum, over 5 minutes */
  metricMarkFailed(props?: MetricOptions): Metric {
    return this.metric(METRIC.markFailed, props)
  }

  /** How often the relay or sweeper found EventBridge or DynamoDB unavailable. @default - the sum, over 5 minutes */
  metricOutage(props?: MetricOptions): Metric {
    return this.metric(METRIC.outage, props)
  }

  /** Events whose row was gone before they were sent. @default - the sum, over 5 minutes */
  metricVanished(props?: MetricOptions): Metric {
    return this.metric(METRIC.vanished, props)
  }

  /** Stream records and due rows that cannot be processed. @default - the sum, over 5 minutes */
  metricUnreadable(props?: MetricOptions): Metric {
    return this.metric(METRIC.unreadable, props)
  }

  /** Dead letters whose notice has not been sent yet. @default - the sum, over 5 minutes */
  metricNoticeOwed(props?: MetricOptions): Metric {
    return this.metric(METRIC.noticeOwed, props)
  }

  /** Events denied because of a missing permission or a wrong setting. @default - the sum, over 5 minutes */
  metricDenied(props?: MetricOptions): Metric {
    return this.metric(METRIC.denied, props)
  }

  /**
   * Events that became dead letters after failing for too long, outside an outage.
   * @default - the sum, over 5 minutes
   */
  metricGivenUp(props?: MetricOptions): Metric {
    return this.metric(METRIC.givenUp, props)
  }

  /** Deliveries by the sweeper that will be tried again. @default - the sum, over 5 minutes */
  metricBackedOff(props?: MetricOptions): Metric {
    return this.metric(METRIC.backedOff, props)
  }

  /** Events that the sweeper took over because the relay had not delivered them. @default - the sum, over 5 minutes */
  metricRescued(props?: MetricOptions): Metric {
    return this.metric(METRIC.rescued, props)
  }

  /** Published events that went to the archive. @default - the sum, over 5 minutes */
  metricArchived(props?: MetricOptions): Metric {
    return this.metric(METRIC.archived, props)
  }

  /** How many seconds the oldest row is overdue for the archive. @default - the maximum, over 5 minutes */
  metricArchiveDelay(props?: MetricOptions): Metric {
    return this.metric(METRIC.archiveDelay, props)
  }

  /**
   * Events suspected of crashing the process. They are tried last, one at a time.
   * @default - the sum, over 5 minutes
   */
  metricSuspected(props?: MetricOptions): Metric {
    return this.metric(METRIC.suspected, props)
  }

  /** Sweeps that did not finish their work. @default - the sum, over 5 minutes */
  metricSweepIncomplete(props?: MetricOptions): Metric {
    return this.metric(METRIC.sweepIncomplete, props)
  }

  /**
   * Seconds that the oldest event has waited for its delivery. A scheduled event counts from its due time until the
   * sweeper first tries it, and then from its creation.
   * @default - the maximum, over 5 minutes
   */
  metricOldestPendingAge(props?: MetricOptions): Metric {
    return this.metric(METRIC.oldestPendingAge, props)
  }

  /** Events that are waiting for delivery, not counting scheduled ones. @default - the maximum, over 5 minutes */
  metricPending(props?: MetricOptions): Metric {
    return this.metric(METRIC.pending, props)
  }

  /**
   * Events that are scheduled for later. An overdue one counts here until the sweeper first tries it.
   * A count of over 1,000 can be 15 minutes old.
   * @default - the maximum, over 5 minutes
   */
  metricScheduled(props?: MetricOptions): Metric {
    return this.metric(METRIC.scheduled, props)
  }

  /** Dead letters in the table. @default - the maximum, over 5 minutes */
  metricDead(props?: MetricOptions): Metric {
    return this.metric(METRIC.dead, props)
  }

  /** Dead letters whose notice is not in the queue. @default - the maximum, over 5 minutes */
  metricNoticesWaiting(props?: MetricOptions): Metric {
    return this.metric(METRIC.noticesWaiting, props)
  }

  /** Dead letters that were redriven. @default - the sum, over 5 minutes */
  metricRedriven(props?: MetricOptions): Metric {
    return this.metric(METRIC.redriven, props)
  }

  /** Redrive messages that found nothing to do. @default - the sum, over 5 minutes */
  metricRedriveSettled(props?: MetricOptions): Metric {
    return this.metric(METRIC.redriveSettled, props)
  }

  /** Redrive messages that cannot be read, or whose row no longer exists. @default - the sum, over 5 minutes */
  metricRedriveRefused(props?: MetricOptions): Metric {
    return this.metric(METRIC.redriveRefused, props)
  }

  /** Redrive messages that could not be carried out yet. @default - the sum, over 5 minutes */
  metricRedriveFailed(props?: MetricOptions): Metric {
    return this.metric(METRIC.redriveFailed, props)
  }
}

/** Names of the outbox's metrics in CloudWatch. Each has a method of its own, `metricPublished()` and so on. */
export type OutboxMetricName = (typeof METRIC)[keyof typeof METRIC]

/** Metrics that report a current value instead of counting what happened. */
const GAUGES: ReadonlySet<OutboxMetricName> = new Set([
  METRIC.oldestPendingAge,
  METRIC.pending,
  METRIC.scheduled,
  METRIC.dead,
  METRIC.noticesWaiting,
  METRIC.archiveDelay,
])

/** A metric that the outbox's functions emit: the sum of a counter, the maximum of a gauge, or the latency's p99. */
function outboxMetric(outboxName: string, name: OutboxMetricName, options?: MetricOptions): Metric {
  return new Metric({
    namespace: METRICS_NAMESPACE,
    metricName: name,
    dimensionsMap: { [METRICS_DIMENSION]: outboxName },
    statistic: statisticOf(name),
    ...options,
  })
}

function statisticOf(name: OutboxMetricName): string {
  if (name === METRIC.publishLatency) return Stats.percentile(99)
  return GAUGES.has(name) ? Stats.MAXIMUM : Stats.SUM
}

/** Each type adds four custom metrics, which CloudWatch charges for. */
const MAX_TYPES = 20
/**
 * Dimension values only allow these characters.
 * https://docs.aws.amazon.com/AmazonCloudWatch/latest/APIReference/API_Dimension.html
 */
const ASCII = /^[\x20-\x7E]+$/

export function validateMetricsByEventType(types: readonly string[]): string[] {
  if (types.length > MAX_TYPES)
    return [`Expected \`metricsByEventType\` to name ${MAX_TYPES} types at most, got ${types.length}`]
  if (new Set(types).size < types.length) return ['Expected `metricsByEventType` to name each type once']
  return types.flatMap((type, index) =>
    ASCII.test(type) && type.trim() !== '' && type.length <= DETAIL_TYPE_MAX_CHARACTERS
      ? []
      : [
          `Expected \`metricsByEventType[${index}]\` to be 1 to ${DETAIL_TYPE_MAX_CHARACTERS} ASCII characters, got \`${type}\``,
        ],
  )
}

/** The SQS metrics of a consumer, for use in alarms. */
export abstract class ConsumerMetrics extends Construct {
  /** The queue that the handler reads. */
  abstract readonly queue: Queue
  /**
   * Messages that failed on every try. In the SQS console, "Start DLQ redrive" sends them back to the queue. For
   * messages that the consumer itself put here, choose the queue as a custom destination.
   */
  abstract readonly deadLetterQueue: Queue
  /** Events that EventBridge could not put into the queue, with the reason in the message attributes. */
  abstract readonly undeliveredQueue: Queue

  /** Messages that wait for the handler. @default - the maximum, over 5 minutes */
  metricWaiting(props?: MetricOptions): Metric {
    return queueDepth(this.queue, props)
  }

  /** Seconds that the oldest message has waited. @default - the maximum, over 5 minutes */
  metricOldestMessageAge(props?: MetricOptions): Metric {
    return this.queue.metricApproximateAgeOfOldestMessage({ ...MAXIMUM, ...props })
  }

  /** Messages that failed on every try. @default - the maximum, over 5 minutes */
  metricDeadLetters(props?: MetricOptions): Metric {
    return queueDepth(this.deadLetterQueue, props)
  }

  /** Events that EventBridge could not put into the queue. @default - the maximum, over 5 minutes */
  metricUndelivered(props?: MetricOptions): Metric {
    return queueDepth(this.undeliveredQueue, props)
  }
}

const MAXIMUM: MetricOptions = { statistic: 'Maximum' }

/** Adds metrics up, and counts a missing value as 0. */
export function sumOf(label: string, usingMetrics: Record<string, IMetric>, period: Duration): IMetric {
  const expression = Object.keys(usingMetrics)
    .map((id) => `FILL(${id}, 0)`)
    .join(' + ')
  return new MathExpression({ expression, usingMetrics, label, period })
}

export function queueDepth(queue: IQueue, props?: MetricOptions): Metric {
  return queue.metricApproximateNumberOfMessagesVisible({ ...MAXIMUM, ...props })
}

/** A count that a consumer's handler reports. */
export function handlerMetric(
  { consumerName }: { readonly consumerName: string },
  metricName: string,
  props?: MetricOptions,
): Metric {
  return new Metric({
    namespace: METRICS_NAMESPACE,
    metricName,
    dimensionsMap: { [METRICS_DIMENSION]: consumerName },
    statistic: Stats.SUM,
    ...props,
  })
}

/** A metric of ours whose dimension is the queue's name, because consumers in different stacks can have the same name. */
export function queueMetric({ queue }: ConsumerMetrics, metricName: string, props?: MetricOptions): Metric {
  return new Metric({
    namespace: METRICS_NAMESPACE,
    metricName,
    dimensionsMap: { [METRICS_DIMENSION]: queue.queueName },
    ...MAXIMUM,
    ...props,
  })
}

/** https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/metrics-dimensions.html */
export interface TableDimensions {
  readonly TableName: string
  readonly GlobalSecondaryIndexName?: string
}

export function tableMetric(dimensions: TableDimensions, metricName: string, props?: MetricOptions): Metric {
  return new Metric({
    namespace: 'AWS/DynamoDB',
    metricName,
    dimensionsMap: { ...dimensions },
    statistic: Stats.SUM,
    ...props,
  })
}
