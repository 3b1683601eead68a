// The stack and the functions share this, so it must not import the CDK.
import { defineConsumer, defineEvent } from 'serverless-outbox'

export interface ConsumerSpec {
  readonly name: string
  readonly types: readonly string[]
  readonly order?: 'fromFirst'
  /** Where it notes its effects. This stays when its name changes. */
  readonly log: string
}

/** What the writer has committed. */
export interface Written {
  readonly eventId: string
  readonly eventType: string
  readonly aggregateId: string
}

const schema = {
  '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) },
} as const

/** Reminders are scheduled, so they are no part of an order's versions. */
export function eventOf(type: string) {
  return defineEvent(type, {
    version: 1,
    aggregateType: type.startsWith('Order') ? 'Order' : 'Reminder',
    schema,
  })
}

export function definitionOf({ name, types, order }: ConsumerSpec) {
  return defineConsumer(name, { events: types.map(eventOf), effects: 'transaction', order })
}
