// Remembers when each event type was first published, so that a run can tell a new type from one that already flows
// (`commands/verify/new-types.ts`). This file reads nothing.

import type { MatchedEvent } from '../commands/shared/aws/pattern-match.js'
import type { ReleaseStart } from '../commands/shared/deployment/announcements.js'
import { type Subscription, wantsNow } from '../commands/shared/deployment/expected-delivery.js'
import { FirstRows, LOOK_BACK_MS } from '../commands/verify/new-types.js'
import { type Checkpoint, type FirstRow, MAX_TYPES_CHARACTERS } from './checkpoint.js'

type Stored = NonNullable<Checkpoint['types']>

/** No type counts as new any more, because one that is not stored may have flowed for years. */
const TOO_MANY: Stored = { since: Number.MAX_SAFE_INTEGER, firstRows: [] }

/** Times are milliseconds since the epoch. */
export class SeenTypes {
  readonly rows: FirstRows
  #since: number

  /** @param start where the run begins to read new rows */
  constructor(stored: Stored | undefined, start: number) {
    this.rows = new FirstRows(stored?.firstRows)
    this.#since = stored?.since ?? start
  }

  /** Notes that some rows before this time were not read. */
  passOver(until: number): void {
    this.#since = Math.max(this.#since, until)
  }

  /** The table may have unread rows before this time. Undefined if it has none, or if reading them would be of no use. */
  get unreadUntil(): number | undefined {
    return this.#since === 0 || this.#since === TOO_MANY.since ? undefined : this.#since
  }

  noteAllRead(): void {
    this.#since = 0
  }

  /**
   * The rows before the release must have been added. If too little of that time was read, any type may have flowed.
   *
   * @param lookBack may read the rows before `unreadUntil`
   */
  async isNew(event: MatchedEvent, release: ReleaseStart, lookBack: () => Promise<void>): Promise<boolean> {
    if (this.rows.hasRowBefore(event, release)) return false
    await lookBack()
    return this.#since <= release.releasedAt - LOOK_BACK_MS && !this.rows.hasRowBefore(event, release)
  }

  /**
   * A run between the deployments of a writer and its consumer settles the new type's events as unwanted. This returns
   * when the first such event may have been published, or Infinity.
   *
   * @param lastReadAt when a run last read the consumers' deployments
   */
  findFirstOwed(subscriptions: readonly Subscription[], lastReadAt: number): number {
    let first = Number.POSITIVE_INFINITY
    for (const subscription of subscriptions)
      for (const { releasedAt, attempts, settledAt = 0 } of subscription.periods) {
        if (releasedAt === undefined || settledAt < lastReadAt) continue
        for (const [source, type, publishedAt] of this.rows.list())
          if (
            !this.rows.hasRowBefore({ source, type }, { releasedAt, attempts }) &&
            wantsNow(subscription, { source, type }) !== 'no'
          )
            first = Math.min(first, Math.max(publishedAt, releasedAt))
      }
    return first
  }

  /** The types that a consumer may be owed once its stack is deployed, if their first row is older than `until`. */
  async listNew(
    awaited: readonly ReleaseStart[],
    until: number,
    lookBack: () => Promise<void>,
  ): Promise<FirstRow[]> {
    const found = new Set<FirstRow>()
    for (const release of awaited)
      for (const row of this.rows.list()) {
        const [source, type, publishedAt] = row
        const isDue = release.releasedAt <= publishedAt && publishedAt < until
        if (isDue && (await this.isNew({ source, type }, release, lookBack))) found.add(row)
      }
    return [...found]
  }

  toStored(): Stored {
    const firstRows = this.rows.list()
    const fits = JSON.stringify(firstRows).length <= MAX_TYPES_CHARACTERS
    return fits ? { since: this.#since, firstRows } : TOO_MANY
  }
}
