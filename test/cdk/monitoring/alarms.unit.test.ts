import { Duration } from 'aws-cdk-lib'
import type { Template } from 'aws-cdk-lib/assertions'
import { Key } from 'aws-cdk-lib/aws-kms'
import { Topic } from 'aws-cdk-lib/aws-sns'
import type { MonitoringProps } from 'serverless-outbox/cdk'
import { describe, expect, it } from 'vitest'
import { kebabCase } from '../../../lib/cdk/monitoring/make-alarms.js'
import { CONSUMER_METRIC, HEARTBEAT, METRIC } from '../../../lib/telemetry/names.js'
import { alarmsOf, setUpMonitoredStack } from '../../support/cdk/monitored-stack.js'
import { resource, setUpOutboxStack } from '../../support/cdk/outbox-stack.js'

const { outbox, consumer, template } = setUpMonitoredStack(
  (stack) => ({ archive: true, encryptionKey: new Key(stack, 'Key'), monitoring: { alarms: 'all' } }),
  { env: { region: 'eu-west-1' } },
)

const ofOutbox = { service: outbox.outboxName }

const outboxMetric = (metric: string): readonly [string, string, object] => [
  'ServerlessOutbox',
  metric,
  ofOutbox,
]

const ref = (idPrefix: string): object => ({ Ref: expect.stringMatching(`^${idPrefix}[0-9A-F]{8}$`) })

const lambdaMetric = (fn: string, metric: string): readonly [string, string, object] => [
  'AWS/Lambda',
  metric,
  { FunctionName: ref(`Outbox${fn}`) },
]

const queueName = (idPrefix: string): object => ({
  'Fn::GetAtt': [expect.stringMatching(`^${idPrefix}[0-9A-F]{8}$`), 'QueueName'],
})

const queueMetric = (path: string): readonly [string, string, object] => [
  'AWS/SQS',
  'ApproximateNumberOfMessagesVisible',
  { QueueName: queueName(`Outbox${path}`) },
]

const synthesised = template()

const alarms = alarmsOf(synthesised)

const heartbeatRule = ref('OutboxMonitoringHeartbeatRule')

const heartbeat = [
  'AWS/Events',
  'MatchedEvents',
  {
    EventBusName: ref('OutboxEventBus'),
    RuleName: { 'Fn::Select': [1, { 'Fn::Split': ['|', heartbeatRule] }] },
  },
] as const

