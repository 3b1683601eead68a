// SQS cannot say which events a queue holds, and receiving them would use up their tries. So `verify` compares counts: if
// 8 events are outstanding and 1 message waits, at least 7 events are lost. For a smaller loss, see
// `shared/consumers/queue-cutoff.ts`.

import type { Backlog } from '../shared/consumers/queue-backlog.js'
import { plural } from '../text.js'
import type { UnknownReason } from './unknown-reasons.js'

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
