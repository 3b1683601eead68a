import { defineConsumer, defineEvent } from 'serverless-outbox'
import { z } from 'zod'

const schema = z.object({ id: z.string() })

export function mailEvent(type: string) {
  return defineEvent(type, { version: 1, aggregateType: 'Mail', schema })
}

/** Each consumer gets the event type of its own name. */
export function definitionOf(name: string, effects: 'outside' | 'repeatable' = 'outside') {
  return defineConsumer(name, { events: [mailEvent(name)], effects })
}
