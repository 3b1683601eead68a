import { randomUUID } from 'node:crypto'
import { CloudWatchClient, GetMetricDataCommand } from '@aws-sdk/client-cloudwatch'
import { customBusEntry } from '../../../../lib/destination/custom-bus-destination.js'
import { defineEvent } from '../../../../lib/event/define-event.js'
import { detailText } from '../../../../lib/event/detail.js'
import { CannotRun, type Check, type CheckContext, type Finding } from '../../check.js'
import { poll, type Shared, shared } from '../context.js'
import { mustPublish, PAGE, sourceOf, type TestEvent } from './experiment.js'

const SAMPLE_EVENTS = 100
const DATA_BYTES = 200
/** The sweeper's heartbeats may share the sample's minute. */
const MAX_HEARTBEATS = 3

const OrderPlaced = defineEvent('OrderPlaced', {
  version: 1,
  aggregateType: 'Order',
  schema: { '~standard': { version: 1, vendor: 'acceptance', validate: (value: unknown) => ({ value }) } },
})

/** A small event, as the relay sends it. */
function sampleEvent(): TestEvent {
  const data = { text: 'x'.repeat(DATA_BYTES - '{"text":""}'.length) }
  const event = OrderPlaced.create({ aggregateId: randomUUID(), aggregateVersion: 1, data })
  const { eventId: id, eventType: type, occurredAt: time } = event
  const detail = detailText(event, { eventIndex: 0, eventCount: 1 }, id)
  const aggregate = `Order#${event.aggregateId}`
  return { id, entry: customBusEntry({ id, type, time, detail, aggregate, source: sourceOf('Unheard') }) }
}

const sample = shared((context) => mustPublish(context, Array.from({ length: SAMPLE_EVENTS }, sampleEvent)))

/**
 * Every other check awaits this before it publishes. AWS reports stored bytes only for the whole bus, so the sample needs
 * a minute to itself. New subscribers and roles become active in the meantime.
 */
export const quietMinute: Shared<void> = shared(async (context) => {
  await Promise.allSettled([sample(context)])
  await context.clock.sleep(65_000)
})

/** How far before and after now to read metrics. It allows for a machine whose clock is wrong. Milliseconds. */
const WINDOW = 30 * 60_000

/** The metric's sum for each minute, oldest first. */
export async function sumsOf(
  { client, clock }: CheckContext,
  MetricName: string,
  dimensions: Readonly<Record<string, string>>,
): Promise<Map<number, number>> {
  const Dimensions = Object.entries(dimensions).map(([Name, Value]) => ({ Name, Value }))
  const MetricStat = {
    Metric: { Namespace: 'AWS/EventsV2', MetricName, Dimensions },
    Period: 60,
    Stat: 'Sum',
  }
  const { MetricDataResults } = await client(CloudWatchClient).send(
    new GetMetricDataCommand({
      MetricDataQueries: [{ Id: 'sums', MetricStat }],
      ScanBy: 'TimestampAscending',
      StartTime: new Date(clock.now() - WINDOW),
      EndTime: new Date(clock.now() + WINDOW),
    }),
  )
  const { Timestamps = [], Values = [] } = MetricDataResults?.[0] ?? {}
  return new Map(Timestamps.map((time, index) => [time.getTime(), Values[index] ?? 0]))
}

async function billedSize(context: CheckContext): Promise<Finding> {
  await sample(context)
  await quietMinute(context)
  const dimensions = { EventBus: context.output('Bus').replace(/^.*:event-busv2\//, '') }
  const bytesPerEvent = async (): Promise<number> => {
    const counts = await sumsOf(context, 'PublishEventsEntryCount', dimensions)
    const [minute, count = 0] = [...counts].find(([, entries]) => entries >= SAMPLE_EVENTS) ?? []
    if (minute === undefined || count > SAMPLE_EVENTS + MAX_HEARTBEATS) return 0
    const stored = await sumsOf(context, 'PublishEventsIngressBytes', dimensions)
    return Math.round((stored.get(minute) ?? 0) / count)
  }
  const bytes = await poll(context, { within: 300, every: 30 }, bytesPerEvent, (size) => size >= DATA_BYTES)
  if (bytes < DATA_BYTES)
    throw new CannotRun('CloudWatch showed no minute that contains only the sample events.')
  return {
    actual: `stored size rounds up to ${Math.ceil(bytes / 1024)} KB`,
    detail: `About ${bytes} bytes stored for ${DATA_BYTES} bytes of data, by PublishEventsIngressBytes. The bill itself was not read.`,
  }
}

export const BILLED_SIZE: Check = {
  id: 'custom-billed-size',
  kind: 'observation',
  assumption: 'Is an event with 200 bytes of data billed as 1 KB or 2 KB?',
  dependents: [PAGE, 'bench/money/prices.ts'],
  expected: 'stored size rounds up to 1 KB',
  run: billedSize,
}
