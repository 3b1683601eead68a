import { defineEvent, Outbox, type TransactOptions } from 'serverless-outbox'
import * as z from 'zod'

const outbox = Outbox.fromEnvironment()

const orderPlaced = defineEvent('OrderPlaced', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ customerId: z.string(), totalCents: z.int(), note: z.string() }),
})

export interface NewOrder {
  readonly orderId: string
  readonly customerId: string
  readonly totalCents: number
  readonly note: string
}

/** Writes an order and its event with `Outbox`. */
export const handler = (order: NewOrder): Promise<string> => place(order)

export function place({ orderId, ...data }: NewOrder, options?: TransactOptions): Promise<string> {
  return outbox.transact((tx) => {
    tx.put({
      Item: { pk: `ORDER#${orderId}`, sk: 'ORDER', ...data },
      ConditionExpression: 'attribute_not_exists(pk)',
    })
    tx.publish(orderPlaced.create({ aggregateId: orderId, aggregateVersion: 1, data }))
    return orderId
  }, options)
}
