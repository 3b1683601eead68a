import { defineConsumer } from 'serverless-outbox'
import { thingHappened } from '../support/events.js'

const common = { events: [thingHappened], effects: 'transaction' } as const

/** The definitions that `history-handler.ts` can run. */
export const HISTORY_CONSUMERS = {
  Standard: defineConsumer('Standard', { ...common, order: 'report' }),
  Fifo: defineConsumer('Fifo', { ...common, order: 'report' }),
  Holding: defineConsumer('Holding', { ...common, order: 'fromFirst' }),
}

export type ConsumerKind = keyof typeof HISTORY_CONSUMERS
