// Counts the messages that are on their way to a consumer's handler.

import type { Clock } from '../../../../lib/util/clock.js'
import type { AwsClients } from '../aws/clients.js'
import type { Subscriber } from '../aws/custom-bus.js'
import { type Datapoint, type Metric, queueMetric, readMetrics } from '../aws/metrics.js'
import { queueAttributes, queueUrl } from '../aws/queues.js'
import { COUNT_LAG } from '../aws/unseen-messages.js'
import type { Consumer } from '../deployment/consumer.js'
import type { Subscription } from '../deployment/expected-delivery.js'

const MINUTE = 60_000
/** How far CloudWatch's newest value can be behind. */
export const METRIC_LAG_MS: number = 3 * MINUTE
/** By this age, an event has crossed the bus and shows in SQS's counts. */
export const MAX_TRANSIT_MS: number = COUNT_LAG + 20_000

export interface QueueContext {
  readonly clients: AwsClients
  readonly clock: Clock
}

export interface SubscribedConsumer {
  readonly subscription: Subscription
  readonly consumer: Consumer
  /** The subscribers that fill the consumer's queue from a v2 bus. */
  readonly subscribers: readonly Subscriber[]
}

/** What is between the bus and the consumer's handler. */
export interface Backlog {
  /** Messages that wait, are in flight or are delayed. */
  readonly queued: number
  /** Messages that EventBridge could not deliver, and put into a dead-letter queue of its own. */
  readonly undelivered: number
  /** Whether a v2 bus still has events for the consumer. The bus does not say how many. */
  readonly isOnBus: boolean
  readonly isPaused?: boolean
}

/**
 * Counts in the order in which an event travels, so an event that moves on meanwhile is still counted.
 *
 * @throws the SDK's error
 */
export async function readBacklog(
  context: QueueContext,
  { consumer, subscription, subscribers }: SubscribedConsumer,
): Promise<Backlog> {
  const { clients } = context
  const depth = async (url: Promise<string>): Promise<number> => {
    const attributes = await queueAttributes(clients, url)
    const count = (kind: string): number => Number(attributes?.[`ApproximateNumberOfMessages${kind}`] ?? 0)
    return count('') + count('NotVisible') + count('Delayed')
  }
  const behind = await Promise.all(subscribers.map((one) => isBehind(context, one)))
  let undelivered = 0
  for (const arn of subscription.undeliveredArns) undelivered += await depth(queueUrl(clients, arn))
  const queued = await depth(Promise.resolve(consumer.queueUrl))
  const isPaused = consumer.mappingState === 'Disabled'
  return { queued, undelivered, isOnBus: behind.includes(true), isPaused }
}

/**
 * Whether one of the messages that a metric has counted may still be in the queue. They are gone if the queue has been
 * empty since.
 *
 * @throws the SDK's error
 */
export async function mayStillBeQueued(
  { clients, clock }: QueueContext,
  queue: string,
  counts: readonly Datapoint[],
): Promise<boolean> {
  const counted = counts.filter(({ value }) => value > 0)
  if (counted.length === 0) return false
  const from = counted.reduce((latest, { at }) => Math.max(latest, at), 0) + METRIC_LAG_MS
  if (from > clock.now()) return true
  const { visible, hidden } = await readMetrics(
    clients,
    { from, to: clock.now() },
    {
      visible: queueMetric(queue, 'ApproximateNumberOfMessagesVisible', 'Maximum'),
      hidden: queueMetric(queue, 'ApproximateNumberOfMessagesNotVisible', 'Maximum'),
    },
  )
  const hiddenAt = new Map(hidden.map(({ at, value }) => [at, value]))
  return !visible.some(({ at, value }) => value === 0 && hiddenAt.get(at) === 0)
}

async function isBehind({ clients, clock }: QueueContext, subscriber: Subscriber): Promise<boolean> {
  if (subscriber.state !== 'RUNNING') return subscriber.state !== 'REVOKED'
  const span = { from: clock.now() - METRIC_LAG_MS, to: clock.now() }
  const { ages } = await readMetrics(clients, span, { ages: subscriberAgeMetric(subscriber) })
  // A busy subscriber always has a backlog of a moment.
  return ages.some(({ value }) => value >= MINUTE / 2)
}

/** The age of the oldest event that the subscriber has not delivered, in milliseconds. */
export function subscriberAgeMetric({ arn, eventBusArn }: Subscriber): Metric {
  const dimensions = {
    EventBus: eventBusArn.split(':event-busv2/')[1],
    Subscriber: arn.split(':subscriber/')[1],
  }
  return { namespace: 'AWS/EventsV2', name: 'ApproximateBacklogAge', dimensions, stat: 'Maximum' }
}
