import { BATCH_GET_MAX_KEYS } from '../../lib/limits.js'
import type { LeftOutReason } from './replay-plan.js'
import type { ReplayedEvent } from './replayed-event.js'

/** A source of delivered events. It always yields them in the same order. */
export interface ReplaySource {
  /**
   * @param after the position of the last processed item. Leave it out to read from the beginning.
   * @throws ReplayError, the SDK's error
   */
  readonly read: (after?: string) => AsyncGenerator<SourceItem, void, undefined>
}

/** One item from a source. Pass its `position` to `read` to continue after it. */
export type SourceItem =
  | {
      readonly kind: 'event'
      readonly event: ReplayedEvent
      readonly position: string
      readonly leftOut?: LeftOutReason
    }
  /** A second copy of an event that was already read. */
  | { readonly kind: 'duplicate'; readonly position: string }
  /** Carries only a position, so that a long stretch without matches can be interrupted and checkpointed. */
  | { readonly kind: 'passed'; readonly position: string }
  /** A row that the outbox has yet to deliver. It has no `event` if the row is not a valid one. */
  | { readonly kind: 'unpublished'; readonly event?: ReplayedEvent; readonly position: string }
  | {
      readonly kind: 'malformed'
      /** Tells the user where the item is: the object and line, or the row. */
      readonly place: string
      /** Never contains the event's payload. */
      readonly reason: string
      readonly position: string
    }

/** Groups the items, so that one read of an inbox covers each group. */
export async function* inBatches(items: AsyncIterable<SourceItem>): AsyncGenerator<SourceItem[]> {
  const batch: SourceItem[] = []
  // A `passed` item stands for a long stretch, after which the run must be able to stop.
  for await (const item of items)
    if (batch.push(item) === BATCH_GET_MAX_KEYS || item.kind === 'passed') yield batch.splice(0)
  if (batch.length > 0) yield batch
}
