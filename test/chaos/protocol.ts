import { defineConsumer, defineEvent } from 'serverless-outbox'
import { z } from 'zod'

// The events and types that a chaos run shares with its Lambda functions.

const schema = z.strictObject({ role: z.string(), entry: z.int() })

export const booked = defineEvent('Booked', { version: 1, aggregateType: 'Account', schema })
export const reminder = defineEvent('Reminder', { version: 1, aggregateType: 'Reminder', schema })
/** Its aggregate's ID is the ID of the event that was paid for. */
export const paid = defineEvent('Paid', {
  version: 1,
  aggregateType: 'Payment',
  schema: z.strictObject({ chargeId: z.string() }),
})

/**
 * What happens to an event. Each event carries its role in its data.
 * - `usual`: nothing special.
 * - `broken`: its row is not a valid event.
 * - `refused`: EventBridge rejects it as malformed.
 * - `stubborn`: EventBridge fails this event for a few minutes, while it accepts others.
 */
export type Role = 'usual' | 'broken' | 'refused' | 'stubborn'

export interface PlannedWrite {
  readonly aggregateId: string
  /** How many events the transaction has. */
  readonly events: number
  /** Makes the event a reminder, which is due this long after it is written. */
  readonly dueInSeconds?: number
  readonly role: Role
}

/** What a client sends to the writer. A repeat has the same key. */
export interface WriteRequest extends PlannedWrite {
  readonly key: string
}

export interface WriteResponse {
  readonly eventIds: readonly string[]
  /** Only for the role `broken`. */
  readonly broken?: BrokenRow
}

export interface BrokenRow {
  readonly key: { readonly pk: string; readonly sk: string }
  /** The intended detail, before it was corrupted. */
  readonly detail: string
}

/** `Outside` has the inbox for outside effects. The others have a transactional inbox. */
export const CONSUMERS = ['Standard', 'Fifo', 'Hold', 'Outside'] as const
export type ConsumerName = (typeof CONSUMERS)[number]

/** Takes each event for an order. It charges for that, and saves the payment and publishes `paid` with `save`. */
export const PAYMENTS = defineConsumer('Payments', { events: [booked], effects: 'outside' })

/** The consumers in the part of a run that breaks handlers. */
export const HANDLERS = [...CONSUMERS, 'Payments'] as const
export type HandlerName = (typeof HANDLERS)[number]

/** These subscribe by event type. */
export const DEFINITIONS = {
  Standard: defineConsumer('Standard', { events: [booked], effects: 'transaction' }),
  Fifo: defineConsumer('Fifo', { events: [booked], effects: 'transaction' }),
  Hold: defineConsumer('Hold', { events: [booked], effects: 'transaction', order: 'fromFirst' }),
  Outside: defineConsumer('Outside', { events: [booked], effects: 'outside' }),
}

const ACCOUNTS = { events: [booked], allEventsOf: 'Account' } as const

/** The same consumers, subscribed to the whole aggregate type. A run can deploy half of them like this. */
export const BY_AGGREGATE = {
  Standard: defineConsumer('Standard', { ...ACCOUNTS, effects: 'transaction' }),
  Fifo: defineConsumer('Fifo', { ...ACCOUNTS, effects: 'transaction' }),
  Hold: defineConsumer('Hold', { ...ACCOUNTS, effects: 'transaction', order: 'fromFirst' }),
  Outside: defineConsumer('Outside', { ...ACCOUNTS, effects: 'outside' }),
}

/** The next release of `DEFINITIONS`. */
export const WITH_REMINDERS = {
  Standard: defineConsumer('Standard', { events: [booked, reminder], effects: 'transaction' }),
  Fifo: defineConsumer('Fifo', { events: [booked, reminder], effects: 'transaction' }),
  Outside: defineConsumer('Outside', { events: [booked, reminder], effects: 'outside' }),
}

/** Set on a function whose definition is in `WITH_REMINDERS`. */
export const REMINDERS_VARIABLE = 'CHAOS_REMINDERS'

/** Set on a function that also counts its events, in the item with `TOTAL_KEY`. */
export const TOTAL_VARIABLE = 'CHAOS_TOTAL'
export const TOTAL_KEY = { pk: 'TOTAL' } as const

/** Tells a function which of `HANDLERS` it is, because a deployment can rename the consumer. */
export const CONSUMER_VARIABLE = 'CHAOS_CONSUMER'

/** Set on a function whose definition is in `BY_AGGREGATE`. */
export const BY_AGGREGATE_VARIABLE = 'CHAOS_BY_AGGREGATE'

/** What a handler does with one try of an event. */
export type Answer = 'ok' | 'fail' | 'later' | 'reject' | 'hang' | 'crash'

/** A handler reads this key, followed by the event's ID, to get its `Answer`. */
export const DEPENDENCY_PREFIX = 'DEPENDENCY#'

/** This key, followed by the aggregate's ID, lists the IDs of the events that took effect, in order. */
export const EFFECTS_PREFIX = 'EFFECTS#'

export interface Effect {
  readonly eventId: string
  /** The name that the consumer had then. */
  readonly consumerName: string
}

export function byConsumer<Value>(make: (name: ConsumerName) => Value): Record<ConsumerName, Value> {
  return Object.fromEntries(CONSUMERS.map((name) => [name, make(name)])) as Record<ConsumerName, Value>
}

export function byHandler<Value>(make: (name: HandlerName) => Value): Record<HandlerName, Value> {
  return Object.fromEntries(HANDLERS.map((name) => [name, make(name)])) as Record<HandlerName, Value>
}
