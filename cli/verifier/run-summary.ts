// Decides what a nightly run tells the alarms.

import { VERIFY_METRIC } from '../../lib/telemetry/names.js'
import type { TelemetrySink } from '../../lib/telemetry/sink.js'
import type { Findings } from '../commands/verify/verify.js'

/** A run leaves the newest events to the next one, so that it need not wait for them. */
export const SKIPPED_MS: number = 5 * 60_000

/** What the function returns, and its last log line. */
export interface RunSummary {
  readonly events: number
  readonly missing: number
  /** Whether the run checked every consumer of the outbox's app. */
  readonly completed: boolean
  /** The app's consumers and stacks that the run did not fully check. */
  readonly unchecked: readonly string[]
}

/** The role cannot read other apps' consumers, so errors about them are normal, and do not count. */
export function summarizeRun({ verification: { events, missing }, uncheckedInApp }: Findings): RunSummary {
  return { events, missing, completed: uncheckedInApp.length === 0, unchecked: uncheckedInApp }
}

export function emitMetrics(telemetry: TelemetrySink, { missing, completed }: RunSummary): void {
  // A 0 ends the alarm, so only a completed run may report one.
  if (completed || missing > 0) telemetry.level(VERIFY_METRIC.missing, missing)
  telemetry.level(VERIFY_METRIC.completed, Number(completed))
  telemetry.flush()
}
