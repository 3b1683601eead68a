import { defineEvent } from 'serverless-outbox'
import { z } from 'zod'

export const ORDER = { version: 1, aggregateType: 'Order', schema: z.object({ id: z.string() }) }

/** Has the outbox's default source. */
export const placed = defineEvent('Placed', ORDER)
/** Has the outbox's additional source. */
export const billed = defineEvent('Billed', { ...ORDER, source: 'billing' })
/** Another service sends this one with `PutEvents`. */
export const shipped = defineEvent('Shipped', { ...ORDER, source: 'carrier', aggregateIdPath: 'id' })
export const uploaded = defineEvent('Object Created', {
  source: 'aws.s3',
  version: 1,
  aggregateType: 'Upload',
  aggregateIdPath: 'object.key',
  schema: z.object({ object: z.object({ key: z.string() }) }),
})

export function orderInput(id: string): { aggregateId: string; data: { id: string } } {
  return { aggregateId: id, data: { id } }
}
