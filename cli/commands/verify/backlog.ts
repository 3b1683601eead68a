import type { Subscriber } from '../shared/aws/custom-bus.js'
import { readMetrics } from '../shared/aws/metrics.js'
import { queueAttributes, queueUrl } from '../shared/aws/queues.js'
import type { CheckedConsumer } from './checked-consumers.js'
import type { VerifyContext } from './options.js'
import type { Backlog } from './verdict.js'

const MINUTE = 60_000
/** How far CloudWatch's newest value can be behind. */
const METRIC_LAG: number = 3 * MINUTE

/**
 * Counts in the order in which an event travels, so one that moves on meanwhile is still counted.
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

async function isBehind(
  { clients, clock }: VerifyContext,
  { arn, eventBusArn, state }: Subscriber,
): Promise<boolean> {
  if (state !== 'RUNNING') return state !== 'REVOKED'
  const dimensions = {
    EventBus: eventBusArn.split(':event-busv2/')[1],
    Subscriber: arn.split(':subscriber/')[1],
  }
  const span = { from: clock.now() - METRIC_LAG, to: clock.now() }
  const { ages } = await readMetrics(clients, span, {
    ages: { namespace: 'AWS/EventsV2', name: 'ApproximateBacklogAge', dimensions, stat: 'Maximum' },
  })
  // A busy subscriber always has a backlog of a moment.
  return ages.some(({ value }) => value >= MINUTE / 2)
}
