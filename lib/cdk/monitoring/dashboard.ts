import { Stack } from 'aws-cdk-lib'
import {
  type Alarm,
  AlarmStatusWidget,
  Dashboard,
  GraphWidget,
  type IMetric,
  type IWidget,
  type Metric,
  Row,
  Stats,
} from 'aws-cdk-lib/aws-cloudwatch'
import type { IFunction } from 'aws-cdk-lib/aws-lambda'
import type { Construct } from 'constructs'
import { CONSUMER_METRIC } from '../../telemetry/names.js'
import { OUTBOX_INDEX } from '../table/table.js'
import { handlerMetric, queueDepth, type TableDimensions, tableMetric } from './metrics.js'
import type { MonitoredConsumer, MonitoredOutbox } from './monitoring-props.js'

interface DashboardParts {
  /** The widget reads this list at synth, so it also shows an alarm that is added later. */
  readonly alarms: Alarm[]
  readonly consumers: ConsumerRow
  /** The metric that the heartbeat alarm watches. */
  readonly heartbeat: IMetric
}

const WIDTH = 24

/**
 * One screen that follows the flow of events from top to bottom. Writers are not shown, because only the table sees
 * commits.
 */
export function outboxDashboard(
  scope: Construct,
  outbox: MonitoredOutbox,
  { alarms, consumers, heartbeat }: DashboardParts,
): Dashboard {
  const { relayFunction, sweeperFunction, redriveFunction, deadLetterQueue, relayFailureQueue, table } =
    outbox
  const { tableName: TableName } = table
  const { indexName: GlobalSecondaryIndexName } = OUTBOX_INDEX
  // No fixed name: dashboard names are account-wide, and the same stack may be deployed in two Regions.
  const dashboard = new Dashboard(scope, 'Dashboard')
  dashboard.addWidgets(new AlarmStatusWidget({ title: outbox.outboxName, alarms, width: WIDTH, height: 3 }))
  dashboard.addWidgets(
    ...graphRow({
      'Waiting: events': { left: [outbox.metricPending(), outbox.metricScheduled()] },
      'Waiting: age of the oldest (s)': { left: [outbox.metricOldestPendingAge()] },
      'Relay: iterator age (ms)': {
        left: [relayFunction.metric('IteratorAge', { statistic: Stats.MAXIMUM })],
      },
      'Relay: duration (ms), errors': functionGraph(relayFunction),
    }),
  )
  dashboard.addWidgets(
    ...graphRow({
      'Relay: published, retried': { left: [outbox.metricPublished(), outbox.metricRetried()] },
      'Relay: latency p50, p99 (ms)': {
        left: [50, 99].map((percent) =>
          outbox.metricPublishLatency({ statistic: Stats.percentile(percent), label: `p${percent}` }),
        ),
      },
      'Relay: handed over, marks failed, vanished; failure queue': {
        left: [outbox.metricHandedOver(), outbox.metricMarkFailed(), outbox.metricVanished()],
        right: [queueDepth(relayFailureQueue, { label: 'RelayFailureQueue' })],
      },
      'Bus: heartbeats, outages, denied': {
        left: [heartbeat, outbox.metricOutage(), outbox.metricDenied()],
      },
      ...(outbox.customEventBus === undefined
        ? {}
        : { 'Bus: repeats dropped': { left: [outbox.metricDeduplicated()] } }),
    }),
  )
  dashboard.addWidgets(
    ...graphRow({
      'Sweeper: duration (ms), errors': functionGraph(sweeperFunction),
      'Sweeper: rescued, backed off, suspected, unreadable, incomplete': {
        left: [
          outbox.metricRescued(),
          outbox.metricBackedOff(),
          outbox.metricSuspected(),
          outbox.metricUnreadable(),
          outbox.metricSweepIncomplete(),
        ],
      },
      'Dead letters: in the table, rejected, given up': {
        left: [outbox.metricDead(), outbox.metricRejected(), outbox.metricGivenUp()],
      },
      'Notices: waiting, owed, in the queue': {
        left: [
          outbox.metricNoticesWaiting(),
          outbox.metricNoticeOwed(),
          queueDepth(deadLetterQueue, { label: 'DeadLetterQueue' }),
        ],
      },
    }),
  )
  dashboard.addWidgets(consumers)
  dashboard.addWidgets(
    ...graphRow({
      'Redrive: duration (ms), errors': functionGraph(redriveFunction),
      'Redrive: redriven, settled, refused, failed': {
        left: [
          outbox.metricRedriven(),
          outbox.metricRedriveSettled(),
          outbox.metricRedriveRefused(),
          outbox.metricRedriveFailed(),
        ],
      },
      'Table: capacity, throttles': capacityGraph({ TableName }),
      'Index: capacity, throttles': capacityGraph({ TableName, GlobalSecondaryIndexName }),
      ...(outbox.archiveBucket === undefined ? {} : archiveGraph(outbox)),
    }),
  )
  return dashboard
}

