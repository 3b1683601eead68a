// Tells a new event type from one that already flows. A consumer is owed a new type from its first row, even if the
// writer went live first. Until a consumer has subscribed to a type that already flows, other code may handle it.
//
// Only the rows can tell the two apart. The hourly check sees every row, and keeps each type's first one in its checkpoint.
// It also scans the rows from before its start, unless the table is too large. Then it counts no type as new until it
// has run for a day, or since the outbox was created.
//
// A release begins when the outbox's stack is first deployed from an app that has the subscription. For a consumer in
// another app, it begins with that consumer's own deployment.

import { type FirstRow, readSeenTypes } from '../../verifier/checkpoint.js'
import { goOnIfDenied } from '../errors.js'
import type { MatchedEvent } from '../shared/aws/pattern-match.js'
import { listReverts, type ReleaseStart } from '../shared/deployment/announcements.js'
import { type Deployment, once } from '../shared/deployment/deployment.js'
import { isRolledBack } from '../shared/deployment/stack-history.js'
import { isSmallTable, type PublishedEvent, publishedRows } from '../shared/rows/published-rows.js'
import { joined, type Span } from '../shared/rows/retention-periods.js'
import type { VerifyContext } from './options.js'

/** A small table is read whole. In a large one, a type is new if it has no row in at least this time before the release. */
export const LOOK_BACK_MS = 86_400_000

/** Whether no event of this source and type was published before the release began, except during its earlier attempts. */
export type IsNewType = (event: MatchedEvent, release: ReleaseStart) => Promise<boolean>

/** The times in which a writer may have been live only for a while. */
export interface Undone {
  /** The deployments that have failed. Their rows count for no release. */
  readonly rollbacks: readonly Span[]
  /** The releases that a later deployment took back. Their rows don't count when such a release is tried again. */
  readonly reverts: readonly Span[]
}

const isIn = (spans: readonly Span[], at: number): boolean =>
  spans.some(({ from, to }) => from <= at && at <= to)

/** Keeps each type's first row. If that is from a reverted release, it also keeps the first one after the revert. */
export class FirstRows {
  /** Oldest first. */
  readonly #rows: Map<string, FirstRow[]>

  constructor(known: readonly FirstRow[] = []) {
    this.#rows = Map.groupBy(known, ([source, type]) => `${source}\n${type}`)
  }

  addPage(page: readonly PublishedEvent[], { rollbacks, reverts }: Undone): void {
    for (const { source, eventType, publishedAt } of page) {
      const key = `${source}\n${eventType}`
      const rows: FirstRow[] = [...(this.#rows.get(key) ?? []), [source, eventType, publishedAt]]
      const kept: FirstRow[] = []
      for (const row of rows.sort((a, b) => a[2] - b[2])) {
        const last = kept.at(-1)?.[2]
        const isFirst =
          last === undefined || reverts.some(({ from, to }) => from <= last && last <= to && to < row[2])
        if (isFirst && !isIn(rollbacks, row[2])) kept.push(row)
      }
      this.#rows.set(key, kept)
    }
  }

  hasRowBefore(
    { source = '', type = '' }: MatchedEvent,
    { releasedAt, attempts = [] }: ReleaseStart,
  ): boolean {
    const rows = this.#rows.get(`${source}\n${type}`) ?? []
    return rows.some(([, , at]) => at < releasedAt && !isIn(attempts, at))
  }

  list(): FirstRow[] {
    return [...this.#rows.values()].flat()
  }
}

/** @throws the SDK's error */
export async function readUndone({ outbox, history }: Deployment, now: number): Promise<Undone> {
  const { deployments, changes } = await history(outbox.stack ?? '', { now })
  return {
    rollbacks: deployments
      .filter(isRolledBack)
      .map(({ startedAt, endedAt = now }) => ({ from: startedAt, to: endedAt })),
    reverts: listReverts(changes, outbox.sweeperFunctionName),
  }
}

/**
 * For the command. It goes by the checkpoint, so that it finds what the alarm has found, and reads the rows that the
 * checkpoint does not cover. It reads nothing until it is asked.
 *
 * @param since the start of the command's range
 */
export function searchForNewTypes(context: VerifyContext, deployment: Deployment, since: number): IsNewType {
  const readSeen = once(() => readSeenTypes(context).catch(goOnIfDenied))

  /** Each step reads one more page of the rows before the release. */
  async function* search(releasedAt: number, firstRows: FirstRows): AsyncGenerator<void> {
    const { clock } = context
    const seen = await readSeen()
    const lookBack = Math.min(seen ? releasedAt : since, releasedAt - LOOK_BACK_MS)
    const unread = [
      { from: seen?.until ?? releasedAt, to: releasedAt - 1 },
      {
        from: (await isSmallTable(deployment)) ? 0 : lookBack,
        to: Math.min(seen?.since ?? releasedAt, releasedAt) - 1,
      },
    ]
    for (const { from, to } of joined(unread.filter(({ from, to }) => from <= to))) {
      const rows = await publishedRows(deployment, { since: from, until: to, clock })
      const undone = await readUndone(deployment, clock.now())
      for await (const page of rows.pages()) yield firstRows.addPage(page, undone)
    }
  }

  const searches = new Map<number, { firstRows: FirstRows; steps: AsyncGenerator<void> }>()
  return async (event, release) => {
    const { releasedAt } = release
    const seen = await readSeen()
    let started = searches.get(releasedAt)
    if (started === undefined) {
      const known = new FirstRows(seen?.firstRows)
      started = { firstRows: known, steps: search(releasedAt, known) }
      searches.set(releasedAt, started)
    }
    const { firstRows, steps } = started
    while (!firstRows.hasRowBefore(event, release)) if ((await steps.next()).done) break
    return !firstRows.hasRowBefore(event, release)
  }
}
