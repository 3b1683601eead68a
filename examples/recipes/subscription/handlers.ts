import type { ConsumerHandlers } from 'serverless-outbox'
import type { renewals } from './definitions.js'
import { calculateDueTime, endPlan, keyOf, type Plan, requestCharge, setTimer, TableName } from './plan.js'

const TRIES = 3
const TRY_AGAIN_AFTER_MS = 3 * 86_400_000

export const handlers: ConsumerHandlers<typeof renewals> = {
  RenewalTimerFired: async ({ aggregateId, eventId }, tx) => {
    const plan = await tx.get<Plan>({ TableName, Key: keyOf(aggregateId) })
    if (!plan) throw new Error('The timer has fired, but the subscription has no plan')
    if (plan.waitsFor === eventId && !plan.hasEnded) requestCharge(tx, plan)
  },

  RenewalSettled: async ({ aggregateId }, tx) => {
    const plan = await tx.get<Plan>({ TableName, Key: keyOf(aggregateId) })
    if (!plan || plan.hasEnded) return // without a plan, the charge came from `renew`
    const Key = keyOf(aggregateId, `PAYMENT#${plan.waitsFor}`)
    const payment = await tx.get<{ outcome: 'paid' | 'declined' }>({ TableName, Key })
    if (!payment) return // this event is about an earlier charge

    if (payment.outcome === 'paid') {
      const next = { ...plan, period: plan.period + 1, declines: 0 }
      setTimer(tx, next, calculateDueTime(next))
      return
    }
    const declined = { ...plan, declines: plan.declines + 1 }
    if (declined.declines < TRIES) setTimer(tx, declined, new Date(Date.now() + TRY_AGAIN_AFTER_MS))
    else endPlan(tx, declined, 'declined')
  },
}
