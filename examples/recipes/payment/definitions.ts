import { defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'

export const renewalDue = defineEvent('RenewalDue', {
  version: 1,
  aggregateType: 'Subscription',
  schema: z.object({ customerId: z.string(), cents: z.int().positive() }),
})

export const renewalSettled = defineEvent('RenewalSettled', {
  version: 1,
  aggregateType: 'Subscription',
  schema: z.object({ outcome: z.enum(['paid', 'declined']) }),
})

export const payments = defineConsumer('Payments', { events: [renewalDue], effects: 'outside' })
