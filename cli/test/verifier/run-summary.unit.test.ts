import { expect, it, vi } from 'vitest'
import { silentTelemetry } from '../../../lib/telemetry/sink.js'
import type { Verification } from '../../commands/verify/verification.js'
import { emitMetrics, summarizeRun } from '../../verifier/run-summary.js'

it.each<[number, string[], object]>([
  [0, [], { EventsMissing: 0, VerifyCompleted: 1 }],
  [0, ['Mail'], { VerifyCompleted: 0 }],
  [2, ['Mail'], { EventsMissing: 2, VerifyCompleted: 0 }],
])('emits the metrics of a run with %i missing and %j unchecked', (missing, uncheckedInApp, metrics) => {
  const level = vi.fn()
  const verification = { events: 5, missing } as Verification
  emitMetrics({ ...silentTelemetry, level }, summarizeRun({ verification, missed: [], uncheckedInApp }))
  expect(Object.fromEntries(level.mock.calls)).toEqual(metrics)
})
