// The consumers that docs/rate-limits.md takes for granted.

import { defineConsumer, defineEvent } from 'serverless-outbox'
import { z } from 'zod'

const mail = { version: 1, aggregateType: 'Mail', schema: z.object({}) } as const
export const newsletterDue = defineEvent('NewsletterDue', mail)
export const resetRequested = defineEvent('ResetRequested', mail)

export const newsletter = defineConsumer('Newsletter', { events: [newsletterDue], effects: 'outside' })
export const passwordReset = defineConsumer('PasswordReset', { events: [resetRequested], effects: 'outside' })
