// A missing inbox record proves a loss only if the function writes records. A stack cannot show that: an app that keeps
// its own queue changes the handler later, a rollback brings old code back, and a handler may bypass `createConsumer`.
//
// So this file checks each deployed version of the function, from the newest back, and stops at the first suspect one.
// Only events that were published after that version can be missing. A version is suspect in two cases:
//
// - Other code is expected, as during a move, and the version took messages without writing a record
//   (`findRecordedSpan`). That is not a fault, so the check passes.
// - More messages left the queue than `createConsumer` reported (`soleReaderSince`). A broken release looks like this,
//   so the check fails.

import { goOnIfDenied } from '../errors.js'
import type { Consumer } from '../shared/deployment/consumer.js'
import type { StackDeployment } from '../shared/deployment/stack-history.js'
import type { InboxRecord } from '../shared/outcomes/inbox-records.js'
import type { Span } from '../shared/rows/retention-periods.js'
import type { QueueMetrics } from './queue-metrics.js'

const FOREVER = Number.POSITIVE_INFINITY
const SQS_METRIC_DELAY_MS: number = 5 * 60_000

/** When one version of the function ran alone. */
interface Version extends Span {
  /** The start of the version's deployment. */
  readonly deployedAt: number
  /** The end of the next deployment, until which this version can still take messages. */
  readonly replacedAt: number
  /** When the newest event that this version recorded was published. */
  lastRecorded?: number
}

interface BypassEvidence {
  /** Whether a version without `createConsumer` is normal for this function. */
  readonly mayBypass: boolean
  readonly readQueueMetrics: (span: Span) => Promise<QueueMetrics>
}

/** The app's own queue may still have its old handler, and another language cannot call `createConsumer`. */
export function expectsOtherCode({
  hasOwnMapping,
  runtime,
}: Pick<Consumer, 'hasOwnMapping' | 'runtime'>): boolean {
  return hasOwnMapping === true || (runtime !== undefined && !/^(nodejs|provided)/.test(runtime))
}

/** Learns since when a function has used its inbox. All times are milliseconds since the epoch. */
export class InboxUse {
  /** Newest first. */
  readonly #versions: Version[]
  readonly #evidence: BypassEvidence

  /** @param deployments the deployments that changed the function, newest first */
  constructor(deployments: readonly StackDeployment[], evidence: BypassEvidence) {
    this.#evidence = evidence
    this.#versions = deployments.map(({ startedAt, endedAt = FOREVER }, at) => ({
      deployedAt: startedAt,
      replacedAt: deployments[at - 1]?.endedAt ?? FOREVER,
      from: endedAt,
      to: deployments[at - 1]?.startedAt ?? FOREVER,
    }))
  }

  /** A record counts for a version only if its event was both published and handled under that version. */
  addRecord(publishedAt: number, record: InboxRecord): void {
    if (record.kind !== 'handled') return
    const handledBy = record.before ?? Date.parse(record.at ?? '')
    const version = this.#versions.find(({ from, to }) => from <= publishedAt && handledBy < to)
    if (version !== undefined) version.lastRecorded = Math.max(version.lastRecorded ?? 0, publishedAt)
  }

  /** For each version that wrote a record, when the newest such event was published. */
  listLastRecorded(): number[] {
    return this.#versions.flatMap(({ lastRecorded }) => lastRecorded ?? [])
  }

  /**
   * The publications for which each version should have written a record.
   *
   * @param oldest the earliest publication that matters
   */
  async findRecordedSpan(oldest: number, now: number): Promise<Span> {
    const measuredUntil = now - SQS_METRIC_DELAY_MS
    let until = FOREVER
    const since = await this.#trustedSince(
      oldest,
      async ({ lastRecorded, deployedAt, replacedAt, from, to }) => {
        if (lastRecorded !== undefined || !this.#evidence.mayBypass) return false
        // This version may be other code, so it is cleared only if it took no message. SQS's metrics show that late.
        if (from > measuredUntil) return true
        if (replacedAt > measuredUntil) until = measuredUntil
        // Both versions run during a deployment. The metrics are too coarse to say which took an event of that time.
        if (oldest > to) return this.#mayShow('hasReceives', { from: oldest, to: replacedAt })
        if (await this.#mayShow('hasReceives', { from: Math.max(deployedAt, oldest), to })) return true
        // During the next deployment, a reported message is the next version's.
        return to < replacedAt && this.#mayShow('hasUnreported', { from: to, to: replacedAt })
      },
    )
    return { from: since, to: until }
  }

  async #mayShow(sign: keyof QueueMetrics, span: Span): Promise<boolean> {
    try {
      return (await this.#evidence.readQueueMetrics(span))[sign]
    } catch (error) {
      goOnIfDenied(error)
      return true
    }
  }

  /** The time since which no other code has taken the consumer's messages. */
  soleReaderSince(oldest: number): Promise<number> {
    const { readQueueMetrics } = this.#evidence
    return this.#trustedSince(oldest, async ({ from, to, lastRecorded }) => {
      if (lastRecorded === undefined) return (await readQueueMetrics({ from, to })).hasUnreported
      // This span has a record. So if it has no report, the metrics are switched off.
      const found = await readQueueMetrics({ from: Math.min(from, lastRecorded), to })
      return found.hasReports && found.hasUnreported
    })
  }

  /** An event can wait in the queue, so no version since its publication may be suspect. */
  async #trustedSince(oldest: number, isSuspect: (version: Version) => Promise<boolean>): Promise<number> {
    let since = FOREVER
    for (const version of this.#versions) {
      if (since <= oldest || (await isSuspect({ ...version, from: Math.max(version.from, oldest) }))) break
      since = version.from
    }
    return since
  }
}
