import * as z from 'zod'

// What all measured consumers share: the event's schema, and the item that they write.

export interface Order {
  readonly customerId: string
  readonly totalCents: number
  readonly note: string
}

export const orderSchema: z.ZodType<Order, Order> = z.object({
  customerId: z.string(),
  totalCents: z.int(),
  note: z.string(),
})

export function shipmentOf(orderId: string, { customerId }: Order): Record<string, string> {
  return { pk: `SHIPMENT#${orderId}`, sk: 'SHIPMENT', customerId }
}

/** Stands for an outside effect. It does nothing, so that only the cost of running it once is measured. */
export async function callCarrier(_orderId: string, _order: Order): Promise<void> {}
