import { type DeadLetterQueue, sendNotices } from '../dead-letter/send-notices.js'
import { type ApplyOptions, applyChanges } from '../store/apply-changes.js'
import type { ChangeResult } from '../store/outbox-store.js'
import { keyText } from '../store/row.js'
import { METRIC, METRICS_BY_EVENT_TYPE } from '../telemetry/names.js'
import type { MetricName, TelemetrySink } from '../telemetry/sink.js'
import { deathOf, type Settlement } from './next-step.js'
import type { Outcome } from './outcome.js'
import type { PendingRow } from './pending-row.js'

export interface SettleOptions extends ApplyOptions {
  readonly accepted: AcceptedMemory
  readonly deadLetterQueue: DeadLetterQueue
  readonly tableName: string
  readonly telemetry: TelemetrySink
  /** The metric that counts rows that are left for a later retry. */
  readonly retryMetric: MetricName
}

/**
 * Saves and reports the outcomes, and sends a notice for each new dead letter. It remembers events that were accepted
 * but could not be marked. Returns the result for each row that had a change.
 */
export async function settle(
  settled: readonly Settlement[],
  options: SettleOptions,
): Promise<ReadonlyMap<PendingRow, ChangeResult>> {
  const { accepted, deadLetterQueue: queue } = options
  const now = options.clock.now()
  const written = settled.filter(({ change }) => change !== undefined)
  const results = await applyChanges(
    written.flatMap(({ change }) => change ?? []),
    options,
  )
  const resultOf = new Map<PendingRow, ChangeResult>()
  for (const [index, { row }] of written.entries()) {
    const result = results[index]
    if (result !== undefined) resultOf.set(row, result)
  }
  for (const { row, outcome } of written) {
    if (outcome.kind !== 'published') continue
    if (resultOf.get(row)?.kind === 'failed') accepted.add(row)
    else accepted.delete(row)
  }
  reportOutcomes(settled, resultOf, now, options)
  const deaths = written
    .filter(({ row }) => resultOf.get(row)?.kind === 'done')
    .flatMap((settlement) => deathOf(settlement) ?? [])
  await sendNotices(deaths, { ...options, queue })
  return resultOf
}

/** Each remembered row takes about a hundred bytes. */
const MAX_ACCEPTED_ROWS = 10_000

/**
 * Remembers rows that the destination accepted but that could not be marked. They come back within seconds from the
 * stream, or within minutes when a lease expires, usually to the same execution environment. Then only the mark is
 * retried. This reduces duplicates but cannot rule them out, because the environment may be gone.
 */
export class AcceptedMemory {
  readonly #rows: Set<string> = new Set()

  has(row: PendingRow): boolean {
    return this.#rows.has(acceptedKey(row))
  }

  add(row: PendingRow): void {
    this.#rows.add(acceptedKey(row))
    for (const oldest of this.#rows) {
      if (this.#rows.size <= MAX_ACCEPTED_ROWS) return
      this.#rows.delete(oldest)
    }
  }

  delete(row: PendingRow): void {
    this.#rows.delete(acceptedKey(row))
  }
}

function acceptedKey(row: PendingRow): string {
  return `${keyText(row.key)}\u0000${row.due}`
}

/** Emits metrics for the outcomes, and logs each event that had a problem. */
function reportOutcomes(
  settled: readonly Settlement[],
  resultOf: ReadonlyMap<PendingRow, ChangeResult>,
  now: number,
  { telemetry, retryMetric }: SettleOptions,
): void {
  // Keyed by event type, with undefined for the total. One value per batch is cheaper than one per event.
  const counts = new Map<string | undefined, Map<MetricName, number>>()
  const count = (eventType: string | undefined, metric: MetricName): void => {
    const ofType = counts.get(eventType) ?? new Map<MetricName, number>()
    counts.set(eventType, ofType.set(metric, (ofType.get(metric) ?? 0) + 1))
  }
  for (const settlement of settled) {
    const { row, outcome } = settlement
    const result = resultOf.get(row)
    const metric = metricOf(settlement, result, retryMetric)
    if (metric !== undefined) count(undefined, metric)
    if (metric !== undefined && isCountedByType(metric)) count(row.event?.type ?? '', metric)
    if (outcome.kind === 'denied') count(undefined, METRIC.denied)
    if (metric === METRIC.published) {
      const occurredAt = Date.parse(row.event?.time ?? '')
      const ofType = telemetry.ofType?.(row.event?.type ?? '')
      for (const sink of Number.isNaN(occurredAt) ? [] : [telemetry, ofType])
        sink?.milliseconds(METRIC.publishLatency, Math.max(0, now - occurredAt))
    }
    reportEvent(settlement, result, telemetry)
  }
  for (const [eventType, ofType] of counts) {
    const sink = eventType === undefined ? telemetry : telemetry.ofType?.(eventType)
    for (const [metric, value] of ofType) sink?.count(metric, value)
  }
}

function isCountedByType(metric: MetricName): boolean {
  return METRICS_BY_EVENT_TYPE.some((name) => name === metric)
}

/** A step that was not written is not counted, except for a failed PUBLISHED mark. */
function metricOf(
  { outcome, change }: Settlement,
  result: ChangeResult | undefined,
  retryMetric: MetricName,
): MetricName | undefined {
  if (outcome.kind === 'published' && result?.kind === 'failed') return METRIC.markFailed
  if (outcome.kind === 'held' || result?.kind !== 'done') return undefined
  if (outcome.kind === 'published') return METRIC.published
  if (outcome.kind === 'rejected') return METRIC.rejected
  return change?.transition === 'die' ? METRIC.givenUp : retryMetric
}

/** Users search their logs for these values, so they keep their released names. */
const LOGGED_OUTCOME: Readonly<Record<Exclude<Outcome['kind'], 'held'>, string>> = {
  published: 'published',
  rejected: 'rejected',
  denied: 'denied',
  'attempt-failed': 'record',
  postponed: 'isolated',
  'queued-behind': 'along',
}

function reportEvent(
  { row, outcome, change }: Settlement,
  result: ChangeResult | undefined,
  telemetry: TelemetrySink,
): void {
  const errorCode =
    'error' in outcome ? outcome.error.code : result?.kind === 'failed' ? result.errorCode : undefined
  if (errorCode === undefined || outcome.kind === 'held') return
  const { eventId, aggregateType, aggregateId } = row.identity
  const fields = {
    eventId,
    aggregateType,
    aggregateId,
    eventType: row.event?.type,
    outcome: LOGGED_OUTCOME[outcome.kind],
    errorCode,
  }
  if (outcome.kind === 'rejected') telemetry.error('An event can never be delivered', fields)
  else if (change?.transition === 'die')
    telemetry.error('An event kept failing and became a dead letter', fields)
  else if (outcome.kind === 'denied')
    telemetry.error('An event was denied; it will be retried until you fix the permission or setting', fields)
  else telemetry.warn('An event could not be delivered or marked as published', fields)
}
