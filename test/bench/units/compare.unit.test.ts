import { expect, it } from 'vitest'
import { assertCurrent } from '../../../bench/units/compare.js'
import { type Counts, recordedCounts } from '../../../bench/units/counts.js'

function changedAt(path: string): Counts {
  const counts = recordedCounts()
  const keys = path.split('.')
  const parent = keys.slice(0, -1).reduce<object>((outer, key) => Reflect.get(outer, key), counts)
  Reflect.set(parent, keys.at(-1) ?? '', 1_000_000)
  return counts
}

it.each([
  'outbox.idleHour.keeper.queueRequests',
  'outbox.event.100.consumer.readUnits',
  'outbox.metrics.idle.consumer',
  'furtherConsumer.alarmMetrics',
  'steps.emptySweep.calls.AnotherCall',
  'steps.sweep.writeUnits',
])('a tiny run fails if %s has risen or fallen', (path) => {
  expect(() => assertCurrent(recordedCounts(), changedAt(path))).toThrow(path)
  expect(() => assertCurrent(changedAt(path), recordedCounts())).toThrow(path)
})

it.each([
  'outbox.event.100.relay.logBytes',
  'outbox.event.full.relay.invocations',
  'steps.sweep.calls.Query',
])('a tiny run ignores %s, which depends on its speed or size', (path) => {
  expect(() => assertCurrent(recordedCounts(), changedAt(path))).not.toThrow()
})
