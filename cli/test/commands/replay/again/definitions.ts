import { defineConsumer, defineEvent } from 'serverless-outbox'
import { z } from 'zod'

export const orderEvent = (type, source?) =>
  defineEvent(type, { source, version: 1, aggregateType: 'Order', schema: z.object({}) })

/** The stack passes this to the function as JSON, so one bundle serves every consumer. */
export interface Declared {
  name: string
  effects: 'outside' | 'transaction' | 'repeatable'
  /** @default - Placed and Paid */
  types?: string[]
  saves?: boolean
  batch?: { maxEvents: number }
  order?: 'fromFirst' | 'report'
}

export function definitionOf({ name, effects, types = ['Placed', 'Paid'], batch, order }: Declared) {
  return defineConsumer(name, { events: types.map((type) => orderEvent(type)), effects, batch, order })
}
