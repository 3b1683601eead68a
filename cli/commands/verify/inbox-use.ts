// An app that keeps its own queue deploys the construct first, and changes the handler later. Until then, and after a
// rollback, old code handles the events without a record. The stack cannot show that, so only a record proves otherwise.
// The same goes for a function without a Node runtime, which may be in another language.

import type { StackDeployment } from '../shared/leftovers/stack-history.js'
import type { InboxRecord } from '../shared/outcomes/evidence.js'

const FOREVER = Number.POSITIVE_INFINITY

/** Learns since when a function has used its inbox. All times are milliseconds since the epoch. */
export class InboxUse {
  /** When each version of the function ran alone. Newest first. */
  readonly #versions: { readonly from: number; readonly to: number; hasRecorded: boolean }[]

  /** @param deployments those that changed the function, newest first */
  constructor(deployments: readonly StackDeployment[]) {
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

  /** An event can wait in the queue, so every version since its publication must have recorded something. */
  isProvenAt(publishedAt: number): boolean {
    const at = this.#versions.findIndex(({ from }) => from <= publishedAt)
    return at >= 0 && this.#versions.slice(0, at + 1).every(({ hasRecorded }) => hasRecorded)
  }
}
