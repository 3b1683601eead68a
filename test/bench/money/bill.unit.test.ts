import { describe, expect, it } from 'vitest'
import { monthlyBill, provisionedSaving, SPEEDS, type Workload } from '../../../bench/money/bill.js'
import type { Usage } from '../../../bench/units/counts.js'

const nothing: Usage = {
  invocations: 0,
  logBytes: 0,
  readUnits: 0,
  writeUnits: 0,
  busEvents: 0,
  queueRequests: 0,
  bucketRequests: 0,
  storedByteDays: 0,
  indexByteDays: 0,
  metricReads: 0,
}
const empty: Workload = {
  // A million events in 30 days.
  eventsPerSecond: 1e6 / 2_592_000,
  event: {},
  idleHour: {},
  template: { alarms: 0, alarmMetrics: 0, polledQueues: 0 },
  metrics: {},
  speeds: SPEEDS,
}

describe("a month's bill", () => {
  it("leaves out the writer's function and the app's own item, but not what the writer stores", () => {
    const writer = { ...nothing, invocations: 1, writeUnits: 7, storedByteDays: 1_000 * 15 }
    const bill = monthlyBill({ ...empty, event: { writer } })
    expect(bill['DynamoDB writes']).toBeCloseTo(5 * 0.625)
    // A gigabyte, for half of the month.
    expect(bill['DynamoDB storage']).toBeCloseTo(0.125)
    expect(bill['point-in-time recovery']).toBeCloseTo(0.1)
    expect([bill.Lambda, bill.logs]).toEqual([0, 0])
    // A unit-hour at 70% gives 2,520 writes.
    expect(provisionedSaving(bill)).toBeCloseTo(5 * 0.625 - (5e6 / 2_520) * 0.00065)
  })

  it('charges for what runs without events', () => {
    const bill = monthlyBill({
      ...empty,
      eventsPerSecond: 0,
      idleHour: { keeper: { ...nothing, invocations: 4, bucketRequests: 4 } },
      template: { alarms: 2, alarmMetrics: 3, polledQueues: 1 },
      metrics: { outbox: 1, mapping: 2 },
    })
    expect(bill.alarms).toBeCloseTo(0.3)
    expect(bill.metrics).toBeCloseTo(0.9)
    // 15 empty receives a minute.
    expect(bill['SQS polling']).toBeCloseTo(0.648 * 0.4)
    expect(bill['schedules and S3']).toBeCloseTo(2_880 * (1e-6 + 5e-6), 6)
  })
})