describe('the default alarms', () => {
  it.each([
    // The columns are: name, metric, statistic, period, [m, n] periods, threshold, missing data.
    ['oldest-pending-age', outboxMetric(METRIC.oldestPendingAge), 'Maximum', 60, [1, 1], 300, 'ignore'],
    ['iterator-age', lambdaMetric('Relay', 'IteratorAge'), 'Maximum', 300, [1, 1], 300_000, 'notBreaching'],
    ['relay-errors', lambdaMetric('Relay', 'Errors'), 'Sum', 300, [2, 3], 0, 'notBreaching'],
    ['relay-failures', queueMetric('RelayFailureQueue'), 'Maximum', 300, [1, 1], 0, 'notBreaching'],
    ['handed-over', outboxMetric(METRIC.handedOver), 'Sum', 300, [1, 1], 100, 'notBreaching'],
    ['outage', outboxMetric(METRIC.outage), 'Sum', 300, [3, 3], 0, 'notBreaching'],
    ['denied', outboxMetric(METRIC.denied), 'Sum', 300, [1, 1], 0, 'notBreaching'],
    ['rescued', outboxMetric(METRIC.rescued), 'Sum', 300, [1, 1], 0, 'notBreaching'],
    ['sweeper-errors', lambdaMetric('Sweeper', 'Errors'), 'Sum', 300, [2, 3], 0, 'notBreaching'],
    ['sweeps-incomplete', outboxMetric(METRIC.sweepIncomplete), 'Sum', 300, [3, 3], 0, 'notBreaching'],
    ['records-unreadable', outboxMetric(METRIC.unreadable), 'Sum', 300, [1, 1], 0, 'notBreaching'],
    ['archive-delay', outboxMetric(METRIC.archiveDelay), 'Maximum', 60, [1, 1], 21_600, 'ignore'],
    ['bus-dead-letters', queueMetric('EventBusDeadLetterQueue'), 'Maximum', 300, [1, 1], 0, 'notBreaching'],
    ['dead-letters', outboxMetric(METRIC.dead), 'Maximum', 60, [1, 1], 0, 'ignore'],
    ['notices-waiting', outboxMetric(METRIC.noticesWaiting), 'Minimum', 300, [3, 3], 0, 'ignore'],
    ['redrive-errors', lambdaMetric('Redrive', 'Errors'), 'Sum', 300, [1, 1], 0, 'notBreaching'],
    ['redrives-failed', outboxMetric(METRIC.redriveFailed), 'Sum', 300, [1, 1], 0, 'notBreaching'],
    ['redrives-refused', outboxMetric(METRIC.redriveRefused), 'Sum', 300, [1, 1], 0, 'notBreaching'],
    [
      'consumer-undelivered',
      queueMetric('ShippingUndeliveredQueue'),
      'Maximum',
      300,
      [1, 1],
      0,
      'notBreaching',
    ],
  ] as const)(
    '%s watches the right metric with the right threshold',
    (alarm, [namespace, metric, dimensions], statistic, period, [m, n], threshold, missing) => {
      expect(alarms.get(alarm)).toMatchObject({
        Namespace: namespace,
        MetricName: metric,
        Dimensions: Object.entries(dimensions).map(([Name, Value]) => ({ Name, Value })),
        Statistic: statistic,
        Period: period,
        DatapointsToAlarm: m,
        EvaluationPeriods: n,
        ComparisonOperator: 'GreaterThanThreshold',
        Threshold: threshold,
        TreatMissingData: missing,
      })
    },
  )

  it('consumer-dead-letters adds the letters in the bucket to those in the queue', () => {
    const maximum = (Id: string, Metric: object): object => ({
      Id,
      MetricStat: { Metric, Period: 300, Stat: 'Maximum' },
    })
    expect(alarms.get('consumer-dead-letters')).toMatchObject({
      Metrics: [
        { Expression: 'FILL(queued, 0) + FILL(kept, 0)' },
        maximum('queued', {
          Namespace: 'AWS/SQS',
          MetricName: 'ApproximateNumberOfMessagesVisible',
          Dimensions: [{ Name: 'QueueName', Value: queueName('OutboxShippingDeadLetterQueue') }],
        }),
        maximum('kept', {
          Namespace: 'ServerlessOutbox',
          MetricName: CONSUMER_METRIC.kept,
          Dimensions: [{ Name: 'service', Value: queueName('OutboxShippingQueue') }],
        }),
      ],
      // The keeper reports every three periods, and two more allow for a late run.
      DatapointsToAlarm: 1,
      EvaluationPeriods: 5,
      ComparisonOperator: 'GreaterThanThreshold',
      Threshold: 0,
      TreatMissingData: 'notBreaching',
    })
  })

  it("no-heartbeat counts the heartbeat rule's matches, and treats missing data as a breach", () => {
    const [namespace, metric, dimensions] = heartbeat
    expect(alarms.get('no-heartbeat')).toMatchObject({
      Namespace: namespace,
      MetricName: metric,
      Dimensions: Object.entries(dimensions).map(([Name, Value]) => ({ Name, Value })),
      Statistic: 'Sum',
      Period: 60,
      DatapointsToAlarm: 5,
      EvaluationPeriods: 5,
      ComparisonOperator: 'LessThanThreshold',
      Threshold: 1,
      TreatMissingData: 'breaching',
    })
    expect(resource(synthesised, 'AWS::Events::Rule', 'OutboxMonitoringHeartbeatRule').Properties).toEqual({
      Description: `Counts the heartbeats of the outbox ${outbox.outboxName}`,
      EventBusName: ref('OutboxEventBus'),
      EventPattern: {
        source: [HEARTBEAT.source],
        'detail-type': [HEARTBEAT.detailType],
        // Outboxes may share a bus.
        detail: { outbox: [outbox.outboxName] },
      },
      State: 'ENABLED',
      Targets: [
        {
          Id: 'Target0',
          Arn: { 'Fn::GetAtt': [expect.stringMatching(/^OutboxMonitoringHeartbeatQueue/), 'Arn'] },
        },
      ],
    })
    expect(resource(synthesised, 'AWS::SQS::Queue', 'OutboxMonitoringHeartbeatQueue')).toMatchObject({
      Properties: { MessageRetentionPeriod: 60 },
      DeletionPolicy: 'Delete',
    })
  })

  it.each([
    ['table-throttles', []],
    ['index-throttles', [{ Name: 'GlobalSecondaryIndexName', Value: 'outbox-by-owner' }]],
  ])(
    '%s fills gaps with zero, because DynamoDB reports nothing when there are no throttles',
    (alarm, more) => {
      const Dimensions = expect.arrayContaining([{ Name: 'TableName', Value: ref('OutboxTable') }, ...more])
      const stat = (Id: string, MetricName: string): object => ({
        Id,
        MetricStat: {
          Metric: { Namespace: 'AWS/DynamoDB', MetricName, Dimensions },
          Period: 300,
          Stat: 'Sum',
        },
        ReturnData: false,
      })
      expect(alarms.get(alarm)).toMatchObject({
        Metrics: [
          { Expression: 'FILL(reads, 0) + FILL(writes, 0)' },
          stat('reads', 'ReadThrottleEvents'),
          stat('writes', 'WriteThrottleEvents'),
        ],
        DatapointsToAlarm: 3,
        EvaluationPeriods: 3,
        ComparisonOperator: 'GreaterThanThreshold',
        Threshold: 0,
        TreatMissingData: 'notBreaching',
      })
      expect(alarms.get(alarm)?.Metrics?.at(1)?.MetricStat?.Metric.Dimensions).toHaveLength(1 + more.length)
    },
  )

  it('are all available by name, so that you can add actions', () => {
    const { alarms: ofOutbox = {} } = outbox.monitoring ?? {}
    const ofConsumer = outbox.monitoring?.monitorConsumer(consumer) ?? {}
    const names = [...Object.keys(ofOutbox), ...Object.keys(ofConsumer)].map(kebabCase)
    expect([...alarms.keys()].sort()).toEqual(names.sort())
    expect(names).toHaveLength(22 + 7)
  })

  it('have no actions, and there is no dashboard', () => {
    for (const alarm of alarms.values()) {
      expect(alarm).not.toHaveProperty('AlarmActions')
      expect(alarm).not.toHaveProperty('OKActions')
    }
    expect(outbox.monitoring?.dashboard).toBeUndefined()
    synthesised.resourceCountIs('AWS::CloudWatch::Dashboard', 0)
  })
})

