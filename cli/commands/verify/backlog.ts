// SQS cannot say which events a queue holds, and receiving them would use up their tries. So `verify` compares counts: if
// 8 events are outstanding and 1 message waits, at least 7 events are lost. For a smaller loss, see `queue-cutoff.ts`.

import type { Subscriber } from '../shared/aws/custom-bus.js'
import { type Metric, readMetrics } from '../shared/aws/metrics.js'
import { queueAttributes, queueUrl } from '../shared/aws/queues.js'
import { plural } from '../text.js'
import type { CheckedConsumer } from './checked-consumers.js'
import type { VerifyContext } from './options.js'
import type { UnknownReason } from './unknown-reasons.js'

const MINUTE = 60_000
/** How far CloudWatch's newest value can be behind. */
export const METRIC_LAG_MS: number = 3 * MINUTE

/** What is between the bus and the consumer's handler. */
export interface Backlog {
  /** Messages that wait, are in flight or are delayed. */
  readonly queued: number
  /** Messages that EventBridge could not deliver, and put into a dead-letter queue of its own. */
  readonly undelivered: number
  /** Whether a custom bus still has events for the consumer. The bus does not say how many. */
  readonly isOnBus: boolean
  readonly isPaused?: boolean
}

/** How many of the outstanding events are certainly lost. Each held event explains one of the queue's messages. */
export function countShortfall(outstanding: number, held: number, backlog: Backlog): number {
  const { queued, undelivered, isOnBus } = backlog
  return isOnBus ? 0 : Math.max(0, outstanding - Math.max(0, queued - held) - undelivered)
}

/** Says where the outstanding events may still be. */
export function explainBacklog({ queued, undelivered, isOnBus, isPaused }: Backlog): UnknownReason {
  if (isOnBus) return { code: 'subscriberBehind' }
  if (undelivered > 0) return { code: 'undelivered', detail: plural(undelivered, 'message') }
  return { code: isPaused ? 'paused' : 'queued', detail: `${plural(queued, 'message')} still to handle` }
}

/**
 * Counts in the order in which an event travels, so an event that moves on meanwhile is still counted.
 *
 * @throws the SDK's error
 */
export async function readBacklog(context: VerifyContext, checked: CheckedConsumer): Promise<Backlog> {
  const { clients } = context
  const depth = async (url: Promise<string>): Promise<number> => {
    const attributes = await queueAttributes(clients, url)
    const count = (kind: string): number => Number(attributes?.[`ApproximateNumberOfMessages${kind}`] ?? 0)
    return count('') + count('NotVisible') + count('Delayed')
  }
  const behind = await Promise.all(checked.subscribers.map((one) => isBehind(context, one)))
  let undelivered = 0
  for (const arn of checked.subscription.undeliveredArns) undelivered += await depth(queueUrl(clients, arn))
  const queued = await depth(Promise.resolve(checked.consumer.queueUrl))
  const isPaused = checked.consumer.mappingState === 'Disabled'
  return { queued, undelivered, isOnBus: behind.includes(true), isPaused }
}

async function isBehind({ clients, clock }: VerifyContext, subscriber: Subscriber): Promise<boolean> {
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
