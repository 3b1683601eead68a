// The stack and the functions share this, so it must not import the CDK.
import { type ConsumerDefinition, defineConsumer, defineEvent } from 'serverless-outbox'

export interface ConsumerSpec {
  readonly name: string
  readonly types: readonly string[]
  /** Types that it has handled, and no longer subscribes to. */
  readonly formerTypes?: readonly string[]
  readonly order?: 'fromFirst'
  /** @default 'transaction' */
  readonly effects?: 'outside'
  /** It returns for the events that occurred from this time on. Milliseconds since the epoch. */
  readonly until?: number
  /** Where it notes its effects. This stays when its name changes. */
  readonly log: string
}

/** The writer places an order, or registers a customer. */
export type Request =
  | { readonly order: number; readonly remindAt?: number }
  | { readonly customer: string; readonly rejectedUntil?: number }

/** What the writer has committed. */
export interface Written {
  readonly eventId: string
  readonly eventType: string
  readonly aggregateId: string
}

/** Version 1 of an event has a `total`, and version 2 has `cents`. */
export interface Data {
  readonly total?: number
  readonly cents?: number
  /** Handlers reject the event until this time. Milliseconds since the epoch. */
  readonly rejectedUntil?: number
}

const schema = {
  '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value: value as Data }) },
} as const

/** Reminders are scheduled, so they are no part of an order's versions. */
export function eventOf(type: string, version = 1) {
  const upcast = (data: unknown): Data => {
    const { total = 0, ...rest } = data as Data
    return { ...rest, cents: total * 100 }
  }
  return defineEvent(type, {
    version,
    aggregateType: /^(Order|Customer)/.exec(type)?.[0] ?? 'Reminder',
    schema,
    ...(version > 1 && { upcast }),
  })
}

export function definitionOf({ name, types, order, effects }: ConsumerSpec, version = 1): ConsumerDefinition {
  const events = types.map((type) => eventOf(type, version))
  return effects === undefined
    ? defineConsumer(name, { events, effects: 'transaction', order })
    : defineConsumer(name, { events, effects })
}
