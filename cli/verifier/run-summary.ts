// Decides what a nightly run tells the alarms.

import { VERIFY_METRIC } from '../../lib/telemetry/names.js'
import type { TelemetrySink } from '../../lib/telemetry/sink.js'
import type { Verification } from '../commands/verify/verification.js'

/** A run leaves the newest events to the next one, so that it need not wait for them. */
export const SKIPPED_MS: number = 5 * 60_000

/** What the function returns, and its last log line. */
export interface RunSummary {
  readonly events: number
  readonly missing: number
  /** Whether the run had no error about a consumer of the outbox's app. */
  readonly completed: boolean
  /** The app's consumers that an error kept the run from checking. */
  readonly unchecked: readonly string[]
}

/**
 * The role cannot read other apps' consumers, so errors about them are normal. An error does not always say whom it
 * hides: it can be about a stack, a subscriber or a namesake. So it counts unless all of the app's consumers were checked.
 *
 * @param consumerNames those of the outbox's app. Two consumers can have the same name.
 */
export function summarizeRun(
  { events, missing, consumers, errors }: Verification,
  consumerNames: readonly string[],
): RunSummary {
  const checkedNames = consumers.filter(({ error }) => error === null).map(({ name }) => name)
  const failures = consumers.length - checkedNames.length
  const isUnchecked = (name: string): boolean =>
    countName(checkedNames, name) < countName(consumerNames, name)
  // Without a failure, a consumer that was not found is not deployed.
  const unchecked = failures === 0 ? [] : [...new Set(consumerNames)].filter(isUnchecked)
  // Each failure has one error. Any further error is about a checked consumer, such as another reader of its queue.
  return { events, missing, completed: unchecked.length === 0 && errors.length === failures, unchecked }
}

function countName(names: readonly string[], name: string): number {
  return names.filter((other) => other === name).length
}

export function emitMetrics(telemetry: TelemetrySink, { missing, completed }: RunSummary): void {
  // A 0 ends the alarm, so only a completed run may report one.
  if (completed || missing > 0) telemetry.level(VERIFY_METRIC.missing, missing)
  telemetry.level(VERIFY_METRIC.completed, Number(completed))
  telemetry.flush()
}