it('every alarm in the ServerlessOutbox namespace watches a metric that the functions emit', () => {
  const emitted: readonly string[] = [...Object.values(METRIC), ...Object.values(CONSUMER_METRIC)]
  const watched = [...alarms.values()].filter(({ Namespace }) => Namespace === 'ServerlessOutbox')
  expect(watched).toHaveLength(12 + 1)
  for (const { MetricName } of watched) expect(emitted).toContain(MetricName)
})

describe('the topic', () => {
  const withTopic = (props: MonitoringProps = {}): Template =>
    setUpMonitoredStack((stack) => ({ monitoring: { topic: new Topic(stack, 'Bell'), ...props } })).template()

  it('is notified by every alarm', () => {
    const alarms = alarmsOf(withTopic())
    expect(alarms.size).toBeGreaterThan(0)
    for (const alarm of alarms.values()) {
      expect(alarm.AlarmActions).toEqual([ref('Bell')])
      expect(alarm).not.toHaveProperty('OKActions')
    }
  })

  it('is also notified when an alarm clears, with `notifyWhenOk`', () => {
    const alarms = alarmsOf(withTopic({ notifyWhenOk: true }))
    expect(alarms.size).toBeGreaterThan(0)
    for (const alarm of alarms.values()) expect(alarm.OKActions).toEqual([ref('Bell')])
  })

  it('adds no permissions to any function', () => {
    const policies = withTopic().findResources('AWS::IAM::Policy')
    expect(policies).toEqual(setUpMonitoredStack().template().findResources('AWS::IAM::Policy'))
  })
})

describe('with a sweep every 30 minutes', () => {
  const props = { sweeper: { interval: Duration.minutes(30) }, monitoring: { alarms: 'all' } } as const
  const rare = alarmsOf(setUpOutboxStack(props).template())

  it.each([
    ['oldest-pending-age', 1800, 1, 3_600],
    ['no-heartbeat', 1800, 5, 1],
    ['sweeps-incomplete', 1800, 2, 0],
    ['outage', 1800, 1, 0],
    ['notices-waiting', 1800, 1, 0],
    ['sweeper-errors', 1800, 3, 0],
    // The relay does not wait for sweeps.
    ['relay-errors', 300, 3, 0],
    ['handed-over', 300, 1, 100],
  ])('%s has a period of %i s', (alarm, period, periods, threshold) => {
    expect(rare.get(alarm)).toMatchObject({
      Period: period,
      EvaluationPeriods: periods,
      Threshold: threshold,
    })
  })
})

it('the props of `monitoring` set the thresholds', () => {
  const configured = alarmsOf(
    setUpOutboxStack({
      monitoring: {
        alarms: 'all',
        oldestPendingAge: Duration.seconds(90),
        iteratorAge: Duration.seconds(20),
        handedOver: 0,
        lasting: Duration.minutes(61),
      },
    }).template(),
  )
  expect(configured.get('oldest-pending-age')).toMatchObject({ Threshold: 90 })
  expect(configured.get('iterator-age')).toMatchObject({ Threshold: 20_000 })
  expect(configured.get('handed-over')).toMatchObject({ Threshold: 0 })
  for (const alarm of [
    'outage',
    'sweeps-incomplete',
    'notices-waiting',
    'table-throttles',
    'index-throttles',
  ])
    expect(configured.get(alarm)).toMatchObject({ EvaluationPeriods: 13, DatapointsToAlarm: 13 })
})
