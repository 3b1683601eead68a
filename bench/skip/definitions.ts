import { type ConsumerDefinition, defineConsumer, defineEvent, type EventDefinition } from 'serverless-outbox'
import * as z from 'zod'

/** Times are milliseconds since the epoch. */
export interface Timer {
  readonly dueAt: number
  /** The handler sets the next timer for the first of these times. */
  readonly later: readonly number[]
  /** The handler throws before this time. */
  readonly failsUntil: number
}

const schema: z.ZodType<Timer, Timer> = z.object({
  dueAt: z.number(),
  later: z.array(z.number()).readonly(),
  failsUntil: z.number(),
})

export const timerDue: EventDefinition<'TimerDue', typeof schema> = defineEvent('TimerDue', {
  version: 1,
  aggregateType: 'Timer',
  schema,
})

export const timers: ConsumerDefinition<typeof timerDue, 'transaction', undefined, false> = defineConsumer(
  'Timers',
  {
    events: [timerDue],
    effects: 'transaction',
  },
)
