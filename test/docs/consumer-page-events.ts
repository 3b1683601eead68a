// What the samples of docs/consumers.md, ordering.md and scheduled-events.md take for granted.

import { defineConsumer, defineEvent } from 'serverless-outbox'
import * as z from 'zod'

const withoutData = { version: 1, schema: z.object({}) }
export const dayStarted = defineEvent('DayStarted', { ...withoutData, aggregateType: 'Day' })
export const customerJoined = defineEvent('CustomerJoined', { ...withoutData, aggregateType: 'Customer' })
export const readingTaken = defineEvent('ReadingTaken', {
  version: 1,
  aggregateType: 'Sensor',
  schema: z.object({ takenAtMs: z.int(), celsius: z.number() }),
})

export const bulkMail = defineConsumer('BulkMail', { events: [customerJoined], effects: 'outside' })
export const urgentMail = defineConsumer('UrgentMail', { events: [customerJoined], effects: 'outside' })
