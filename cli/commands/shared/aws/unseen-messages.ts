// Decides whether a queue has more messages than were seen. A long poll can be empty although messages wait, and SQS's
// counts can lag by a minute, so neither is enough alone.
// https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_GetQueueAttributes.html

import type { Clock } from '../../../../lib/util/clock.js'
import { goOnIfDenied } from '../../errors.js'
import type { Feedback } from '../../operation.js'
import type { AwsClients } from './clients.js'
import { queueCounts } from './queues.js'

/** How far the counts can be behind, with a margin. Milliseconds. */
export const COUNT_LAG = 70_000
const POLL_INTERVAL = 2_000
/** How often an empty poll is repeated at once if the counts contradict it. */
const REPEATED_POLLS = 2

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
 * A message only hides from repeated polls if it is in flight, or behind one of its FIFO group. Without either, a higher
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

interface Confirmation {
  readonly clock: Clock
  /** Whether the counts get the time to catch up. */
  readonly waits: boolean
  /** For a caller that still holds the seen messages: polls again, and says whether a new one came. That ends the check. */
  readonly poll?: () => Promise<boolean>
  readonly isStopped?: () => boolean
  readonly progress?: Feedback['progress']
}

/**
 * Call it after an empty poll. Apart from the seen messages, the queue is empty only once the counts agree.
 *
 * @returns 0 if it is empty, or else about how many messages were not seen
 * @throws the SDK's error
 */
export async function confirmEmpty(
  clients: AwsClients,
  queue: BrowsedQueue,
  { clock, waits, poll, isStopped, progress }: Confirmation,
): Promise<number> {
  const until = clock.now() + COUNT_LAG
  // No poll and no wait can show what is behind a held message of a FIFO group.
  const isBlocked = poll !== undefined && queue.isFifo && queue.seen > 0
  for (let polls = 0; ; polls += 1) {
    const { unseen } = await compareWithCount(clients, queue).catch((error: unknown) => {
      // A role that may receive, but not count, has only the polls to go by.
      if (poll === undefined) throw error
      goOnIfDenied(error)
      return { unseen: polls < REPEATED_POLLS ? 1 : 0 }
    })
    if (unseen === 0 || isBlocked || isStopped?.()) return unseen
    if (poll === undefined || polls >= REPEATED_POLLS) {
      if (!waits || clock.now() >= until) return unseen
      progress?.(() => 'Waiting up to a minute for SQS to count the queue')
      await clock.sleep(POLL_INTERVAL)
    }
    if (await poll?.()) return unseen
  }
}
