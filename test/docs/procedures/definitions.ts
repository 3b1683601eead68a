// The stack and the functions share this, so it must not import the CDK.
import { type ConsumerDefinition, defineConsumer, defineEvent } from 'serverless-outbox'

export interface ConsumerSpec {
  readonly name: string
  readonly types: readonly string[]
  /** Types that it has handled, and no longer subscribes to. */
  readonly formerTypes?: readonly string[]
  /** Of its events, if another service publishes them. */
  readonly source?: string
  readonly order?: 'fromFirst'
  /** @default 'transaction' */
  readonly effects?: 'outside'
  /** It returns for the events that occurred from this time on. Milliseconds since the epoch. */
  readonly until?: number
  /** It publishes a `StockReserved` for each event. That event's `aggregateId` is the ID of its cause. */
  readonly publishes?: true
  /** Where it notes its effects. This stays when its name changes. */
  readonly log: string
}

/** The writer places an order, or registers a customer. */
export type Request =
  | { readonly order: number; readonly remindAt?: number; readonly sale?: Pick<Sale, 'product' | 'isPaid'> }
  | ({ readonly customer: string } & Timing)

/** An order for one unit. If it is not paid, its reminder is its deadline. */
export interface Sale {
  readonly product: string
  readonly order: string
  readonly isPaid: boolean
  /** The shop's part of the price. */
  readonly price: number
}

export const productKey = (product: string) => ({ pk: `PRODUCT#${product}`, sk: 'PRODUCT' })

/** What the writer has committed. */
export interface Written {
  readonly eventId: string
  readonly eventType: string
  readonly aggregateId: string
}

/** Each is in milliseconds since the epoch. */
interface Timing {
  /** Until this time, handlers make the event a dead letter. */
  readonly rejectedUntil?: number
  /** Until this time, handlers fail, and the event is retried. */
  readonly failsUntil?: number
  /** A handler that publishes schedules its event for this time. */
  readonly answerAt?: number
}

/** Version 1 of an event has a `total`, and version 2 has `cents`. */
export interface Data extends Timing {
  readonly total?: number
  readonly cents?: number
  readonly sale?: Sale
  /** What the stock service has decided about the sale. */
  readonly outcome?: string
}

export const amountOf = (version: number): Data => (version === 1 ? { total: 20 } : { cents: 2_000 })

const schema = {
  '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value: value as Data }) },
} as const

/** Reminders are scheduled, so they are not part of an order's versions. */
export function eventOf(type: string, version = 1, source?: string) {
  const upcast = (data: unknown): Data => {
    const { total = 0, ...rest } = data as Data
    return { ...rest, cents: total * 100 }
  }
  return defineEvent(type, {
    version,
    source,
    aggregateType: /^(Order|Customer|Stock)/.exec(type)?.[0] ?? 'Reminder',
    schema,
    ...(version > 1 && { upcast }),
  })
}

export function definitionOf(
  { name, types, source, order, effects }: ConsumerSpec,
  version = 1,
): ConsumerDefinition {
  const events = types.map((type) => eventOf(type, version, source))
  return effects === undefined
    ? defineConsumer(name, { events, effects: 'transaction', order })
    : defineConsumer(name, { events, effects })
}
