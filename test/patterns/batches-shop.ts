// A revenue for each tenant, which publishes once it reaches a threshold. The stack and the function share this file.

import { setTimeout as sleep } from 'node:timers/promises'
import { type ConsumerHandlers, defineConsumer, defineEvent, deliveryOf } from 'serverless-outbox'
import * as z from 'zod'

const THRESHOLD = 1_000
const TableName = process.env['TABLE_NAME']

export const sold = defineEvent('Sold', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ tenant: z.string(), cents: z.int() }),
})
const thresholdReached = defineEvent('ThresholdReached', {
  version: 1,
  aggregateType: 'Tenant',
  schema: z.object({}),
})

const options = { events: [sold], effects: 'transaction' } as const
export const tenants = defineConsumer('Tenants', { ...options, batch: { maxEvents: 50 } })
export const tenantsWithoutBatch = defineConsumer('Tenants', options)

export const addRevenue: ConsumerHandlers<typeof tenants> = async (events, tx) => {
  for (const tenant of new Set(events.map(({ data }) => data.tenant))) {
    const Key = { pk: `TENANT#${tenant}`, sk: 'TENANT' }
    let { cents } = (await tx.get<{ cents: number }>({ TableName, Key })) ?? { cents: 0 }
    for (const event of events.filter(({ data }) => data.tenant === tenant)) {
      if (cents < THRESHOLD && cents + event.data.cents >= THRESHOLD)
        tx.publish(thresholdReached.create({ aggregateId: tenant, data: {}, cause: event }))
      cents += event.data.cents
    }
    tx.put({ TableName, Item: { ...Key, cents } })
  }
}

/** Gives a handler the faults that its events' aggregate IDs name. A bug lasts until the function's variable is gone. */
export function withFaults<Event extends Parameters<typeof deliveryOf>[0], Tx>(
  handle: (events: Event[], tx: Tx) => unknown,
): (events: Event[], tx: Tx) => Promise<unknown> {
  return async (events, tx) => {
    for (const event of events) {
      if (event.aggregateId.includes('poison') || process.env['HAS_BUG']) throw new Error('Cannot handle it')
      // Fifteen of these fill the function's timeout.
      if (event.aggregateId.includes('slow')) await sleep(2_000, undefined, deliveryOf(event))
    }
    return handle(events, tx)
  }
}
