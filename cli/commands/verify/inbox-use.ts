// A missing record proves a loss only if the function writes records. A stack cannot show that: an app that keeps its own
// queue changes the handler later, a rollback brings old code back, and a handler may not call `createConsumer` at all.

import type { StackDeployment } from '../shared/leftovers/stack-history.js'
import type { InboxRecord } from '../shared/outcomes/evidence.js'
import type { Span } from '../shared/rows/retention-periods.js'

const FOREVER = Number.POSITIVE_INFINITY

/** Learns since when a function has used its inbox. All times are milliseconds since the epoch. */
export class InboxUse {
  /** When each version of the function ran alone. Newest first. */
  readonly #versions: (Span & { hasRecorded: boolean })[]
  readonly #mayHaveBypassed: (span: Span) => Promise<boolean>

  /**
   * @param deployments those that changed the function, newest first
   * @param mayHaveBypassed whether other code may have handled messages then. It is asked about versions without a record.
   */
  constructor(deployments: readonly StackDeployment[], mayHaveBypassed: (span: Span) => Promise<boolean>) {
    this.#mayHaveBypassed = mayHaveBypassed
    this.#versions = deployments.map(({ endedAt = FOREVER }, at) => ({
      from: endedAt,
      to: deployments[at - 1]?.startedAt ?? FOREVER,
      hasRecorded: false,
    }))
  }

  /** A record speaks for a version only if its event was both published and handled under it. */
  note(publishedAt: number, record: InboxRecord): void {
    if (record.kind !== 'handled') return
    const handledBy = record.before ?? Date.parse(record.at ?? '')
    const version = this.#versions.find(({ from, to }) => from <= publishedAt && handledBy < to)
    if (version !== undefined) version.hasRecorded = true
  }

  /**
   * The time from which a published event would have left a record. An event can wait in the queue, so that must hold for
   * every version since its publication.
   *
   * @param oldest the earliest publication that matters
   */
  async provenSince(oldest: number): Promise<number> {
    let since = FOREVER
    for (const { from, to, hasRecorded } of this.#versions) {
      if (since <= oldest) break
      if (!hasRecorded && (await this.#mayHaveBypassed({ from: Math.max(from, oldest), to }))) break
      since = from
    }
    return since
  }
}
