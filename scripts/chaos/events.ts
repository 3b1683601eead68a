import { defineEvent } from 'serverless-outbox'
import { z } from 'zod'

const schema = z.strictObject({ role: z.string(), entry: z.int() })

export const booked = defineEvent('Booked', { version: 1, aggregateType: 'Account', schema })
export const reminder = defineEvent('Reminder', { version: 1, aggregateType: 'Reminder', schema })
