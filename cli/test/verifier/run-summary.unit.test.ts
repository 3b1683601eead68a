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
  const verification = { events: 5, missing, consumers: [] } as unknown as Verification
  emitMetrics({ ...silentTelemetry, level }, summarizeRun({ verification, uncheckedInApp }))
  expect(Object.fromEntries(level.mock.calls)).toEqual(metrics)
})

function summarize(...consumers: object[]) {
  const results = consumers.map((consumer) => ({ error: null, unknown: [], ...consumer }))
  const verification = { events: 5, missing: 0, consumers: results } as unknown as Verification
  return summarizeRun({ verification, uncheckedInApp: [] })
}

it('counts the events that left a queue without a record as missing', () => {
  const unknown = [
    { code: 'otherReader', events: 3 },
    { code: 'queued', events: 1 },
  ]
  expect(summarize({ name: 'Mail', unknown })).toMatchObject({ missing: 3, unchecked: ['Mail'] })
})

it("is not completed if it found only other apps' consumers, and could check none", () => {
  const billing = { name: 'Billing', error: 'Denied' }
  expect(summarize(billing)).toMatchObject({ completed: false, unchecked: ['Billing'] })
  expect(summarize(billing, { name: 'Mail' })).toMatchObject({ completed: true, unchecked: [] })
  expect(summarize()).toMatchObject({ completed: true })
})
