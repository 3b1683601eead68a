import { defineEvent, Outbox } from 'serverless-outbox'
import * as z from 'zod'
import type { NewOrder } from './transact.js'

const outbox = Outbox.fromEnvironment()

const orderPaid = defineEvent('OrderPaid', {
  version: 1,
  aggregateType: 'Order',
  schema: z.object({ customerId: z.string(), totalCents: z.int(), note: z.string() }),
})

/** Reads an order, decides, and writes it with its event. */
export const handler = ({ orderId, ...data }: NewOrder): Promise<void> =>
  outbox.transact(
    async (tx) => {
      const Key = { pk: `ORDER#${orderId}`, sk: 'ORDER' }
      const order = await tx.get<{ status: string; version: number }>({ Key })
      if (order?.status !== 'placed') throw new Error(`Order ${orderId} cannot be paid`)
      const version = order.version + 1
      tx.put({ Item: { ...order, ...Key, status: 'paid', version } })
      tx.publish(orderPaid.create({ aggregateId: orderId, aggregateVersion: version, data }))
    },
    { attempts: 3 },
  )