function functionGraph(fn: IFunction): Axes {
  return {
    left: [
      fn.metricDuration({ statistic: Stats.percentile(50) }),
      fn.metricDuration({ statistic: 'Maximum' }),
    ],
    right: [fn.metricErrors(), fn.metricThrottles()],
  }
}

function archiveGraph(outbox: MonitoredOutbox): Readonly<Record<string, Axes>> {
  return {
    'Archive: events; delay (s)': { left: [outbox.metricArchived()], right: [outbox.metricArchiveDelay()] },
  }
}

function capacityGraph(dimensions: TableDimensions): Axes {
  const metric = (name: string): Metric => tableMetric(dimensions, name)
  return {
    left: [metric('ConsumedReadCapacityUnits'), metric('ConsumedWriteCapacityUnits')],
    right: [metric('ReadThrottleEvents'), metric('WriteThrottleEvents')],
  }
}

/**
 * The graphs of all consumers, including those added after the dashboard. It is empty if there are none. For a consumer
 * in another stack, only the handler's metrics are shown. That stack is deployed later, so the dashboard cannot know
 * its queue names.
 */
export class ConsumerRow implements IWidget {
  readonly #home: Stack
  readonly #consumers: MonitoredConsumer[] = []
  #place = { x: 0, y: 0 }

  constructor(home: Stack) {
    this.#home = home
  }

  add(consumer: MonitoredConsumer): void {
    this.#consumers.push(consumer)
  }

  get width(): number {
    return this.#row().width
  }

  get height(): number {
    return this.#row().height
  }

  position(x: number, y: number): void {
    this.#place = { x, y }
  }

  toJson(): unknown[] {
    const row = this.#row()
    row.position(this.#place.x, this.#place.y)
    return row.toJson()
  }

  #row(): Row {
    const handled = this.#consumers.flatMap(handlerMetrics)
    if (handled.length === 0) return new Row()
    const near = this.#consumers.filter((consumer) => Stack.of(consumer) === this.#home)
    const queues: Readonly<Record<string, Axes>> =
      near.length === 0
        ? {}
        : {
            'Consumers: waiting, and oldest message (s)': {
              left: near.map((consumer) => consumer.metricWaiting({ label: labelled(consumer, 'waiting') })),
              right: near.map((consumer) =>
                consumer.metricOldestMessageAge({ label: labelled(consumer, 'oldest') }),
              ),
            },
            'Consumers: dead letters, undelivered': {
              left: near.flatMap((consumer) => [
                consumer.metricDeadLetters({ label: labelled(consumer, 'dead letters') }),
                consumer.metricUndelivered({ label: labelled(consumer, 'undelivered') }),
              ]),
            },
          }
    return new Row(
      ...graphRow({
        ...backlogGraph(near),
        ...queues,
        'Consumers: handled, duplicates, failed': { left: handled },
      }),
    )
  }
}

function backlogGraph(consumers: readonly MonitoredConsumer[]): Readonly<Record<string, Axes>> {
  const left = consumers.flatMap(
    ({ consumerName: label, subscriber }) =>
      subscriber?.metric('ApproximateBacklogAge', { statistic: Stats.MAXIMUM, label }) ?? [],
  )
  return left.length === 0 ? {} : { 'Subscribers: oldest event on the bus (ms)': { left } }
}

function handlerMetrics(consumer: MonitoredConsumer): IMetric[] {
  const { handled, duplicate, failed } = CONSUMER_METRIC
  return [handled, duplicate, failed].map((name) =>
    handlerMetric(consumer, name, { label: labelled(consumer, name) }),
  )
}

function labelled({ consumerName }: MonitoredConsumer, what: string): string {
  return `${consumerName}: ${what}`
}
const HEIGHT = 5

interface Axes {
  readonly left: readonly IMetric[]
  /** Metrics with a different unit. */
  readonly right?: readonly IMetric[]
}

/** Creates a row of graphs that fills the width of the dashboard. */
function graphRow(graphs: Readonly<Record<string, Axes>>): GraphWidget[] {
  const entries = Object.entries(graphs)
  return entries.map(
    ([title, { left, right = [] }]) =>
      new GraphWidget({
        title,
        left: [...left],
        right: [...right],
        leftYAxis: { min: 0 },
        rightYAxis: { min: 0 },
        width: Math.floor(WIDTH / entries.length),
        height: HEIGHT,
      }),
  )
}
