import type * as Package from 'serverless-outbox'
import { z } from 'zod'

/** One event, as the test asks the writer for it. All times are in milliseconds since the epoch. */
export interface Request {
  readonly aggregateId: string
  /** A scheduled event has none, and the ledger does not get it. */
  readonly aggregateVersion?: number
  readonly availableAt?: number
  /** Until then, the handlers fail. */
  readonly failsUntil?: number
  /** Before then, they succeed all the same. */
  readonly failsFrom?: number
  /** Until then, the handlers make the event a dead letter. */
  readonly rejectedUntil?: number
  /** Until then, the consumer `Pay` is interrupted in this way after its charge. */
  readonly interrupted?: { readonly by: (typeof INTERRUPTIONS)[number]; readonly until: number }
}

export const INTERRUPTIONS = ['failure', 'crash', 'pause'] as const

export const CONSUMERS = ['Ledger', 'Mail', 'Totals'] as const

/** Defines the app's events and consumers with this release's functions. */
export function define({
  defineEvent,
  defineConsumer,
}: Pick<typeof Package, 'defineEvent' | 'defineConsumer'>) {
  const schema = z.object({
    failsUntil: z.number().optional(),
    failsFrom: z.number().optional(),
    rejectedUntil: z.number().optional(),
    interrupted: z.object({ by: z.enum(INTERRUPTIONS), until: z.number() }).optional(),
  })
  const changed = defineEvent('Changed', { version: 1, aggregateType: 'Thing', schema })
  const due = defineEvent('Due', { version: 1, aggregateType: 'Reminder', schema })
  const events = [changed, due]
  return {
    changed,
    due,
    charged: defineEvent('Charged', {
      version: 1,
      aggregateType: 'Payment',
      schema: z.object({ chargeId: z.string() }),
    }),
    pay: defineConsumer('Pay', { events: [changed], effects: 'outside' }),
    ledger: defineConsumer('Ledger', { events: [changed], effects: 'transaction', order: 'fromFirst' }),
    mail: defineConsumer('Mail', { events, effects: 'outside' }),
    totals: defineConsumer('Totals', { events, effects: 'transaction' }),
  }
}
