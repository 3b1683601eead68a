// Decides what a run tells the alarms.

import { VERIFY_METRIC } from '../../lib/telemetry/names.js'
import type { TelemetrySink } from '../../lib/telemetry/sink.js'
import type { Findings } from '../commands/verify/verify.js'

/** A run leaves the newest events to the next one, so that it need not wait for them. */
export const SKIPPED_MS: number = 5 * 60_000

/** What the function returns, and its last log line. */
export interface RunSummary {
  readonly events: number
  /** Includes the events whose messages other code took without a record. */
  readonly missing: number
  /** Whether the run checked all of its events, for every consumer of the outbox's app. */
  readonly completed: boolean
  /** The app's consumers and stacks that the run did not fully check. */
  readonly unchecked: readonly string[]
}

export interface Run {
  readonly findings: Findings
  readonly summary: RunSummary
  /** What the log says after the command's report. */
  readonly notes: readonly string[]
}

export function countMissing({
  verification: { missing, consumers },
}: Pick<Findings, 'verification'>): number {
  return consumers
    .flatMap(({ unknown }) => unknown.filter(({ code }) => code === 'otherReader'))
    .reduce((sum, { events }) => sum + events, missing)
}

/**
 * The role may not read other apps' consumers, so errors about them count only if the run checked no consumer at all.
 *
 * @param isWaiting whether a stack of the app has yet to grant the rights, which explains why none was checked
 */
export function listUnread(
  { verification: { consumers }, uncheckedInApp }: Pick<Findings, 'verification' | 'uncheckedInApp'>,
  isWaiting: boolean,
): string[] {
  const isExcused = isWaiting || consumers.some(({ error }) => error === null)
  return [...new Set([...uncheckedInApp, ...(isExcused ? [] : consumers.map(({ name }) => name))])].sort()
}

export function emitMetrics(telemetry: TelemetrySink, { missing, completed }: RunSummary): void {
  // A 0 ends the alarm, so only a completed run may report one.
  if (completed || missing > 0) telemetry.level(VERIFY_METRIC.missing, missing)
  telemetry.level(VERIFY_METRIC.completed, Number(completed))
  telemetry.flush()
}
