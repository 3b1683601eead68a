// Tells a new event type from one that already flows. A consumer is owed a new type from its first row, even if the
// writer went live first. Until a consumer has subscribed to a type that already flows, other code may handle it.
//
// Only the rows can tell the two apart. The hourly check sees every row, and keeps each type's first one in its checkpoint.

import { type FirstRow, readSeenTypes } from '../../verifier/checkpoint.js'
import { goOnIfDenied } from '../denied-reads.js'
import type { MatchedEvent } from '../shared/aws/pattern-match.js'
import { type Deployment, once } from '../shared/deployment/deployment.js'
import { isRolledBack } from '../shared/deployment/stack-history.js'
import { isSmallTable, type PublishedEvent, publishedRows } from '../shared/rows/published-rows.js'
import { joined, type Span } from '../shared/rows/retention-periods.js'
import type { VerifyContext } from './options.js'

/** A small table is read whole. In a large one, a type is new if it has no row in at least this time before the release. */
export const LOOK_BACK_MS = 86_400_000

/** Whether no event of this source and type was published before the release began. */
export type IsNewType = (event: MatchedEvent, releasedAt: number) => Promise<boolean>

export class FirstRows {
  readonly #rows: Map<string, FirstRow> = new Map()

  constructor(known: readonly FirstRow[] = []) {
    for (const row of known) this.#add(row)
  }

  /** @param rollbacks a row of those times does not count, because its writer may have been live only until the rollback */
  addPage(page: readonly PublishedEvent[], rollbacks: readonly Span[]): void {
    for (const { source, eventType, publishedAt } of page)
      if (!rollbacks.some(({ from, to }) => from <= publishedAt && publishedAt <= to))
        this.#add([source, eventType, publishedAt])
  }

  hasRowBefore({ source = '', type = '' }: MatchedEvent, time: number): boolean {
    return (this.#rows.get(`${source}\n${type}`)?.[2] ?? time) < time
  }

  list(): FirstRow[] {
    return [...this.#rows.values()]
  }

  #add(row: FirstRow): void {
    const [source, type, publishedAt] = row
    if (!this.hasRowBefore({ source, type }, publishedAt)) this.#rows.set(`${source}\n${type}`, row)
  }
}

/** The deployments of the outbox's stack that have failed. @throws the SDK's error */
export async function readRollbacks({ outbox, history }: Deployment, now: number): Promise<Span[]> {
  const { deployments } = await history(outbox.stack ?? '', { now })
  return deployments
    .filter(isRolledBack)
    .map(({ startedAt, endedAt = now }) => ({ from: startedAt, to: endedAt }))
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
      const rollbacks = await readRollbacks(deployment, clock.now())
      for await (const page of rows.pages()) yield firstRows.addPage(page, rollbacks)
    }
  }

  const searches = new Map<number, { firstRows: FirstRows; steps: AsyncGenerator<void> }>()
  return async (event, releasedAt) => {
    const seen = await readSeen()
    let started = searches.get(releasedAt)
    if (started === undefined) {
      const known = new FirstRows(seen?.firstRows)
      started = { firstRows: known, steps: search(releasedAt, known) }
      searches.set(releasedAt, started)
    }
    const { firstRows, steps } = started
    while (!firstRows.hasRowBefore(event, releasedAt)) if ((await steps.next()).done) break
    return !firstRows.hasRowBefore(event, releasedAt)
  }
}
