// Decides where the checkpoint stops. This file reads nothing.
//
// The checkpoint never passes an event that is neither settled nor stored. So it stops at the earliest of these:
//
// 1. The start of the run, if a consumer could not be read.
// 2. The end of the rows that were read, if the time was up.
// 3. The first event that a consumer's reconciler had no room for.
// 4. The first open event that does not fit into the checkpoint.
//
// The last two are what a long backlog looks like, which is no fault. So the checkpoint has a second time, `newSince`,
// which moves on. A run reads from there first, and gives the time that is left to the rows in between.

import type { Checkpoint } from './checkpoint.js'
import type { OpenEvents } from './open-events.js'

/** How far a run got. Times are milliseconds since the epoch. */
export interface Progress {
  /** The range that the run set out to check. */
  readonly since: number
  readonly until: number
  /** Where the rows began that no run had read. */
  readonly newSince: number
  /** How far the run has read the rows from `since` to `newSince`. */
  readonly rereadUntil: number
  /** How far it has read the rows from `newSince` on. */
  readonly readUntil: number
  readonly hasUnreadConsumer: boolean
  /** When the first event was published that a reconciler had no room for. Infinity if there was none. */
  readonly firstSurplus: number
}

interface NextCheckpoint {
  readonly checkpoint: Pick<Checkpoint, 'until' | 'open' | 'newSince'>
  /** Whether every event up to the end of the range has been read once. */
  readonly hasCaughtUp: boolean
  /** Whether too many events are open, so that the next run reads some rows again. */
  readonly isHeldBack: boolean
}

export function nextCheckpoint(progress: Progress, open: Pick<OpenEvents, 'toCheckpoint'>): NextCheckpoint {
  const { since, until, newSince, rereadUntil, hasUnreadConsumer } = progress
  const withoutGap = rereadUntil < newSince ? rereadUntil : progress.readUntil
  const readUntil = hasUnreadConsumer ? since : withoutGap
  const checkpoint = {
    ...open.toCheckpoint(Math.min(readUntil, progress.firstSurplus)),
    newSince: hasUnreadConsumer ? newSince : progress.readUntil,
  }
  return { checkpoint, hasCaughtUp: checkpoint.newSince >= until, isHeldBack: checkpoint.until < readUntil }
}
