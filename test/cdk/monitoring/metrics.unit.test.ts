import { Duration } from 'aws-cdk-lib'
import { describe, expect, it } from 'vitest'
import { METRIC, METRICS_DIMENSION, METRICS_NAMESPACE } from '../../../lib/telemetry/names.js'
import { setUpConsumerStack } from '../../support/cdk/consumer-stack.js'
import { messageOf, setUpOutboxStack } from '../../support/cdk/outbox-stack.js'

it('metricOfType adds the event type as a second dimension', () => {
  const { stack, outbox } = setUpOutboxStack({ metricsByEventType: ['OrderPaid'] })
  const metric = outbox.metricOfType('OrderPaid', METRIC.publishLatency, { period: Duration.minutes(1) })
  expect(stack.resolve(metric.toMetricConfig().metricStat)).toMatchObject({
    metricName: METRIC.publishLatency,
    dimensions: [
      { name: 'eventType', value: 'OrderPaid' },
      { name: 'service', value: outbox.outboxName },
    ],
    statistic: 'p99',
  })
})

const { outbox } = setUpOutboxStack()

describe("the outbox's metrics", () => {
  it.each([
    ['metricPublished', outbox.metricPublished(), METRIC.published, 'Sum'],
    ['metricPublishLatency', outbox.metricPublishLatency(), METRIC.publishLatency, 'p99'],
    ['metricRetried', outbox.metricRetried(), METRIC.retried, 'Sum'],
    ['metricDeduplicated', outbox.metricDeduplicated(), METRIC.deduplicated, 'Sum'],
    ['metricHeartbeats', outbox.metricHeartbeats(), METRIC.heartbeats, 'Sum'],
    ['metricRejected', outbox.metricRejected(), METRIC.rejected, 'Sum'],
    ['metricHandedOver', outbox.metricHandedOver(), METRIC.handedOver, 'Sum'],
    ['metricMarkFailed', outbox.metricMarkFailed(), METRIC.markFailed, 'Sum'],
    ['metricOutage', outbox.metricOutage(), METRIC.outage, 'Sum'],
    ['metricVanished', outbox.metricVanished(), METRIC.vanished, 'Sum'],
    ['metricUnreadable', outbox.metricUnreadable(), METRIC.unreadable, 'Sum'],
    ['metricNoticeOwed', outbox.metricNoticeOwed(), METRIC.noticeOwed, 'Sum'],
    ['metricDenied', outbox.metricDenied(), METRIC.denied, 'Sum'],
    ['metricGivenUp', outbox.metricGivenUp(), METRIC.givenUp, 'Sum'],
    ['metricBackedOff', outbox.metricBackedOff(), METRIC.backedOff, 'Sum'],
    ['metricSuspected', outbox.metricSuspected(), METRIC.suspected, 'Sum'],
    ['metricSweepIncomplete', outbox.metricSweepIncomplete(), METRIC.sweepIncomplete, 'Sum'],
    ['metricOldestPendingAge', outbox.metricOldestPendingAge(), METRIC.oldestPendingAge, 'Maximum'],
    ['metricPending', outbox.metricPending(), METRIC.pending, 'Maximum'],
    ['metricScheduled', outbox.metricScheduled(), METRIC.scheduled, 'Maximum'],
    ['metricDead', outbox.metricDead(), METRIC.dead, 'Maximum'],
    ['metricNoticesWaiting', outbox.metricNoticesWaiting(), METRIC.noticesWaiting, 'Maximum'],
    ['metricRedriven', outbox.metricRedriven(), METRIC.redriven, 'Sum'],
    ['metricRedriveSettled', outbox.metricRedriveSettled(), METRIC.redriveSettled, 'Sum'],
    ['metricRedriveRefused', outbox.metricRedriveRefused(), METRIC.redriveRefused, 'Sum'],
    ['metricRedriveFailed', outbox.metricRedriveFailed(), METRIC.redriveFailed, 'Sum'],
  ])('%s has the name and dimension that the functions emit', (_, metric, metricName, statistic) => {
    expect(metric).toMatchObject({
      namespace: METRICS_NAMESPACE,
      metricName,
      dimensions: { [METRICS_DIMENSION]: outbox.outboxName },
      statistic,
    })
  })

  it('each have a method', () => {
    for (const name of Object.keys(METRIC)) {
      const method = `metric${name.charAt(0).toUpperCase()}${name.slice(1)}`
      expect(outbox, method).toHaveProperty(method, expect.any(Function))
    }
  })

  it('accept options', () => {
    const metric = outbox.metric(METRIC.published, { period: Duration.minutes(1), statistic: 'Average' })
    expect(metric).toMatchObject({ period: Duration.minutes(1), statistic: 'Average' })
  })
})

it.each([
  [Array.from({ length: 21 }, (_, index) => `T${index}`), 'to name 20 types at most, got 21'],
  [['OrderPaid', 'OrderPaid'], 'to name each type once'],
  [['OrderPaid', 'Größe'], '`metricsByEventType[1]` to be 1 to 128 ASCII characters, got `Größe`'],
  [[' '], '`metricsByEventType[0]`'],
])('rejects `metricsByEventType: %j`', (metricsByEventType, message) => {
  expect(messageOf(() => setUpOutboxStack({ metricsByEventType }))).toContain(message)
})

describe("a consumer's metrics", () => {
  const { consumer } = setUpConsumerStack()

  it.each([
    ['metricWaiting', consumer.metricWaiting(), 'ApproximateNumberOfMessagesVisible', consumer.queue],
    [
      'metricOldestMessageAge',
      consumer.metricOldestMessageAge(),
      'ApproximateAgeOfOldestMessage',
      consumer.queue,
    ],
    [
      'metricDeadLetters',
      consumer.metricDeadLetters(),
      'ApproximateNumberOfMessagesVisible',
      consumer.deadLetterQueue,
    ],
    [
      'metricUndelivered',
      consumer.metricUndelivered(),
      'ApproximateNumberOfMessagesVisible',
      consumer.undeliveredQueue,
    ],
  ])("%s is the maximum of its queue's metric", (_, metric, metricName, queue) => {
    expect(metric).toMatchObject({
      namespace: 'AWS/SQS',
      metricName,
      statistic: 'Maximum',
      dimensions: { QueueName: queue.queueName },
    })
  })

  it('accept options', () => {
    expect(consumer.metricWaiting({ period: Duration.minutes(1), statistic: 'Average' })).toMatchObject({
      period: Duration.minutes(1),
      statistic: 'Average',
    })
  })
})
