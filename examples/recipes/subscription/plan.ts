import type { Transaction } from 'serverless-outbox'
import { renewalDue } from '../payment/definitions.js'
import { renewalTimerFired, subscriptionEnded } from './definitions.js'

export const TableName = process.env['SUBSCRIPTIONS_TABLE']
if (!TableName) throw new Error('Set SUBSCRIPTIONS_TABLE on this function')

export type Plan = {
  id: string
  customerId: string
  cents: number
  startedAt: number
  period: number // the month that is paid next, counted from 0
  declines: number // in this period
  waitsFor?: string // the ID of the one timer or `RenewalDue` that is open
  hasEnded?: boolean
}

export const keyOf = (id: string, sk = 'PLAN') => ({ pk: `SUBSCRIPTION#${id}`, sk })

export function calculateDueTime({ startedAt, period }: Plan): Date {
  const due = new Date(startedAt)
  const day = due.getUTCDate()
  due.setUTCMonth(due.getUTCMonth() + period + 1, 0) // the last day of the period's month
  due.setUTCDate(Math.min(day, due.getUTCDate()))
  return due
}

export function requestCharge(tx: Transaction, plan: Plan): void {
  const { id, customerId, cents } = plan
  const due = renewalDue.create({ aggregateId: id, data: { customerId, cents } })
  tx.put({ TableName, Item: { ...plan, waitsFor: due.eventId, ...keyOf(id) } })
  tx.publish(due)
}

export function setTimer(tx: Transaction, plan: Plan, availableAt: Date): void {
  const timer = renewalTimerFired.create({ aggregateId: plan.id, availableAt, data: {} })
  tx.put({ TableName, Item: { ...plan, waitsFor: timer.eventId, ...keyOf(plan.id) } })
  tx.publish(timer)
}

export function endPlan(tx: Transaction, plan: Plan, reason: 'cancelled' | 'declined'): void {
  tx.put({ TableName, Item: { ...plan, hasEnded: true, ...keyOf(plan.id) } })
  tx.publish(subscriptionEnded.create({ aggregateId: plan.id, data: { reason } }))
}
