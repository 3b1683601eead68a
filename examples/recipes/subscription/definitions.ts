import { defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'
import { renewalSettled } from '../payment/definitions.js'

export const renewalTimerFired = defineEvent('RenewalTimerFired', {
  version: 1,
  aggregateType: 'Subscription',
  schema: z.object({}),
})

export const subscriptionEnded = defineEvent('SubscriptionEnded', {
  version: 1,
  aggregateType: 'Subscription',
  schema: z.object({ reason: z.enum(['cancelled', 'declined']) }),
})

export const renewals = defineConsumer('Renewals', {
  events: [renewalTimerFired, renewalSettled],
  effects: 'transaction',
})
