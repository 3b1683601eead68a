// A FIFO queue of a classic bus gets an event without its envelope, which is where a replay has its mark. So a replay to
// such a queue has this attribute instead. Like the envelope, it stays on a dead letter, and survives a redrive.

import type { QueueRecord } from './queue-record.js'

const REPLAY = 'outboxReplay'

export const REPLAY_ATTRIBUTES: Readonly<Record<string, string>> = { [REPLAY]: 'true' }

export function hasReplayAttribute({ messageAttributes }: QueueRecord): boolean {
  return messageAttributes?.[REPLAY] !== undefined
}
