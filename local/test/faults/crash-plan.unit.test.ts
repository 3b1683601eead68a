import { expect, it } from 'vitest'
import type { ApiCall } from '../../cloud/core/service.js'
import { CrashPlan } from '../../cloud/faults/crash-plan.js'

const call: ApiCall = {
  service: 'sqs',
  operation: 'SendMessage',
  region: 'us-east-1',
  caller: { kind: 'function', name: 'Worker', environmentId: 'one' },
  input: {},
  idle: (waiting) => waiting(),
}

it('CrashPlan does not count calls that are made between two invocations', () => {
  const plan = new CrashPlan(
    { call: 2, when: 'before' },
    { callerName: 'Worker', functionName: 'worker', kill: async () => undefined },
  )
  const common = { functionName: 'worker', at: new Date(0) }
  const begin = (requestId: string): void =>
    plan.onInvocation({ kind: 'begin', ...common, requestId, environmentId: 'one', payloadBytes: 0 })
  begin('first')
  expect(plan.strikes(call)).toBe(false)
  plan.onInvocation({ kind: 'end', ...common, requestId: 'first' })
  expect([plan.strikes(call), plan.strikes(call), plan.strikes(call)]).toEqual([false, false, false])
  begin('second')
  expect([plan.strikes(call), plan.strikes(call), plan.strikes(call)]).toEqual([false, true, false])
})
