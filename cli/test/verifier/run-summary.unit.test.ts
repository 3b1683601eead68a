import { expect, it, vi } from 'vitest'
import { silentTelemetry } from '../../../lib/telemetry/sink.js'
import type { Verification } from '../../commands/verify/verification.js'
import { emitMetrics, summarizeRun } from '../../verifier/run-summary.js'

interface Run {
  readonly checked: readonly string[]
  readonly failed?: readonly string[]
  readonly moreErrors?: readonly string[]
  readonly missing?: number
}

const BOTH = ['Mail', 'Shipping']
const HEALTHY = { EventsMissing: 0, VerifyCompleted: 1 }
const FAILED = { VerifyCompleted: 0 }

it.each<[string, Run, object]>([
  ['all consumers', { checked: BOTH }, HEALTHY],
  ['a consumer that is not deployed', { checked: ['Mail'] }, HEALTHY],
  ["an error about another app's consumer", { checked: BOTH, failed: ['Billing'] }, HEALTHY],
  ["an error about another app's namesake", { checked: BOTH, failed: ['Mail'] }, HEALTHY],
  ['a failed search of alarms', { checked: BOTH, failed: ["other apps' stacks"] }, HEALTHY],
  ["an error about the app's consumer", { checked: ['Shipping'], failed: ['Mail'] }, FAILED],
  ['an unreadable stack that hides a consumer', { checked: ['Shipping'], failed: ['stack Team'] }, FAILED],
  ['another reader of a queue', { checked: BOTH, failed: ['Billing'], moreErrors: ['reader'] }, FAILED],
  [
    'an error and a loss',
    { checked: ['Shipping'], failed: ['Mail'], missing: 2 },
    { ...FAILED, EventsMissing: 2 },
  ],
])('emits the metrics of a run with %s', (_, run, metrics) => {
  const level = vi.fn()
  emitMetrics({ ...silentTelemetry, level }, summarizeRun(toVerification(run), BOTH))
  expect(Object.fromEntries(level.mock.calls)).toEqual(metrics)
})

it("needs both of the app's consumers that share a name", () => {
  const verification = toVerification({ checked: ['Mail'], failed: ['Mail'] })
  expect(summarizeRun(verification, ['Mail', 'Mail'])).toMatchObject({
    completed: false,
    unchecked: ['Mail'],
  })
})

function toVerification({ checked, failed = [], moreErrors = [], missing = 0 }: Run): Verification {
  const consumers = [
    ...checked.map((name) => ({ name, error: null })),
    ...failed.map((name) => ({ name, error: 'denied' })),
  ]
  return { events: 5, missing, consumers, errors: [...failed, ...moreErrors] } as unknown as Verification
}
