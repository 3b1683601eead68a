import { defineConsumer, defineEvent } from 'serverless-outbox'
import { z } from 'zod'

const schema = z.object({
  total: z.number().optional(),
  /** How Shipping and View fail: for good, or until a time in milliseconds. */
  isBad: z.boolean().optional(),
  isBadUntil: z.number().optional(),
  failsUntil: z.number().optional(),
  /** From this time on, a failure asks for a wait of two hours. */
  retryLaterFrom: z.number().optional(),
  /** Until this time, an outside effect never returns. */
  hangsUntil: z.number().optional(),
  /** Until this time, an outside effect happens, and its handler then fails. */
  losesAnswerUntil: z.number().optional(),
})

export type Data = z.infer<typeof schema>

export const orderEvent = (type: string, source?: string) =>
  defineEvent(type, { source, version: 1, aggregateType: 'Order', schema })

/** The stack passes this to the function as JSON, so one bundle serves every consumer and every version. */
export interface Declared {
  readonly name: string
  readonly types: readonly string[]
  readonly effects?: 'outside' | 'transaction' | 'repeatable'
  readonly order?: 'fromFirst'
  readonly dropsResult?: boolean
  /** The function handles its messages without `createConsumer`. */
  readonly isPlain?: boolean
  /** It does so only for the aggregates whose ID begins with this. */
  readonly keeps?: string
}

export function definitionOf({ name, types, effects = 'transaction', order }: Declared) {
  return defineConsumer(name, {
    events: types.filter((type) => type !== '*').map((type) => orderEvent(type)),
    ...((types.includes('*') ? { allEvents: true } : {}) as object),
    effects: effects as 'transaction',
    order: order as undefined,
  })
}
