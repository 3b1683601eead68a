import type { Message } from '@aws-sdk/client-sqs'
import type { Clock } from '../../../../lib/util/clock.js'
import { chunk } from '../../../../lib/util/collections.js'
import type { AwsClients } from './clients.js'
import { BATCH, QueueReader, READERS } from './queue-reader.js'

/** How long browsing may take, unless the user asks for more messages. Seconds. */
const USUAL_TIME = 60

/** SQS allows 120,000 messages in flight per queue. */
export const MAX_BROWSED_MESSAGES = 50_000

/** The time to read as many messages as the user asked for, if a call takes up to half a second. Seconds. */
export function browseSeconds(maxRead = 0): number {
  return Math.max(USUAL_TIME, Math.ceil(maxRead / (2 * READERS * BATCH)))
}

/** The first messages must stay hidden until the last are read. They also stay so long if the process is killed. */
export function hiddenSeconds(seconds: number): number {
  return Math.ceil(seconds * 1.5)
}

interface BrowseOptions {
  readonly url: string
  readonly maxMessages: number
  /** @default 60 */
  readonly seconds?: number
  readonly clock: Clock
  /** Whether SQS's counts get the time to catch up. Set it if an exit code depends on `isComplete`. */
  readonly waits?: boolean
  /** Called once for each message, to decide what happens to it. */
  readonly visit: (message: Message) => 'putBack' | 'delete'
  /** Lets the caller stop early, once it has found what it needs. */
  readonly isDone: () => boolean
  /** Called for each message that SQS has really deleted. */
  readonly onDeleted?: (message: Message) => void
}

export interface Browsed {
  readonly deleted: number
  /** False if the queue may have messages that were not read. */
  readonly isComplete: boolean
  /** It stopped while SQS still showed messages. Without that, an incomplete result means that some were hidden. */
  readonly isCut: boolean
}

/**
 * Receives a queue's messages, deletes the ones that `visit` selects, and releases the others.
 * This raises each message's receive count.
 * https://docs.aws.amazon.com/AWSSimpleQueueService/latest/APIReference/API_ChangeMessageVisibilityBatch.html
 *
 * @throws the SDK's error
 */
export async function browseQueue(
  clients: AwsClients,
  { url, maxMessages, seconds = USUAL_TIME, clock, waits, visit, isDone, onDeleted }: BrowseOptions,
): Promise<Browsed> {
  const until = clock.now() + seconds * 1_000
  const reader = new QueueReader(clients, {
    url,
    visibility: hiddenSeconds(seconds),
    clock,
    isStopped: isDone,
  })
  let deleted = 0
  let seen = 0
  try {
    while (!isDone() && seen < maxMessages && clock.now() < until) {
      const messages = await reader.next({ most: maxMessages - seen, passed: seen, waits })
      if (messages.length === 0) return { deleted, isComplete: reader.unseen === 0, isCut: false }
      seen += messages.length
      const gone = messages.filter((message) => visit(message) === 'delete')
      for (const part of chunk(gone, BATCH))
        for (const message of await reader.delete(part)) {
          deleted += 1
          onDeleted?.(message)
        }
    }
    return { deleted, isComplete: false, isCut: true }
  } finally {
    await reader.release()
  }
}
