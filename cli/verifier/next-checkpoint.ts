// Decides where the checkpoint stops. This file reads nothing.
//
// The checkpoint never passes an event that is neither settled nor stored. So it stops at the earliest of these:
//
// 1. The start of the run, if a consumer could not be read.
// 2. The end of the rows that were read, if the time was up.
// 3. The first event that a consumer's reconciler had no room for.
// 4. The first open event that does not fit into the checkpoint.
//
// The first three leave events without a result. The last one only makes the next run read some rows again.

import type { Checkpoint } from './checkpoint.js'
import type { OpenEvents } from './open-events.js'

/** How far a run got. Times are milliseconds since the epoch. */
export interface Progress {
  /** The range that the run set out to check. */
  readonly since: number
  readonly until: number
  /** The rows that were published before this time have been read. */
  readonly readUntil: number
  readonly hasUnreadConsumer: boolean
  /** When the first event was published that a reconciler had no room for. Infinity if there was none. */
  readonly firstSurplus: number
}

interface NextCheckpoint {
  readonly checkpoint: Pick<Checkpoint, 'until' | 'open'>
  /** Whether every event up to the end of the range has a result. */
  readonly hasJudgedAll: boolean
  /** Whether too many events are open, so that the next run reads some rows again. */
  readonly isHeldBack: boolean
}

export function nextCheckpoint(progress: Progress, open: Pick<OpenEvents, 'toCheckpoint'>): NextCheckpoint {
  const readUntil = progress.hasUnreadConsumer ? progress.since : progress.readUntil
  const judgedUntil = Math.min(readUntil, progress.firstSurplus)
  const checkpoint = open.toCheckpoint(judgedUntil)
  return { checkpoint, hasJudgedAll: judgedUntil >= progress.until, isHeldBack: checkpoint.until < readUntil }
}
