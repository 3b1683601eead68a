// A redrive in the SQS console leaves no record. It shows only as a decrease of the dead letters in their queue.
//
// The keeper decreases them too, and it can do so in each of its runs. If that counted, a consumer with a steady flow of
// dead letters would never have a cutoff. So each letter that the keeper has written to the bucket explains one that left.

import { type Datapoint, type Metric, queueMetric, readMetrics } from '../aws/metrics.js'
import type { Consumer } from '../deployment/consumer.js'
import { queueName } from '../deployment/consumer-queue.js'
import { LetterBucket } from './letter-bucket.js'
import { METRIC_LAG_MS, type QueueContext } from './queue-backlog.js'

const MINUTE = 60_000

/**
 * For each minute since this time, how many dead letters may have gone back to the consumer's queue.
 *
 * @throws the SDK's error
 */
export async function readPossibleRedrives(
  context: QueueContext,
  consumer: Pick<Consumer, 'deadLetterQueueUrl' | 'bucket'>,
  since: number,
): Promise<Datapoint[]> {
  // The minutes before `since` use up the keeper's moves of that time.
  const from = since - METRIC_LAG_MS
  const decreases = await readDecreases(context, consumer.deadLetterQueueUrl, from)
  if (decreases.length === 0) return []
  using bucket = new LetterBucket(context.clients, consumer.bucket)
  const moves = await bucket.listMoveTimes(from - METRIC_LAG_MS)
  return subtractMoves(decreases, moves).filter(({ at }) => at >= since)
}

/** Oldest first. Hidden letters count too, because the keeper and `verify` hide each one that they read. */
async function readDecreases(
  { clients, clock }: QueueContext,
  queueUrl: string,
  from: number,
): Promise<Datapoint[]> {
  // Averages add up, even if a letter was both visible and hidden within a minute.
  const count = (state: string): Metric =>
    queueMetric(queueName(queueUrl), `ApproximateNumberOfMessages${state}`, 'Average')
  const { visible, hidden } = await readMetrics(
    clients,
    { from, to: clock.now() },
    { visible: count('Visible'), hidden: count('NotVisible') },
  )
  const hiddenAt = new Map(hidden.map(({ at, value }) => [at, value]))
  const totals = visible
    .filter(({ at }) => hiddenAt.has(at))
    .map(({ at, value }) => ({ at, value: Math.round(value + (hiddenAt.get(at) ?? 0)) }))
    .sort((a, b) => a.at - b.at)
  return totals
    .map(({ at, value }, index) => ({ at, value: (totals[index - 1]?.value ?? 0) - value }))
    .filter(({ value }) => value > 0)
}

/** A move shows in SQS's counts in its own minute, or a few minutes later. */
function subtractMoves(decreases: readonly Datapoint[], moves: readonly number[]): Datapoint[] {
  let unused = moves.toSorted((a, b) => a - b)
  return decreases.map(({ at, value }) => {
    unused = unused.filter((movedAt) => movedAt >= at - METRIC_LAG_MS)
    const explained = Math.min(value, unused.filter((movedAt) => movedAt < at + MINUTE).length)
    unused = unused.slice(explained)
    return { at, value: value - explained }
  })
}
