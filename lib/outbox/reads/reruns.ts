// After a conflict, a transaction's callback can run again. But an object from outside it stays as the earlier run has left it:
//
// - A cache in front of `tx.get`, such as a DataLoader, returns the copy that the earlier run has read, and perhaps
//   changed. The rerun does not call `tx.get`, so nothing would guard its put, or a decision that rests on that copy.
// - An aggregate hands out its events only once, as with `pullEvents()`. The rerun would save it without them, or
//   find nothing to save.
//
// Such a rerun does not commit. No further run follows, because it would meet the same object.

import { isOutboxError, OutboxError } from '../../errors.js'
import type { OutboxEvent } from '../../event/event-types.js'
import { countCreatedEvents, findingsOf } from '../../event/validated-event.js'
import { warnOnce } from '../../util/warn-once.js'
import { addressText, type TransactItem, targets } from '../transact-item.js'
import { isAsRead } from './read-guard.js'
import type { Read } from './read-set.js'

// A registered symbol, because a consumer's outbox can come from another copy of this package.
const IS_USED_UP = Symbol.for('serverless-outbox.is-used-up')
const CACHE_FIX: string =
  "If a cache such as a DataLoader is in front of `tx.get`, create that cache inside the transaction's function. " +
  'Otherwise read the item in each run, even if your own query no longer finds it'

/** A read of a run whose commit has failed. */
interface EarlierRead extends Read {
  /** Whether that run wrote the item too. @default false */
  readonly isWritten?: boolean
}

/** What one run of a callback has collected. */
interface Run {
  readonly reads: readonly Read[]
  readonly actions: readonly TransactItem[]
  readonly events: readonly OutboxEvent[]
  readonly hasChanges: boolean
}

/** The runs of one callback whose commits have failed. Create it before the first run, and give it to each transaction. */
export class EarlierRuns {
  readonly #reads: EarlierRead[] = []
  readonly #events: OutboxEvent[] = []
  /** The events up to this number come from outside the callback. */
  readonly #createdBefore: number = countCreatedEvents()
  readonly #isHandler: boolean

  /** @param isHandler whether the callback is a whole handler, which loads its objects anew in each run */
  constructor({ isHandler = false }: { readonly isHandler?: boolean } = {}) {
    this.#isHandler = isHandler
  }

  /** Only this run's stale reads stay marked. */
  add({ reads, actions, events }: Run): void {
    for (const read of this.#reads) read.isStale = false
    this.#reads.push(...reads.map((read) => ({ ...read, isWritten: writes(actions, read) })))
    this.#events.push(...events)
  }

  /** @throws OutboxError CONFLICT if the run depends on an object that an earlier run has used up */
  assertNothingUsedUp(run: Run): void {
    assertNoLostEvent(this.#events, run, this.#createdBefore)
    assertNoCachedRead(this.#reads, run)
    // The missing events may have been made from what an outside object has handed out.
    if (this.#events.length > 0 && run.events.length === 0 && run.hasChanges && !this.#isHandler)
      hintAtLostEvents()
  }
}

/** @throws OutboxError CONFLICT if this run puts an item that only an earlier run has read, or ignores why it runs again */
function assertNoCachedRead(earlierReads: readonly EarlierRead[], state: Run): void {
  if (earlierReads.length === 0) return
  const { reads, actions } = state
  const isCached = (action: TransactItem): boolean =>
    earlierReads.some((read) => targets(action, read)) && !reads.some((read) => targets(action, read))
  if (actions.some((action) => action.Put && isCached(action)))
    throw usedUp(`put an item that only its earlier run had read; nothing was written. ${CACHE_FIX}`)
  if (ignoresChange(earlierReads, state))
    throw usedUp(
      `did not read the item whose change had failed its earlier run; nothing was written. ${CACHE_FIX}`,
    )
}

/**
 * A rerun can have two visible reasons to leave out a changed item. It has read that another item has changed. Or it no
 * longer writes the changed item, and has read a new one, as when it picks another free seat.
 */
function ignoresChange(earlierReads: readonly EarlierRead[], { reads, actions, hasChanges }: Run): boolean {
  const stale = earlierReads.filter(({ isStale }) => isStale)
  if (!hasChanges || stale.length === 0) return false
  const hasGivenUp = stale.every((read) => read.isWritten && !writes(actions, read))
  const latest = new Map(earlierReads.map((read) => [addressText(read), read]))
  return !reads.some((read) => {
    const before = latest.get(addressText(read))
    return before === undefined ? hasGivenUp : before.isStale || !isAsRead(before, read.stored)
  })
}

function writes(actions: readonly TransactItem[], item: Read): boolean {
  return actions.some((action) => action.ConditionCheck === undefined && targets(action, item))
}

/**
 * An event that the callback has created itself may rightly be missing, because the rerun has read new data.
 *
 * @throws OutboxError CONFLICT if an earlier run has published an event from outside the callback, and this one does not
 */
function assertNoLostEvent(
  earlierEvents: readonly OutboxEvent[],
  { events, hasChanges, reads }: Run,
  createdBefore: number,
): void {
  // A rerun without changes may have read that the work is done. Without a read, it cannot know that.
  if (earlierEvents.length === 0 || (!hasChanges && reads.length > 0)) return
  const isFromOutside = (event: OutboxEvent): boolean => (findingsOf(event).serial ?? 0) <= createdBefore
  const published = new Set(events)
  if (earlierEvents.some((event) => isFromOutside(event) && !published.has(event)))
    throw usedUp(
      'left out an event that existed before its first run; nothing was written. Load an object that hands ' +
        'out its events only once, as with `pullEvents()`, inside the callback. If a run may decide against an event, create that event there too',
    )
}

function hintAtLostEvents(): void {
  warnOnce(
    'HINT_ATTEMPT_WITHOUT_EVENTS',
    'With `attempts` or `save`, a callback ran again and added writes but no events, although an earlier run had some. If an ' +
      'object hands out its events only once, as with `pullEvents()`, they are lost. Load and change it inside the ' +
      'callback, or take its events before you call `transact`. If the callback read new data and rightly decided ' +
      'on no event, ignore this, or run Node with `--disable-warning=HINT_ATTEMPT_WITHOUT_EVENTS`',
  )
}

function usedUp(mistake: string): OutboxError {
  const message = `A transaction ran again, and ${mistake}. See docs/unit-of-work.md#mistakes-to-avoid`
  return Object.defineProperty(new OutboxError('CONFLICT', message), IS_USED_UP, { value: true })
}

/** Whether another run would fail in the same way. */
export function isUsedUp(error: unknown): boolean {
  return isOutboxError(error, 'CONFLICT') && IS_USED_UP in error
}
