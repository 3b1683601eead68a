import type { IndexCount } from '../store/owner-index.js'
import type { Clock } from '../util/clock.js'

/** Milliseconds. */
const MAX_AGE = 15 * 60_000

/**
 * Remembers how many scheduled rows each index partition has. Counting rows costs as much as reading them, and these
 * can wait for months. Only the gauge `EventsScheduled` shows the result, and none of our alarms reads that.
 */
export class ScheduledCounts {
  readonly #clock: Clock
  readonly #counts = new Map<string, { readonly result: IndexCount; readonly at: number }>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns the partition's recent count, or else takes a new one with `count`. */
  async get(shard: string, count: () => Promise<IndexCount>): Promise<IndexCount> {
    const now = this.#clock.now()
    const known = this.#counts.get(shard)
    if (known !== undefined && now - known.at < MAX_AGE) return known.result
    const result = await count()
    // Never reuse a 0, because a sweep sends nothing from a partition that it takes for empty.
    if (result.count > 0) this.#counts.set(shard, { result, at: now })
    return result
  }

  clear(): void {
    this.#counts.clear()
  }
}
