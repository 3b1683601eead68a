import { z } from 'zod'
import { defineEvent } from '../../lib/event/define-event.js'
import type { EventDefinition, OutboxEvent } from '../../lib/event/event-types.js'

const paid = z.object({ cents: z.int(), currency: z.string() })

/** Version 1 had `amount` in units, version 2 `cents`, version 3 has a currency. */
export const orderPaid = defineEvent('OrderPaid', {
  version: 3,
  aggregateType: 'Order',
  schema: paid,
  upcast: (data, fromVersion) => {
    const old = z.looseObject({ amount: z.number().optional(), cents: z.number().optional() }).parse(data)
    if (fromVersion === 1) return { cents: (old.amount ?? 0) * 100 }
    return { ...old, currency: 'EUR' }
  },
})

export const orderCancelled = defineEvent('OrderCancelled', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ reason: z.string() }),
})

/** The test consumers have no handler for it. */
export const orderMoved = defineEvent('OrderMoved', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ to: z.string() }),
})

let paidSoFar = 0

/** Returns a new event with a different amount each time. */
export function payment(aggregateId: string, aggregateVersion?: number): OutboxEvent {
  paidSoFar += 1
  return orderPaid.create({ aggregateId, aggregateVersion, data: { cents: paidSoFar, currency: 'EUR' } })
}

const schema = z.object({ text: z.string() })

/** For tests in which the event's content does not matter. */
export const thingHappened: EventDefinition<'ThingHappened', typeof schema> = defineEvent('ThingHappened', {
  version: 1,
  aggregateType: 'Thing',
  schema,
})

const anything = z.any()

/** Its schema accepts any data, so that only the library's own rules apply. */
export const anythingGoes: EventDefinition<'AnythingGoes', typeof anything> = defineEvent('AnythingGoes', {
  version: 3,
  aggregateType: 'Thing',
  schema: anything,
})
