// The recommended alarms only say that events are late. This reads the metrics of the alarms that would say why.

import { OWNER_INDEX } from '../../../../lib/store/layout.js'
import { METRIC } from '../../../../lib/telemetry/names.js'
import { functionMetric, type Metric, ownMetric, readMetrics, sumValues } from '../../shared/aws/metrics.js'
import type { DoctorContext } from '../context.js'

/** With the default schedule, a failing event is tried at least once in this time. Minutes. */
const LOOK_BACK = 30

interface Cause {
  readonly text: string
  /** Its section in the runbook. */
  readonly link: string
  readonly metrics: readonly Metric[]
}

/** Describes the recent failures that can delay events, or returns undefined if there were none. @throws the SDK's error */
export async function findDelayCauses(
  context: DoctorContext,
): Promise<Pick<Cause, 'text' | 'link'> | undefined> {
  const { clients, clock } = context
  const causes = await listCauses(context)
  const all = causes.flatMap(({ metrics }) => metrics)
  const idOf = (metric: Metric): string => `m${all.indexOf(metric)}`
  const span = { from: clock.now() - LOOK_BACK * 60_000, to: clock.now() }
  const values = await readMetrics(
    clients,
    span,
    Object.fromEntries(all.map((metric) => [idOf(metric), metric])),
  )
  const seen = causes.filter(({ metrics }) =>
    metrics.some((metric) => sumValues(values[idOf(metric)] ?? []) > 0),
  )
  const text = `In the last ${LOOK_BACK} minutes, ${seen.map(({ text }) => text).join(', and ')}`
  return seen[0] && { text, link: seen[0].link }
}

/** A cause comes before those that it can explain. */
async function listCauses({ outbox, functions }: DoctorContext): Promise<Cause[]> {
  const relayName = (await functions()).relay?.FunctionName
  const ofRelay = (name: string): Metric[] =>
    relayName === undefined ? [] : [functionMetric(relayName, name, 'Sum')]
  const own = (...names: string[]): Metric[] => names.map((name) => ownMetric(outbox.name, name, 'Sum'))
  const throttles = (dimensions: Metric['dimensions']): Metric[] =>
    ['ReadThrottleEvents', 'WriteThrottleEvents'].map((name) => ({
      namespace: 'AWS/DynamoDB',
      name,
      dimensions: { TableName: outbox.tableName, ...dimensions },
      stat: 'Sum',
    }))
  return [
    { link: 'docs/operations.md#denied', text: 'EventBridge denied events', metrics: own(METRIC.denied) },
    {
      link: 'docs/operations.md#index-throttles',
      text: 'DynamoDB throttled the index',
      metrics: throttles({ GlobalSecondaryIndexName: OWNER_INDEX }),
    },
    {
      link: 'docs/operations.md#table-throttles',
      text: 'DynamoDB throttled the table',
      metrics: throttles({}),
    },
    {
      link: 'docs/operations.md#outage',
      text: 'calls to EventBridge or DynamoDB failed',
      metrics: own(METRIC.outage),
    },
    { link: 'docs/operations.md#relay-errors', text: 'the relay crashed', metrics: ofRelay('Errors') },
    {
      link: 'docs/operations.md#iterator-age',
      text: 'Lambda throttled the relay',
      metrics: ofRelay('Throttles'),
    },
    {
      link: 'docs/operations.md#handed-over',
      text: 'events failed and were left for a retry',
      metrics: own(METRIC.handedOver, METRIC.backedOff),
    },
    {
      link: 'docs/operations.md#sweeps-incomplete',
      text: 'sweeps did not finish',
      metrics: own(METRIC.sweepIncomplete),
    },
  ]
}
