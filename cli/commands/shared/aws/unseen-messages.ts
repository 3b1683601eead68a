// Compares what browsing a queue has shown with SQS's counts, which can lag by a minute.
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_GetQueueAttributes.html

import type { Clock } from '../../../../lib/util/clock.js'
import type { AwsClients } from './clients.js'
import { queueCounts } from './queues.js'

/** How far the counts can be behind, with a margin. Milliseconds. */
export const COUNT_LAG = 70_000
const POLL_INTERVAL = 2_000

/** A queue that was browsed until a long poll returned nothing. */
export interface BrowsedQueue {
  readonly url: string
  readonly isFifo: boolean
  /** How many messages were seen, and are still there. */
  readonly seen: number
}

export interface Comparison {
  /** All messages, according to SQS. */
  readonly counted: number
  /** About how many of them may be hidden. */
  readonly unseen: number
  /** Whether the counts show nothing that could hide them. The counts are behind then, so waiting settles it. */
  readonly isLagging: boolean
}

/**
 * A message can only hide from a long poll if it is in flight, or behind one of its FIFO group. Without either, a higher
 * count is an old one. But that proves nothing: the message may have been deleted since, or received by someone else.
 *
 * @throws the SDK's error
 */
export async function compareWithCount(
  clients: AwsClients,
  { url, isFifo, seen }: BrowsedQueue,
): Promise<Comparison> {
  const { waiting = 0, inFlight = 0 } = (await queueCounts(clients, Promise.resolve(url))) ?? {}
  const counted = waiting + inFlight
  const canHide = inFlight > 0 || (isFifo && seen > 0)
  return { counted, unseen: Math.max(0, counted - seen), isLagging: counted > seen && !canHide }
}

/**
 * Waits until the counts show nothing hidden, or have had the time to catch up.
 *
 * @throws the SDK's error
 */
export async function awaitCount(
  clients: AwsClients,
  queue: BrowsedQueue,
  clock: Clock,
  isStopped: () => boolean,
): Promise<Comparison> {
  const until = clock.now() + COUNT_LAG
  for (;;) {
    const comparison = await compareWithCount(clients, queue)
    if (comparison.unseen === 0 || isStopped() || clock.now() >= until) return comparison
    await clock.sleep(POLL_INTERVAL)
  }
}
