// Looks for direct evidence that an event has reached a consumer: an inbox record, a dead letter, the record of a drop,
// or a held copy. `history`, `erase` and `verify` all begin here. This file reads nothing.

import type { Place } from '../../../../lib/consumer/order/order.js'
import type { ShownLetter } from '../consumers/letter.js'
import type { DropRecord } from '../events/drop-records.js'
import { comparePlaces } from '../events/places.js'
import type { Progress } from './evidence.js'
import type { InboxRecord } from './inbox-records.js'
import type { Reopening } from './reopenings.js'

/** What one consumer has stored about one event. */
export interface ArrivalFacts {
  readonly record: InboxRecord
  readonly reopening?: Reopening
  readonly letter?: ShownLetter
  readonly drop?: DropRecord
  /** Whether the event has a held copy that the consumer has not moved past. */
  readonly isHeld: boolean
  /** Milliseconds since the epoch. */
  readonly now: number
}

export type Arrival =
  | Extract<InboxRecord, { kind: 'handled' }>
  | { readonly kind: 'dead'; readonly letter: ShownLetter }
  | { readonly kind: 'dropped'; readonly drop: DropRecord }
  /** An invocation has claimed the event for an outside effect, and has not timed out yet. */
  | { readonly kind: 'running' }
  /** An invocation claimed the event for an outside effect, and has ended without a result. */
  | { readonly kind: 'unfinished' }
  | { readonly kind: 'held' }

/** The strongest evidence wins, because an event can have several copies. */
export function findArrival({
  record,
  reopening,
  letter,
  drop,
  isHeld,
  now,
}: ArrivalFacts): Arrival | undefined {
  if (record.kind === 'handled') return record
  if (record.kind === 'started' && record.until > now) return { kind: 'running' }
  if (letter !== undefined) return { kind: 'dead', letter }
  if (drop !== undefined && isStillDropped(drop, reopening)) return { kind: 'dropped', drop }
  if (record.kind === 'started') return { kind: 'unfinished' }
  return record.kind === 'absent' && isHeld ? { kind: 'held' } : undefined
}

/** An operator who orders another run overrules the drops before it. */
export function isStillDropped({ droppedAt }: DropRecord, reopening: Reopening | undefined): boolean {
  return reopening === undefined || Date.parse(droppedAt) >= reopening.reopenedAt
}

/** Whether an ordered consumer's position is at this place in the aggregate, or after it. */
export function hasPassed({ position }: Pick<Progress, 'position'>, place: Place | undefined): boolean {
  return position !== undefined && place !== undefined && comparePlaces(position, place) >= 0
}
