import { expect, it, vi } from 'vitest'
import { silentTelemetry } from '../../../lib/telemetry/sink.js'
import type { Verification } from '../../commands/verify/verification.js'
import { countMissing, emitMetrics, listUnread } from '../../verifier/run-summary.js'

it.each<[number, boolean, object]>([
  [0, true, { EventsMissing: 0, VerifyCompleted: 1 }],
  [0, false, { VerifyCompleted: 0 }],
  [2, false, { EventsMissing: 2, VerifyCompleted: 0 }],
])('emits the metrics of a run with %i missing, if completed is %s', (missing, completed, metrics) => {
  const level = vi.fn()
  emitMetrics({ ...silentTelemetry, level }, { events: 5, missing, completed, unchecked: [] })
  expect(Object.fromEntries(level.mock.calls)).toEqual(metrics)
})

function findings(...consumers: object[]) {
  const results = consumers.map((consumer) => ({ error: null, unknown: [], ...consumer }))
  return { verification: { missing: 1, consumers: results } as unknown as Verification, uncheckedInApp: [] }
}

it('counts the events that left a queue without a record as missing', () => {
  const unknown = [
    { code: 'otherReader', events: 3 },
    { code: 'queued', events: 1 },
  ]
  expect(countMissing(findings({ name: 'Mail', unknown }))).toBe(4)
})

it("counts other apps' consumers as unread if it could check none, unless its own stack is still to come", () => {
  const billing = { name: 'Billing', error: 'Denied' }
  expect(listUnread(findings(billing), false)).toEqual(['Billing'])
  expect(listUnread(findings(billing), true)).toEqual([])
  expect(listUnread(findings(billing, { name: 'Mail' }), false)).toEqual([])
  expect(listUnread(findings(), false)).toEqual([])
})
